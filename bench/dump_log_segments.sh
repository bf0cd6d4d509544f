#!/usr/bin/env bash
# Compares `oncelog verify` and `oncelog dump` with Kafka's DumpLogSegments on the same segments.
#
#   dump_log_segments.sh ONCELOG KAFKA_LIBS [MIB=1024] [ROUNDS=5] [VALUE_BYTES=100]
#
# KAFKA_LIBS is a directory with Kafka's jars. The log is one partition under $TMPDIR, with
# uncompressed batches of about 16 KiB, Kafka's default batch.size. Runs are interleaved after one
# warm-up round, so all read from the page cache. Times include process startup; output is discarded.
# All three check every CRC. `verify` also checks records and indexes, and `dump` prints the indexes.
set -euo pipefail
export LC_ALL=C
usage='usage: dump_log_segments.sh ONCELOG KAFKA_LIBS [MIB] [ROUNDS] [VALUE_BYTES]'
oncelog=${1:?$usage} libs=${2:?$usage} mib=${3:-1024} rounds=${4:-5} value_bytes=${5:-100}
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
partition=$scratch/data/bench-0

record_bytes=$((value_bytes + 10))
"$oncelog" bench values --record-bytes "$value_bytes" --count $((mib * 1048576 / record_bytes)) |
  "$oncelog" produce "$partition" --durability written --batch-records $((16384 / record_bytes + 1))
segments=$(printf '%s,' "$partition"/*.log)

run() {
  if [[ $1 == DumpLogSegments ]]; then
    java -Xmx512m -cp "$libs/*" org.apache.kafka.tools.DumpLogSegments --files "${segments%,}"
  else
    "$oncelog" "$1" "$partition"
  fi
}

run verify
kafka_batches=$(run DumpLogSegments | grep -c 'isvalid: true')
oncelog_batches=$(run dump | grep -c '^batch ')
if ((kafka_batches != oncelog_batches)); then
  echo "DumpLogSegments read $kafka_batches valid batches, but dump read $oncelog_batches" >&2
  exit 1
fi

for ((round = 0; round < rounds; round++)); do
  for tool in DumpLogSegments verify dump; do
    started_us=${EPOCHREALTIME/./}
    run "$tool" >/dev/null
    echo $((${EPOCHREALTIME/./} - started_us)) >>"$scratch/$tool"
  done
done

kafka_us=$(sort -n "$scratch/DumpLogSegments" | sed -n "$(((rounds + 1) / 2))p")
for tool in DumpLogSegments verify dump; do
  sort -n "$scratch/$tool" | awk -v tool="$tool" -v kafka="$kafka_us" '
    { us[NR] = $1 }
    END {
      median = us[int((NR + 1) / 2)]
      printf "%-16s median %.3f s (%.3f to %.3f), %.1fx\n",
        tool, median / 1e6, us[1] / 1e6, us[NR] / 1e6, kafka / median
    }'
done
