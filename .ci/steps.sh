# The steps of .ci/run, one function each, in the order in which they run. Sourced, not run.
#
# With `set -e` a function stops at its first failing command; keep it that way: call no step inside
# a condition.

CHECK_PACKAGES=(clang clang-tidy clang-format libclang-rt-14-dev)

# The release build and its tests, as a user runs them; with the clients that he may not have.
step_main() {
  install_clients
  ./test
  cp build/release/ctest.txt build/release/ctest-main.txt
}

# git, in a clone that may belong to another user.
project_git() {
  git -c safe.directory='*' "$@"
}

# What the steps below need beyond ./test.
step_tools() {
  install_packages "${BUILD_PACKAGES[@]}" "${TEST_PACKAGES[@]}" "${CHECK_PACKAGES[@]}"
}

step_format() {
  local -a files=()
  mapfile -t files < <(project_git ls-files -- '*.h' '*.cc')
  clang-format --dry-run --Werror "${files[@]}"
  echo "${#files[@]} files are formatted"
}

# The commit that a change is measured against: where it left origin/main. Nothing when there is no
# such branch, or when HEAD is it.
change_base() {
  local base
  base=$(project_git merge-base origin/main HEAD 2>/dev/null) || return 0
  if [[ $base != $(project_git rev-parse HEAD) ]]; then echo "$base"; fi
}

# The sources to check: those of the change and those that include a header of it; without a base
# all, last changed first, so that a budget that runs out leaves the oldest unchecked.
tidy_sources() {
  local base header
  base=$(change_base)
  if [[ -z $base ]]; then
    # The library and the program come before what checks them.
    project_git log --format= --name-only -- '*.cc' |
      awk '!seen[$0]++ { if (/^tests\//) late[++n] = $0; else print }
           END { for (i = 1; i <= n; ++i) print late[i] }'
    return
  fi
  {
    project_git diff --name-only "$base" -- '*.cc'
    project_git diff --name-only "$base" -- '*.h' | sed 's|.*/include/||' | while read -r header; do
      project_git grep -lF "#include \"$header\"" -- '*.cc' || true
    done
  } | awk '!seen[$0]++'
}

