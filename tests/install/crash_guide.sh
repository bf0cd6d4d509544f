#!/usr/bin/env bash
# Follows docs/crash-testing.md with the installed files: crash_guide.sh PREFIX PART
# Exits with 77 if the part needs power loss, and this machine cannot simulate it.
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
  if grep -q 'cannot simulate power loss' report; then exit 77; fi
  ((status == $1)) && grep -q "$2" report
}

# Every workload runs to its end, however slow the machine is.
lose_power() {
  oncelog torture run --crash power --states "${STATES:-20}" --workload-seconds 600 --keep kept \
    --workload "$1" --check "$2"
}

compile() {
  read -ra flags < <(pkg-config --cflags --libs oncelog-c "${@:2}")
  cc -std=c99 "${warnings[@]}" "c/$1.c" "${flags[@]}" -pthread -o "$1"
}

part_sqlite() {
  command -v sqlite3 || exit 77
  local script="sh $PWD/crash/sqlite.sh"
  expect 0 '^passed' lose_power "$script write FULL" "$script check"
  expect 1 '^FAILED' lose_power "$script write OFF" "$script check"
  expect 1 '^FAILED (replay' sh -c "$(sed -n 's/^repeat it with: //p' report)"
}

part_outbox() {
  local check="sh $PWD/crash/check_outbox.sh $PWD/outbox"
  compile outbox
  expect 0 '^passed' lose_power "$PWD/outbox run 110" "$check"
  sed -i 's/fdatasync(file) == 0/file >= 0/' c/outbox.c
  compile outbox
  expect 1 'were deleted before' lose_power "$PWD/outbox run 110" "$check"
}

part_two_phase() {
  pkg-config --exists sqlite3 || exit 77
  compile sqlite_orders sqlite3
  expect 0 '^passed' lose_power "$PWD/sqlite_orders run 50" "$PWD/sqlite_orders check"
}

# A line is printed between two durable steps, so one line too many or too few fails the check.
# shellcheck disable=SC2016
part_lines() {
  expect 0 '^passed' lose_power \
    'test -z "$(ls -A)" && for i in $(seq 20); do mkdir $i; sync .; echo $PWD; done; printf x' \
    'extra=$(($(ls | wc -l) - $(grep -cx -e "$PWD" -e x))); [ $extra = 0 ] || [ $extra = 1 ]'
  expect 1 '^FAILED' lose_power 'echo old >file; sync file .' 'echo new >file; false'
  grep -x old kept/*/state/file
  local unprivileged=(setpriv --bounding-set -sys_admin --inh-caps -sys_admin)
  expect 0 'POWER LOSS IS NOT TESTED' "${unprivileged[@]}" \
    oncelog torture run --states 1 --workload echo --check true
}

part_simulator() {
  read -ra flags < <(pkg-config --cflags --libs oncelog-sim)
  c++ -std=c++20 "${warnings[@]}" simulator.cc "${flags[@]}" -o simulator
  expect 0 'crash states passed' ./simulator
  expect 1 'order 0 is lost (crash point [0-9]*, power loss' ./simulator --no-sync
}

"part_$2"
