#!/usr/bin/env bash
# Measures rows of the charts, and saves each as bench/results/DISK/ROW.jsonl when it is complete:
#   bench/measure.sh [--smoke] [--results DIRECTORY] PROGRAM DISK [ROW...]
# A row that fails keeps its earlier file, and the other rows still run. bench/README.md lists the
# rows and what they need.
#
#   PROGRAM    the oncelog program
#   DISK       fast-disk: the disk of ONCELOG_BENCH_DIR (default /var/tmp)
#              cloud-volume: a new simulated volume for each row; requires root
#   ROW        default: all rows of that disk
#   --results  the directory to save in (default bench/results)
#   --smoke    tiny runs, which only show that the scripts work; needs --results
set -euo pipefail
bench=$(dirname "$(readlink -f "$0")")

fail() {
  echo "measure.sh: $1" >&2
  exit 2
}

smoke=() results=''
while [[ ${1:-} == -* ]]; do
  case $1 in
    --smoke) smoke=(--smoke) ;;
    --results) results=${2:?expected a directory} && shift ;;
    *) fail "unknown option $1; usage: [--smoke] [--results DIRECTORY] PROGRAM DISK [ROW...]" ;;
  esac
  shift
done
[[ ${#smoke[@]} == 0 || -n $results ]] || fail "--smoke needs --results, to keep the saved figures"
program=$(command -v -- "${1:-}") || fail "the first argument must be the oncelog program"
program=$(realpath "$program") disk=${2:-}
command -v jq >/dev/null || fail "jq is not installed"

known=(transactions job-500 job-1 job-keys cold-read bulk-8 bulk-64 small-1024 latency)
case $disk in
  fast-disk) known+=(produce-1 produce-64 backlog broker-restart) ;;
  cloud-volume) known+=(small-10000 restart-1024 restart-10000) ;;
  *) fail "unknown disk '$disk'; expected fast-disk or cloud-volume" ;;
esac
rows=("${@:3}")
((${#rows[@]} > 0)) || rows=("${known[@]}")
for row in "${rows[@]}"; do
  [[ " ${known[*]} " == *" $row "* ]] || fail "$disk has no row '$row'; expected: ${known[*]}"
done

ONCELOG_BENCH_DIR=$(realpath -e "${ONCELOG_BENCH_DIR:-/var/tmp}")
export ONCELOG_BENCH_DIR
memory_half_mib=$(($(getconf _PHYS_PAGES) * $(getconf PAGESIZE) / 2 >> 20))
saved=${results:-$bench/results}/$disk
mkdir -p "$saved"
scratch=$(realpath "$(mktemp -d)")
trap 'rm -rf "$scratch"' EXIT

status=0
for row in "${rows[@]}"; do
  on_disk=() started=$SECONDS
  # The restart rows mount their own volumes.
  if [[ $disk == cloud-volume && $row != restart-* ]]; then
    case $row in
      job-* | latency | transactions) size_mib=4000 ;;
      *) size_mib=$((memory_half_mib < 14336 ? memory_half_mib : 14336)) ;;
    esac
    on_disk=("$program" bench slow-disk --preset cloud --size-mib "$size_mib" --)
  fi
  if "${on_disk[@]}" "$bench/measure_row.sh" "$program" "$row" "$scratch/$row" "${smoke[@]}"; then
    mv "$scratch/$row" "$saved/$row.jsonl"
    echo "saved $saved/$row.jsonl after $((SECONDS - started)) s"
  else
    echo "measure.sh: the row $row failed after $((SECONDS - started)) s" >&2
    status=1
  fi
done
exit "$status"
