#!/usr/bin/env bash
# Plants causes of slow appends, and counts the reports that name each one first:
#   planted_causes.sh PROGRAM [RUNS [CASE...]]
#
# The cases are stopped, hog, cpu_limit, io_limit, disk, background and calm. All but the first two
# need root: the limits for a control group, and the last four for a slow disk. Needs jq and an idle
# machine. Exits with 1 if a case is right in under nine runs of ten.
set -euo pipefail
program=$(command -v "${1:?usage: planted_causes.sh PROGRAM [RUNS [CASE...]]}")
runs=${2:-10}
cases=("${@:3}")
[[ ${#cases[@]} -gt 0 ]] || cases=(stopped hog cpu_limit io_limit disk background calm)
# On one CPU, a host's CPU quota adds fewer stalls of its own.
cpu=$(awk -F '[^0-9]+' '/^Cpus_allowed_list/ { print $NF }' /proc/self/status)
group=oncelog-planted-$$
export program cpu group
trap 'rmdir /sys/fs/cgroup/{,cpu/,blkio/}"$group" 2>/dev/null || true' EXIT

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

# join_group CONTROLLER FILE_1 LIMIT_1 FILE_2 LIMIT_2: moves this shell into a control group with
# the limit of version 1 or 2.
join_group() {
  local directory=/sys/fs/cgroup/$1/$group file=$2 limit=$3
  [[ -d /sys/fs/cgroup/$1 ]] || directory=/sys/fs/cgroup/$group file=$4 limit=$5
  if ! { mkdir -p "$directory" && echo "$limit" >"$directory/$file" && echo "$BASHPID" >"$directory/cgroup.procs"; }; then
    echo "cannot set $directory/$file; this needs root and an enabled controller" >&2
    exit 2
  fi
}

# A process of the lowest priority uses up the group's fifth of a CPU, however fast the machine is.
plant_cpu_limit() (
  join_group cpu cpu.cfs_quota_us 20000 cpu.max '20000 100000'
  timeout 10 taskset -c "$cpu" chrt --idle 0 sh -c 'while :; do :; done' >/dev/null &
  trap 'kill $! && wait' EXIT
  (append --rate 1000)
)

# shellcheck disable=SC2317  # called through on_slow_disk
append_with_io_limit() {
  local device
  device=$(mountpoint --fs-devno "$TMPDIR")
  join_group blkio blkio.throttle.write_iops_device "$device 200" io.max "$device wiops=200"
  append --rate 500
}
export -f append append_with_neighbour append_with_io_limit join_group

# plant CASE: prints the report.
plant() {
  case $1 in
    stopped) plant_stopped ;;
    hog) plant_hog ;;
    cpu_limit) plant_cpu_limit ;;
    io_limit) on_slow_disk append_with_io_limit ;;
    disk) on_slow_disk append_with_neighbour ;;
    # Where requests are scarce, oncelog writes large pieces, each as long as many commits.
    background) on_slow_disk 'append --rate 200 --record-bytes 8192' --mb-per-second 20 --iops 400 ;;
    calm) on_slow_disk 'append --rate 50' --latency-us 10000 ;;
  esac
}

# A limit that delays all appends alike makes no tail, and the report then names only the limit.
first_cause='.series[0].tail | [(.causes[] | "\(.cause):\(.max_us / 1000 | round)ms"),
  (.limits_reached[]? | "\(.cause):\(.share * 100 | round)%")][0] // "none"'

declare -A expected=([stopped]=paused [hog]=cpu_wait [cpu_limit]=throttled [io_limit]=io_limit
  [disk]=device [background]=background_ [calm]=none)
status=0
for name in "${cases[@]}"; do
  wanted=${expected[$name]:?is not a case}
  right=0
  named=()
  for ((run = 0; run < runs; run++)); do
    cause=$(plant "$name" | jq -er "$first_cause")
    named+=("$cause")
    [[ $cause != "$wanted"* ]] || right=$((right + 1))
  done
  echo "$name: $right of $runs (${named[*]})"
  ((10 * right >= 9 * runs)) || status=1
done
exit "$status"
