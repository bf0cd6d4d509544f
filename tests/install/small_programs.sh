#!/usr/bin/env bash
# Runs the README's examples with the small programs of ./run:
#   small_programs.sh BUILD_FOLDER CHECK PROGRAM
set -euo pipefail
source_dir=$(readlink -f "$(dirname "${BASH_SOURCE[0]}")/../..")
program=$3
scratch=$(mktemp -d "$1/small-programs.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# expect_failed_check ARGUMENT...
expect_failed_check() {
  local status=0
  "$program" torture run --check "$PWD/counter check" "$@" >report || status=$?
  cat report
  ((status == 1))
}

check_torture_run() {
  cc -g "$source_dir/docs/examples/crash/counter.c" -o counter
  expect_failed_check --workload "$PWD/counter write" --states 20 --workload-seconds 600 --keep kept
  grep -q 'needs fsync' report
  expect_failed_check --replay kept/*
}

check_bench_mixed() {
  "$program" bench mixed --partitions 4 --warm-up 0 --seconds 0.2 --dir . | tee report
  grep -q '^tailing fetches  *closed loop' report
}

"check_$2"
