#!/usr/bin/env bash
# Measures one row of the charts in the directory ONCELOG_BENCH_DIR, for bench/measure.sh:
#   bench/measure_row.sh PROGRAM ROW OUTPUT [--smoke]
# Writes the rounds to OUTPUT as JSON lines. All paths must be absolute.
set -euo pipefail
program=$1 row=$2 output=$3 smoke=${4:-}
bench=$(dirname "$(readlink -f "$0")")
ONCELOG_BENCH_DIR=$(mktemp -d "$ONCELOG_BENCH_DIR/oncelog-row.XXXXXX")
trap 'rm -rf "$ONCELOG_BENCH_DIR"' EXIT

# size FULL TINY
size() { if [[ -z $smoke ]]; then echo "$1"; else echo "$2"; fi; }

compare() {
  "$program" bench compare --json "$@" | jq -cf "$bench/without_paths.jq"
}

# job MILLISECONDS OPTION...
job() {
  compare --workload job --record-bytes 100 --rounds 3 --ms "$(size "$1" 20)" "${@:2}" >"$output"
}

latency() {
  taskset -cp $(($(nproc) > 1 ? 1 : 0)) $$ >/dev/null
  compare --rate 10000 --logs 16 --rounds 3 --ms "$(size 5000 20)" --warm-up "$(size 5 0)" \
    >"$output"
}

# with_environment COMMAND...: the command writes to ONCELOG_SAVE. Adds what it ran on to each line.
with_environment() {
  local probe kafka
  probe=$(compare --workload buffered-append --ms 10 --rounds 1)
  kafka=$(sed -n 's|.*<kafka.version>\(.*\)</.*|\1|p' "$bench/../tests/kafka/pom.xml")
  export ONCELOG=$program ONCELOG_SAVE=$output.rounds
  "$@"
  jq -c --argjson probe "$probe" --arg kafka "$kafka" \
    '. + {kafka_version: $kafka} + ($probe | {environment, warnings})' "$ONCELOG_SAVE" >"$output"
}

# brokers SCRIPT WORKLOAD [WARM_UP_RUNS]
brokers() {
  [[ -z $smoke ]] || export ONCELOG_ROUNDS=3 ONCELOG_RUN_MS=50 ONCELOG_BACKLOG_MB=2
  TMPDIR=$ONCELOG_BENCH_DIR ONCELOG_WORKLOAD=$2 ONCELOG_WARM_UP_RUNS=$(size "${3:-30}" 1) \
    "$bench/kafka/$1"
}

broker_restarts() {
  local kinds=(oncelog kafka kafka-flushing) programs classpath round turn index
  classpath=$("$bench/kafka/classpath")
  programs=("$program" "$classpath" "$classpath")
  for round in 0 1 2; do
    for turn in 0 1 2; do
      index=$(((round + turn) % 3))
      ONCELOG=$program "$bench/kafka/restart.py" "$(size 256 50)" "${kinds[index]}" \
        "${programs[index]}" --kill "$(size 10 1)" | tee -a "$ONCELOG_SAVE"
    done
  done
}

case $row in
  produce-1) with_environment brokers run '1 partition' ;;
  produce-64) with_environment brokers run '64 partitions' ;;
  transactions) with_environment brokers run transactions 120 ;;
  backlog) with_environment brokers backlog "" ;;
  broker-restart) with_environment broker_restarts ;;
  job-500) job 8000 --records 500 ;;
  job-1) job 3000 --records 1 ;;
  job-keys) job 5000 --records 500 --keys "$(size 1000000 100)" ;;
  latency) latency ;;
  restart-*)
    compare --workload restart --logs "$(size "${row#restart-}" 8)" --ms "$(size 30000 20)" \
      >"$output"
    ;;
  *)
    "$bench/cloud_volume.sh" "$program" --rounds 3 --rows "$row" --save "$output" ${smoke:+"$smoke"}
    ;;
esac
