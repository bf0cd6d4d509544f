#!/usr/bin/env bash
# Compares `oncelog migrate` with kcat producing the same records to the same broker.
#
#   bench/migrate.sh PROGRAM HOST:PORT [MIB [RECORD_BYTES [ROUNDS]]]
#
# Use a scratch broker that creates topics automatically: each round leaves two topics of MIB.
# Runs are interleaved after one warm-up round. Ratios are of median throughput.
set -euo pipefail
program=$(realpath "${1:?the oncelog program}") broker=${2:?the address of a scratch broker}
mib=${3:-512} record_bytes=${4:-256} rounds=${5:-5}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# timed FILE COMMAND...: appends the command's duration in milliseconds to FILE.
timed() {
  sync
  local start=${EPOCHREALTIME//[.,]/}
  "${@:2}"
  echo $(((${EPOCHREALTIME//[.,]/} - start) / 1000)) >>"$1"
}
median() { tail -n +2 "$1" | sort -n | sed -n "$(((rounds + 1) / 2))p"; }
report() {
  awk -v name="$1" -v ms="$(median "$2")" -v base="$(median kcat.ms)" -v mib="$mib" \
    'BEGIN { printf "%-24s %6d ms %7.1f MiB/s %5.2f of kcat\n", name, ms, mib * 1000 / ms, base / ms }'
}
run_kcat() {
  until kcat -b "$broker" -L -t "$1" >metadata || exit; grep -q 'leader [0-9]' metadata; do
    ((++tries < 500)) || { echo "the broker does not create topics automatically" >&2; exit 1; }
    sleep 0.1
  done
  timed kcat.ms kcat -b "$broker" -P -t "$1" -p 0 -l lines
}
run_migrate() {
  mv data/*-0 "data/$1-0"
  timed total.ms "$program" migrate data --to "$broker" --json >report 2>errors ||
    { cat errors >&2; exit 1; }
  grep -oP '"copyMs":\K[0-9]+' report >>copy.ms || { cat errors >&2; exit 1; }
  grep -oP '"compareMs":\K[0-9]+' report >>compare.ms
}

"$program" bench values --record-bytes "$record_bytes" \
  --count $((mib * 1048576 / record_bytes)) >lines
"$program" produce data/source-0 <lines >/dev/null
tries=0
for ((round = 0; round <= rounds; round++)); do
  order=(kcat migrate)
  ((round % 2 == 0)) || order=(migrate kcat)
  for tool in "${order[@]}"; do "run_$tool" "bench-$tool-$$-$round"; done
done
report "kcat -P" kcat.ms
report "migrate: copy" copy.ms
report "migrate: comparison" compare.ms
report "migrate: whole command" total.ms
