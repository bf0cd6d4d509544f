#!/usr/bin/env bash
# Follows docs/guides/crash-testing.md with the installed files: crash_guide.sh PREFIX PART
# Exits with 77 if the part needs SQLite or the block recorder, and this machine lacks it.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
prefix=$1
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cp -r "$prefix/share/doc/liboncelog-dev/examples/." "$scratch"
cd "$scratch"
# shellcheck source=tests/install/use_prefix.sh
source "$here/use_prefix.sh"
PATH=$prefix/bin:$PATH
warnings=(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)

# expect EXIT_CODE PATTERN COMMAND...
expect() {
  local status=0
  "${@:3}" >report 2>&1 || status=$?
  cat report
  if grep -q '^oncelog: cannot simulate power loss' report; then exit 77; fi
  ((status == $1)) && grep -q "$2" report
}

# Every workload runs to its end, however slow the machine is.
lose_power() {
  oncelog torture run --crash power --states "${STATES:-20}" --workload-seconds 600 --keep kept \
    --workload "$1" --check "$2" "${@:3}"
}

compile() {
  read -ra flags < <(pkg-config --cflags --libs oncelog-c "${@:2}")
  cc -std=c99 "${warnings[@]}" "c/$1.c" "${flags[@]}" -pthread -o "$1"
}

# shellcheck disable=SC2317
part_counter() {
  test_counter() {
    cc -std=c99 -g "${warnings[@]}" crash/counter.c -o counter
    lose_power "$PWD/counter write" "$PWD/counter check" "$@"
  }
  expect 1 '^distinct failures: 2 new' test_counter --keep-going
  sed -n 's/^id: //p' report >crash-baseline.txt
  STATES=50 expect 0 '^passed (' test_counter --baseline crash-baseline.txt --strict --jobs 4
  STATES=1 expect 2 '^INCOMPLETE' test_counter --baseline crash-baseline.txt --strict
  expect 1 'needs fsync of' test_counter
  grep 'at save (counter.c:' report
  sed -i 's|// \(require(fsync(directory)\)|\1|' crash/counter.c
  expect 1 'needs fsync of the file before rename' test_counter
  sed -i 's|// \(require(fsync(file)\)|\1|' crash/counter.c
  expect 0 '^passed' test_counter
}

part_sqlite() {
  command -v sqlite3 || exit 77
  local script="sh $PWD/crash/sqlite.sh"
  expect 0 '^passed' lose_power "$script write FULL" "$script check"
  expect 1 '^FAILED' lose_power "$script write OFF" "$script check"
  expect 1 '^FAILED (replay' sh -c "$(sed -n 's/^repeat it with: //p' report)"
}

use_per_log_syncs() {
  local setup='oncelog_config* syncs = NULL; check(oncelog_config_new(\&syncs));'
  setup+=' check(oncelog_config_set(syncs, "commit", "per-log"));'
  sed -i "s/\(check(oncelog_backend_open_at(.data., \)NULL/$setup \1syncs/" "c/$1.c"
  grep -q per-log "c/$1.c"
}

# shellcheck disable=SC2317
part_outbox() {
  # test_outbox ORDERS SED_SCRIPT. The backup at order 100 syncs the directory too.
  test_outbox() {
    sed "$2" c/outbox.c >c/edited.c
    compile edited
    lose_power "$PWD/edited run $1" "sh $PWD/crash/check_outbox.sh $PWD/edited"
  }
  expect 0 '^passed' test_outbox 110 ''
  expect 1 'cause: write delivered .* needs fsync of the file' \
    test_outbox 5 's/fdatasync(file) == 0/file >= 0/'
  expect 1 'cause: create delivered .* needs fsync of its directory' \
    test_outbox 5 's/fsync(directory) == 0/directory >= 0/'
}

part_outbox_per_log() {
  use_per_log_syncs outbox
  part_outbox
}

part_two_phase() {
  pkg-config --exists sqlite3 || exit 77
  compile sqlite_orders sqlite3
  expect 0 '^passed' lose_power "$PWD/sqlite_orders run 50" "$PWD/sqlite_orders check"
  sed -i 's/synchronous = FULL/synchronous = NORMAL/' c/sqlite_orders.c
  compile sqlite_orders sqlite3
  expect 1 'cause: .* shop.db-wal .* needs fsync of the file' \
    lose_power "$PWD/sqlite_orders run 50" "$PWD/sqlite_orders check"
}

part_two_phase_per_log() {
  use_per_log_syncs sqlite_orders
  part_two_phase
}

# A line is printed between two durable steps, so one line too many or too few fails the check.
# shellcheck disable=SC2016
part_lines() {
  expect 0 '^passed' lose_power \
    'test -z "$(ls -A)" && for i in $(seq 20); do mkdir $i; sync .; echo $PWD; done; printf x' \
    'extra=$(($(ls | wc -l) - $(grep -cx -e "$PWD" -e x))); [ $extra = 0 ] || [ $extra = 1 ]' "$@"
  expect 1 '^FAILED' lose_power 'echo old >file; sync file .; echo' 'echo new >file; ! read -r _' "$@"
  grep -x old kept/*/state/file
}

# shellcheck disable=SC2016
part_blocks() {
  part_lines --fs ext4
  expect 2 'changed no file' lose_power echo true --fs ext4
  STATES=1 expect 2 '^INCOMPLETE: the check accepts' lose_power 'touch file; echo' true --fs ext4
  expect 0 '^INCOMPLETE: the default limit' oncelog torture run --crash power --fs ext4 --states 1 \
    --accept-gap no_lines --workload 'touch file; sync .; echo; sleep 600' --check '! read -r _ || [ -e file ]'
  # This workload calls io_uring_setup, and fails while its system calls are recorded.
  STATES=1 expect 0 'using the block recorder' lose_power \
    'touch file; perl -e "syscall(425, 0, 0)"; ! grep -q "^TracerPid:.[1-9]" /proc/$$/status' true \
    --accept-gap no_lines --accept-gap check
  local unprivileged=(setpriv --bounding-set -sys_admin --inh-caps -sys_admin)
  expect 1 'using --fs journaled' "${unprivileged[@]}" oncelog torture run --fs ext4 --keep kept \
    --workload 'echo order >file; echo' --check '! read -r _ || [ -s file ]'
}

part_simulator() {
  read -ra flags < <(pkg-config --cflags --libs oncelog-sim)
  c++ -std=c++20 "${warnings[@]}" simulator.cc "${flags[@]}" -o simulator
  expect 0 'crash states passed' ./simulator
  expect 1 'order 0 is lost (crash point [0-9]*, power loss' ./simulator --no-sync
}

"part_$2"