step_tidy() {
  configure clang
  # Only what that build compiles: clang-tidy takes the flags from there. It is not built, asan is.
  local -a files=()
  mapfile -t files < <(tidy_sources | while read -r file; do
    if grep -qF "\"$PWD/$file\"" build/clang/compile_commands.json; then echo "$file"; fi
  done)
  # Without a base this is the whole tree, last changed first: a sample of it here, all of it with a
  # budget that allows it.
  local budget=300
  [[ -n $(change_base) ]] || budget=150
  local deadline=$((SECONDS + ${ONCELOG_TIDY_BUDGET_S:-$budget})) checked=0
  while [[ $checked -lt ${#files[@]} && $SECONDS -lt $deadline ]]; do
    local -a batch=("${files[@]:checked:8}")
    # stderr only counts the warnings that were suppressed.
    printf '%s\n' "${batch[@]}" |
      xargs -P "$(nproc)" -n 1 clang-tidy --quiet -p build/clang 2>>build/tidy.stderr
    checked=$((checked + ${#batch[@]}))
  done
  echo "clang-tidy: $checked of ${#files[@]} files"
}

# Tests that race real processes and mounted disks against the clock; slowed down ten times they show
# nothing that the simulated ones beside them do not.
REAL_TIME_TESTS='^(DiskRun|Kill|Power|UnderFire)\.'

# Sweeps that the main run does a second time, with the shared journal.
SECOND_SWEEPS='^SharedJournal\.'

# librdkafka knows nothing of sanitizers; kcat and kafkajs try the same broker from outside.
FOREIGN_TESTS='^(RdKafka|StatusPage)\.'
# Nor do the engines that we are compared with; only their races are seen.
FOREIGN_RACES='^BenchCommands\.Compare'

# This is the build with clang and its warnings, too.
step_asan() {
  configure asan
  build asan
  # Each public header must compile alone.
  build asan all_verify_interface_header_sets
  ctest --preset asan --no-label-summary --progress -j "$(nproc)" \
    -E "$REAL_TIME_TESTS|$SECOND_SWEEPS|$FOREIGN_TESTS" | tail -n 40
}

# The areas whose tests start threads. The others run on the simulated machine, which has one, and
# nothing to race with; `ONCELOG_TSAN_ALL=1 .ci/run tsan` runs all the same.
step_tsan() {
  local -a areas=(base io index recovery golden store txn clients coordinator broker)
  local -a targets=()
  configure tsan
  if [[ -n ${ONCELOG_TSAN_ALL:-} ]]; then
    areas=(unit crash)
  else
    targets=("${areas[@]/%/_tests}")
    targets=("${targets[@]/#/oncelog_}")
  fi
  build tsan "${targets[@]}"
  ctest --preset tsan --no-label-summary --progress -j "$(nproc)" \
    -E "$REAL_TIME_TESTS|$FOREIGN_TESTS|$FOREIGN_RACES" \
    -L "^($(IFS='|' && echo "${areas[*]}"))\$" | tail -n 40
}

# The same program where io_uring is refused, as in most containers.
step_posix() {
  configure release -DONCELOG_BUILD_TESTS=ON
  build release
  ONCELOG_IO=posix ctest --preset release --no-label-summary --progress -j "$(nproc)" \
    -L '^(io|txn|store|log|tools)$' | tail -n 40
}

step_fuzz() {
  local default_s=10
  if [[ ${CI:-} == true ]]; then default_s=60; fi
  configure fuzz
  build fuzz
  local -a targets=(build/fuzz/bin/fuzz_*)
  [[ -x ${targets[0]} ]] || { echo "no fuzz targets were built" >&2; return 1; }
  export -f fuzz_one
  printf '%s\n' "${targets[@]##*/}" |
    xargs -P "$(nproc)" -I{} bash -c 'fuzz_one "$@"' fuzz {} "${ONCELOG_FUZZ_S:-$default_s}"
}

# fuzz_one NAME SECONDS: says how many inputs it tried, or shows the end of its log and fails.
fuzz_one() {
  local name=$1 seconds=$2
  local log=build/fuzz/$name.log
  # What the run finds goes to a scratch corpus; the seeds in the tree are read only.
  local -a corpus=("build/fuzz/corpus/$name")
  mkdir -p "${corpus[0]}"
  if [[ -d fuzz/corpus/$name ]]; then corpus+=("fuzz/corpus/$name"); fi
  "build/fuzz/bin/$name" -max_total_time="$seconds" -rss_limit_mb=4096 -timeout=20 \
    -print_final_stats=1 -artifact_prefix="build/fuzz/$name-" "${corpus[@]}" >"$log" 2>&1 || {
    tail -n 60 "$log"
    return 1
  }
  echo "$name: $(sed -n 's/^stat::number_of_executed_units: *//p' "$log") inputs in $seconds s"
}

# Tries to make the engine lose data, in the short form; `ONCELOG_TORTURE_S=3600 .ci/run torture` is the
# long one. The planted faults must all be found, or what was not found means little.
step_torture() {
  local seconds=${ONCELOG_TORTURE_S:-60} program=build/release/bin/oncelog
  configure release -DONCELOG_BUILD_TESTS=ON
  build release
  "$program" torture sim --seconds $((seconds / 2)) --html build/torture-sim.html
  "$program" torture kill --seconds $((seconds / 6)) --html build/torture-kill.html
  "$program" torture full --rounds $((seconds / 3))
  "$program" torture disk --seconds $((seconds / 3)) --html build/torture-disk.html
  "$program" torture self-test
}

# Installs into a scratch prefix and builds a program against it as an outsider would.
step_consumer() {
  configure release -DONCELOG_BUILD_TESTS=ON
  build release
  tests/install/consumer/check.sh build/release
}
