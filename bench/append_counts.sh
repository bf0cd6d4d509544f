#!/usr/bin/env bash
# Counts the instructions and cache lines of a durable append, and fails if they exceed their limits:
#   bench/append_counts.sh BIN_DIR
# Needs valgrind, and a release build with ONCELOG_BUILD_BENCH. The limits are for GCC 16 and AVX2.
# A second copy of the payload would add 16 cache lines.
set -euo pipefail
instructions_max=6000
lines_max=75

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
valgrind --quiet --tool=callgrind --instr-atstart=no --collect-atstart=no --cache-sim=yes \
  --I1=32768,8,64 --D1=32768,8,64 --LL=2097152,16,64 --callgrind-out-file="$scratch/counts" \
  "${1:?usage: bench/append_counts.sh BIN_DIR}/oncelog-append-counts" "$scratch/data"

# One row per round: instructions, and data misses of the last level, per append.
awk '$1 == "totals:" { printf "%d %d\n", $2 / 64, ($9 + $10) / 64 }' "$scratch"/counts.* >"$scratch/rounds"
median_of_column() {
  cut -d' ' -f"$1" "$scratch/rounds" | sort -n | awk '{ rows[NR] = $1 } END { print rows[int((NR + 1) / 2)] }'
}
instructions=$(median_of_column 1)
lines=$(median_of_column 2)
echo "per append: $instructions instructions (limit $instructions_max), $lines cache lines (limit $lines_max)"
((instructions > 0 && instructions <= instructions_max && lines > 0 && lines <= lines_max))
