#!/usr/bin/env bash
# What ./run and ./test configure and select, without building: scripts.sh BUILD_FOLDER CHECK
set -euo pipefail
source_dir=$(readlink -f "$(dirname "${BASH_SOURCE[0]}")/../..")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
# shellcheck source=.ci/setup.sh
source "$source_dir/.ci/setup.sh"

# expect_tests 'NAME...' short|long [CTEST-ARGUMENT...]
expect_tests() {
  local -a selection
  mapfile -d '' selection < <(test_selection "${@:2}")
  diff <(echo "$1") <(ctest -N "${selection[@]}" | sed -n 's/^ *Test *#[0-9]*: //p' | paste -sd ' ')
}

check_test_selection() {
  cat >CTestTestfile.cmake <<'END'
foreach(name IN ITEMS a b a_long b_long)
  add_test(${name} true)
  string(REPLACE _ ";" labels ${name})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}")
endforeach()
END
  local option
  expect_tests 'a b' short
  expect_tests 'a_long b_long' long
  for option in -R -L; do
    expect_tests a short "$option" a
    expect_tests a_long long "$option" a
  done
  for option in -E -LE --label-exclude; do
    expect_tests b short "$option" a
    expect_tests b_long long "$option" a
  done
}

# expect_parts 'PART...' [COMMAND...]: configures as ./run does. Every unit that the previous
# configuration had must keep its command, except the one that lists the omitted commands.
expect_parts() {
  local -a parts
  mapfile -t parts < <(parts_for "${@:2}")
  configure_for_program "${parts[@]}"
  grep '"command"' build/release/compile_commands.json >all
  diff <(echo "$1") <(grep -oP -- '-DONCELOG_WITH_\K\w+' all | sort | paste -sd ' ')
  grep -v 'oncelog_tools\.dir' all | sort >current
  diff /dev/null <(comm -23 previous current)
  mv current previous
}

# expect_targets 'TARGET...' COMMAND...: the targets whose sources ./run compiles for the command.
expect_targets() {
  diff <(xargs -n 1 <<<"$1" | sort) <(ninja -C build/release -t commands "bin/$(program_for "${@:2}")" |
    grep -oP -- ' -o \S*CMakeFiles/(oncelog_)?\K\w+(?=\.dir/)' | sort -u)
}

check_parts() {
  local entry
  for entry in "$source_dir"/*; do
    [[ $entry == */build ]] || ln -s "$entry" .
  done
  touch previous
  expect_parts '' produce
  local common='base cli_base html json process tools_headers'
  expect_parts '' bench mixed --dir .
  expect_targets "$common mounts oncelog bench_base bench_mixed" bench mixed --dir .
  expect_parts '' torture run --help
  expect_targets "$common block_recorder crash_test disk sim torture_run" torture run --help
  expect_parts BROKER serve
  expect_parts 'BENCH BROKER' bench
  expect_parts 'BENCH BROKER' consume
  expect_parts 'BENCH BROKER TORTURE'
}

"check_$2"
