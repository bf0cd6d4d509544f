#!/usr/bin/env bash
# Kills a job queue example repeatedly, and checks that each job has exactly one result:
# job_queue.sh PROGRAM [KILLS]
set -euo pipefail
program=$(readlink -e "$1")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
mkfifo output
touch printed

fail() {
  echo "FAILED  $*"
  exit 1
}

# kill_after COUNT: sends SIGKILL once the program has finished that many more jobs, or for 0 during
# its recovery.
kill_after() {
  local left=$1 line pid status=0
  "$program" 1000000000 >output &
  pid=$!
  {
    if ((left == 0)); then
      sleep "0.0$((RANDOM % 4))"
      kill -KILL "$pid"
    fi
    while read -r line; do
      echo "$line"
      if [[ $line == finished* ]] && ((--left == 0)); then kill -KILL "$pid"; fi
    done
  } <output >>printed
  wait "$pid" || status=$?
  ((status == 137)) || fail "the program exited with $status before it was killed"
}

# Bash reports each killed job on standard error.
for ((round = 1; round <= ${2:-12}; round++)); do
  kill_after $((round % 4 == 0 ? 0 : RANDOM % 15 + 1))
done 2> >(grep -v ' Killed ' >&2)
last_queued=$(sed -n 's/^queued //p' printed | tail -n 1)
total=$((last_queued + 20))
"$program" "$total" >>printed

# A job that is reported twice was lost after its acknowledgement.
repeated=$(grep -E '^(queued|finished) ' printed | sort | uniq -d)
[[ -z $repeated ]] || fail "reported twice: $repeated"
grep -q '^retrying: ' printed || fail "no transaction was aborted"
grep '^result ' printed | diff - <(seq -f 'result of job %.0f' 0 $((total - 1))) ||
  fail "expected one result for each of $total jobs"
[[ -e data/.kafka_cleanshutdown ]] || fail "the last run did not close the store"
