#!/usr/bin/env bash
# Counts the instructions and cache lines of a durable append, and fails if they exceed their limits:
#   bench/append_counts.sh BIN_DIR
# Needs valgrind, and a release build with ONCELOG_BUILD_BENCH. The limits are for GCC 16 and AVX2.
# A second copy of the payload would add 16 cache lines.
set -euo pipefail
program=${1:?usage: bench/append_counts.sh BIN_DIR}/oncelog-append-counts
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

median_of_column() {
  cut -d' ' -f"$1" "$scratch/rounds" | sort -n | awk '{ rows[NR] = $1 } END { print rows[int((NR + 1) / 2)] }'
}

# check MODE INSTRUCTIONS_MAX LINES_MAX
check() {
  local instructions lines
  valgrind --quiet --tool=callgrind --instr-atstart=no --collect-atstart=no --cache-sim=yes \
    --I1=32768,8,64 --D1=32768,8,64 --LL=2097152,16,64 --callgrind-out-file="$scratch/$1.counts" \
    "$program" "$scratch/$1" "$1"
  # One row per round: instructions, and data misses of the last level, per append.
  awk '$1 == "totals:" { printf "%d %d\n", $2 / 64, ($9 + $10) / 64 }' "$scratch/$1".counts.* >"$scratch/rounds"
  instructions=$(median_of_column 1)
  lines=$(median_of_column 2)
  echo "per append, $1: $instructions instructions (limit $2), $lines cache lines (limit $3)"
  ((instructions > 0 && instructions <= $2 && lines > 0 && lines <= $3))
}

check plain 5800 70
check background 6000 71
