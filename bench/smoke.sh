#!/usr/bin/env bash
# Runs every benchmark once at a tiny size and checks only that it works: smoke.sh BIN_FOLDER
#
# The build needs -DONCELOG_BUILD_BENCH=ON, libbenchmark-dev and librocksdb-dev.
# The chart needs jq and python3-matplotlib.
set -euo pipefail
bin=$(readlink -f "${1:?usage: smoke.sh BIN_FOLDER}")
scripts=$(realpath --relative-to="$bin" "$(dirname "$0")")
scratch=$(mktemp -d "$bin/../smoke.XXXXXX")
broker=
trap '[[ -z $broker ]] || { kill "$broker" && wait "$broker"; } || true; rm -rf "$scratch"' EXIT
cd "$scratch"
status=0

# smoke PROGRAM ARGUMENT...: prints the output only on failure. google-benchmark exits with 0 even
# when a benchmark reports an error.
smoke() {
  local started=$SECONDS
  if timeout --verbose 600 "$bin/$1" "${@:2}" >output 2>&1 &&
    ! grep -qE 'ERROR OCCURRED|Failed to match' output; then
    printf 'ok %3d s  %s\n' $((SECONDS - started)) "$*"
  else
    cat output
    echo "FAILED    $*"
    status=1
  fi
}

briefly=(--seconds 0.05 --warm-up 0)
smoke oncelog bench append "${briefly[@]}"
backend=$(awk '$1 == "I/O" { print $2 }' output)
smoke oncelog bench append --commit per-log "${briefly[@]}"
smoke oncelog bench fetch --log-mib 1 "${briefly[@]}"
smoke oncelog bench mixed --partitions 10 "${briefly[@]}"
smoke oncelog bench txn "${briefly[@]}"
smoke oncelog bench coordinator --ids 10 "${briefly[@]}"
smoke oncelog bench e2e --library --serve --save e2e.json "${briefly[@]}"
smoke oncelog bench report e2e.json --html e2e.html
smoke oncelog bench recover --saved-mib 1 --tail-kib 64 --rounds 1 --cold
smoke oncelog bench disk --ms 20 .
smoke oncelog bench values --record-bytes 60 --count 2
smoke oncelog bench compare --ms 20 --rounds 1
smoke oncelog bench compare --rate 1000 --warm-up 0 --ms 20 --rounds 1
smoke oncelog bench compare --workload many-logs --logs 16 --journal-mib 1 --ms 20 --rounds 1
smoke oncelog bench compare --workload event-store --logs 16 --in-flight 4 --ms 20 --rounds 1
ONCELOG_BENCH_DIR=$scratch smoke "$scripts/cloud_volume.sh" "$bin/oncelog" \
  --engines oncelog,rocksdb --smoke --save logs.jsonl
smoke "$scripts/chart_test.sh" "$bin/oncelog" logs.jsonl
for workload in buffered-append fetch recovery job fetch-latency; do
  smoke oncelog bench compare --workload "$workload" --log-mib 1 --ms 20 --rounds 1
done

slow_disk_error=$("$bin/oncelog" bench slow-disk --size-mib 64 -- true 2>&1) || true
if [[ $slow_disk_error == *"cannot set up a slow disk"* ]]; then
  echo "skipped   the restart workload: $slow_disk_error"
else
  smoke oncelog bench compare --workload restart --logs 8 --ms 20 --rounds 1
fi
targets=$("$bin/oncelog" bench targets --list | cut -d ' ' -f 1)
for target in $targets; do
  if [[ $backend == posix* && $target == journal-throughput ]]; then
    echo "skipped   $target: its baseline needs io_uring"
  elif [[ $slow_disk_error == *"cannot set up a slow disk"* && $target == *-disk-* ]]; then
    echo "skipped   $target: $slow_disk_error"
  else
    smoke oncelog bench targets --smoke --only "$target"
  fi
done

touch serve.log
"$bin/oncelog" serve data --port 0 >>serve.log 2>&1 &
broker=$!
port=
give_up=$((SECONDS + 180))
while [[ -z $port ]]; do
  if ! kill -0 "$broker" || [[ $SECONDS -gt $give_up ]]; then
    cat serve.log
    echo "FAILED    the broker did not start"
    exit 1
  fi
  sleep 0.1
  port=$(sed -n 's/.* event=serving about=[^ ]*:\([0-9]*\) .*/\1/p' serve.log)
done
smoke oncelog bench broker --port "$port" --load produce "${briefly[@]}"
smoke oncelog bench broker --port "$port" --load fetch "${briefly[@]}"

smoke oncelog-micro --benchmark_min_time=0
smoke oncelog-scaling 20
exit "$status"
