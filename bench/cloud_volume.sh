#!/usr/bin/env bash
# Compares oncelog, RocksDB and raft-engine on a modelled cloud volume:
#   sudo bench/cloud_volume.sh PROGRAM [OPTION...]
# One round of everything takes about ten minutes, and needs an otherwise idle machine.
#
#   PROGRAM            the oncelog program, built with librocksdb-dev
#   --engines          of oncelog,rocksdb,raft-engine (default: all)
#   --rows             of bulk-8,bulk-64,small-1024,small-10000,cold-read (default: all)
#   --rounds           runs per row and engine, which are interleaved (default 1)
#   --raft-engine      path of oncelog-raft-engine (default: next to PROGRAM, or in PATH)
#   --save             file to overwrite with each run's JSON, for bench/chart.py; needs jq
#   --smoke            tiny runs, which only show that the script works
#   ONCELOG_BENCH_DIR  a directory on the disk to measure. By default, the script runs under
#                      `oncelog bench slow-disk --preset cloud` with 14 GiB, or half of the memory.
set -euo pipefail
export LC_ALL=C

# Logs, bytes per append and appends in flight; then the MiB of warm-up and the measured seconds of
# oncelog, RocksDB and raft-engine. In each of the two periods, oncelog must append more than its
# journal holds, and RocksDB must flush and compact many memtables. raft-engine defers no work.
# A bulk row is the same for all, because the page cache's cost depends on the bytes written so far.
# raft-engine first prefills files for the warm-up and 1.25 times the run at the disk's limit. In a
# bulk row, that is about 2 GiB on the modelled disk, and 11 GiB on a disk that writes 1 GB/s.
declare -A plans=(
  [bulk-8]="8 128000 16         600 8     600 8    600 8"
  [bulk-64]="64 16000 256       600 8     600 8    600 8"
  [small-1024]="1024 1024 256   960 40    256 15   64 3"
  [small-10000]="10000 1024 256 2560 45   256 15   64 3"
  [cold-read]="1024 1024 256    512 0     512 0    512 0")
# The automatic journal of 10,000 logs grows to 2.6 GB. That growth and two wraps would not fit on
# the modelled disk, which is in memory, so this row has a fixed journal.
declare -A journals_mib=([small-10000]=512)
declare -A plan_columns=([oncelog]=3 [rocksdb]=5 [raft-engine]=7)

fail() {
  echo "cloud_volume.sh: $1" >&2
  exit 2
}

arguments=("$@")
engines=(oncelog rocksdb raft-engine) rows=(bulk-8 bulk-64 small-1024 small-10000 cold-read)
rounds=1 smoke='' save='' peer_options=()
program=$(command -v -- "${1:-}") || fail "the first argument must be the oncelog program"
shift
while (($# > 0)); do
  [[ $1 == --smoke ]] && { smoke=1; shift; continue; }
  [[ -n ${2:-} ]] || fail "$1: expected an option and its value"
  case $1 in
    --engines) IFS=, read -ra engines <<<"$2" ;;
    --rows) IFS=, read -ra rows <<<"$2" ;;
    --rounds) rounds=$2 ;;
    --save) save=$2 ;;
    --raft-engine) peer_options=("$1" "$2") ;;
    *) fail "unknown option $1" ;;
  esac
  shift 2
done
[[ $rounds =~ ^[1-9][0-9]*$ ]] || fail "--rounds $rounds: expected a positive integer"
[[ -z $save ]] || command -v jq >/dev/null || fail "--save needs jq"
for row in "${rows[@]}"; do
  [[ -n $row && -v plans[$row] ]] || fail "unknown row '$row'; expected one of: ${!plans[*]}"
done
for engine in "${engines[@]}"; do
  [[ -n $engine && -v plan_columns[$engine] ]] ||
    fail "unknown engine '$engine'; expected one of: ${!plan_columns[*]}"
done

if [[ -z ${ONCELOG_BENCH_DIR:-} ]]; then
  size_mib=$(($(getconf _PHYS_PAGES) * $(getconf PAGESIZE) / 2 >> 20))
  ((size_mib <= 14336)) || size_mib=14336
  [[ -z $smoke ]] || size_mib=512
  exec "$program" bench slow-disk --preset cloud --size-mib "$size_mib" -- \
    "$BASH" "$0" "${arguments[@]}"
