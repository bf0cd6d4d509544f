#!/usr/bin/env bash
# Plants causes of slow appends, and counts the reports that name each one first:
#   planted_causes.sh PROGRAM [RUNS [CASE...]]
#
# The cases are stopped, hog, disk, background and calm. The last three use a slow disk, which needs
# root. Needs jq and an idle machine. Exits with 1 if a case is right in under nine runs of ten.
set -euo pipefail
program=$(command -v "${1:?usage: planted_causes.sh PROGRAM [RUNS [CASE...]]}")
runs=${2:-10}
cases=("${@:3}")
[[ ${#cases[@]} -gt 0 ]] || cases=(stopped hog disk background calm)
# On one CPU, a host's CPU quota adds fewer stalls of its own.
cpu=$(awk -F '[^0-9]+' '/^Cpus_allowed_list/ { print $NF }' /proc/self/status)
export program cpu

append() {
  exec taskset -c "$cpu" "$program" bench append --warm-up 0.5 --seconds 2.5 --json "$@"
}

on_slow_disk() {
  "$program" bench slow-disk --preset cloud --size-mib 600 "${@:2}" -- bash -ec "$1"
}

plant_stopped() {
  append --rate 1000 &
  sleep 1.5
  kill -STOP $!
  sleep 0.2
  kill -CONT $!
  wait $!
}

plant_hog() {
  for _ in 1 2 3 4; do
    (sleep 1 && timeout 1 taskset -c "$cpu" sh -c 'while :; do :; done') &
  done
  (append --rate 2000)
  wait
}

# Another process occupies the disk for about 130 ms at a time.
# shellcheck disable=SC2317  # called through on_slow_disk
append_with_neighbour() {
  append --rate 500 &
  for _ in 1 2 3; do
    sleep 0.7
    dd if=/dev/zero of="$TMPDIR/neighbour" bs=16M count=1 oflag=direct conv=notrunc status=none
  done
  wait $!
}
export -f append append_with_neighbour

# plant CASE: prints the report.
plant() {
  case $1 in
    stopped) plant_stopped ;;
    hog) plant_hog ;;
    disk) on_slow_disk append_with_neighbour ;;
    # Where requests are scarce, oncelog writes large pieces, each as long as many commits.
    background) on_slow_disk 'append --rate 200 --record-bytes 8192' --mb-per-second 20 --iops 400 ;;
    calm) on_slow_disk 'append --rate 50' --latency-us 10000 ;;
  esac
}

declare -A expected=([stopped]=paused [hog]=cpu_wait [disk]=device [background]=background_ [calm]=none)
status=0
for name in "${cases[@]}"; do
  wanted=${expected[$name]:?is not a case}
  right=0
  named=()
  for ((run = 0; run < runs; run++)); do
    cause=$(plant "$name" | jq -er '[.series[0].tail.causes[] | "\(.cause):\(.max_us / 1000 | round)ms"][0] // "none"')
    named+=("$cause")
    [[ $cause != "$wanted"* ]] || right=$((right + 1))
  done
  echo "$name: $right of $runs (${named[*]})"
  ((10 * right >= 9 * runs)) || status=1
done
exit "$status"