fi

# compare ENGINE OPTION...: one run, as JSON.
compare() {
  "$program" bench compare --workload many-logs --only "${1/oncelog/journal}" --rounds 1 --json \
    "${peer_options[@]}" "${@:2}"
}

declare -A samples
# record KEY JSON NAME SCALE: adds the figure NAME, times SCALE, to the samples of KEY.
record() {
  [[ $2 =~ \"$3\":\ ?([0-9.e+-]+) ]] || fail "the output has no $3: $2"
  samples[$1 $3]+=$(awk "BEGIN { printf \"%.2f \", ${BASH_REMATCH[1]} * $4 }")
}

# measure ROW ENGINE
measure() {
  local plan json started=$SECONDS
  read -ra plan <<<"${plans[$1]}"
  local logs=${plan[0]} bytes=${plan[1]} column=${plan_columns[$2]} options=()
  local mib=${plan[column]} ms=$((plan[column + 1] * 1000)) journal_mib=0
  # The option would also size the peers' memtables and files.
  [[ $2 != oncelog ]] || journal_mib=${journals_mib[$1]:-0}
  [[ -z $smoke ]] || logs=8 journal_mib=16 mib=1 ms=10
  [[ $1 != cold-read ]] || ms=10 options=(--cold-read)
  json=$(compare "$2" --logs "$logs" --record-bytes "$bytes" --in-flight "${plan[2]}" \
    --journal-mib "$journal_mib" --warm-up-mib "$mib" --ms "$ms" "${options[@]}")
  [[ -z $save ]] || jq -cf "$(dirname "$0")/without_paths.jq" <<<"$json" >>"$save"
  printf '%-12s %-12s ' "$1" "$2"
  if [[ $1 == cold-read ]]; then
    record "$1 $2" "$json" cold_ms 1
    record "$1 $2" "$json" cold_bytes 1e-6
    record "$1 $2" "$json" cold_device_bytes 1e-6
    printf '%s ms after %d MiB of appends' "$(latest "$1 $2 cold_ms")" "$mib"
  else
    record "$1 $2" "$json" per_second "${bytes}e-6"
    printf '%s MB/s for %d ms, after a warm-up of %d MiB' \
      "$(latest "$1 $2 per_second")" "$ms" "$mib"
    [[ ! $json =~ \"journal_laps\":\ ?([0-9.e+-]+) ]] ||
      printf '; %.1f laps of the journal' "${BASH_REMATCH[1]}"
  fi
  echo "; took $((SECONDS - started)) s"
}

latest() { awk '{ printf "%s", $NF }' <<<"${samples[$1]}"; }

# summarize ROW NAME LABEL: each engine's median, and its range if there are several rounds.
summarize() {
  printf '%-30s' "$1, $3"
  for engine in "${engines[@]}"; do
    xargs -n 1 <<<"${samples[$1 $engine $2]}" | sort -g | awk '{ v[NR] = $1 } END {
      range = NR > 1 ? " (" v[1] " to " v[NR] ")" : ""
      printf " %28s", sprintf("%.2f%s", (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2, range) }'
  done
  echo
}

# A missing engine must fail now, not after the runs of the others.
for engine in "${engines[@]}"; do
  compare "$engine" --logs 1 --journal-mib 1 --ms 10 >/dev/null
done
[[ -z $save ]] || : >"$save" || fail "--save $save: cannot write the file"
echo "$ONCELOG_BENCH_DIR: $(df -m --output=avail "$ONCELOG_BENCH_DIR" | tail -n 1 | xargs) MiB free"

for ((round = 0; round < rounds; round++)); do
  for row in "${rows[@]}"; do
    for turn in "${!engines[@]}"; do
      measure "$row" "${engines[(round + turn) % ${#engines[@]}]}"
    done
  done
done

printf '\n%-30s' "medians of $rounds"
printf ' %28s' "${engines[@]}"
echo
for row in "${rows[@]}"; do
  if [[ $row == cold-read ]]; then
    summarize "$row" cold_ms ms
    summarize "$row" cold_bytes "MB of the logs"
    summarize "$row" cold_device_bytes "MB from the device"
  else
    summarize "$row" per_second MB/s
  fi
done
