#!/usr/bin/env bash
# Kills the outbox example repeatedly, and checks that no order or event is lost or repeated:
# outbox.sh PROGRAM [KILLS]
set -euo pipefail
program=$(readlink -e "$1")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
mkfifo output
acknowledged=0

fail() {
  echo "FAILED  $*"
  exit 1
}

# kill_after COUNT: sends SIGKILL once the program has placed that many more orders, or for 0 during
# its recovery. A run that placed an acknowledged order again would have lost it.
kill_after() {
  local left=$1 number pid status=0
  "$program" run 1000000000 >output &
  pid=$!
  {
    if ((left == 0)); then
      sleep "0.0$((RANDOM % 4))"
      kill -KILL "$pid"
    fi
    while read -r _ number; do
      if ((number <= acknowledged)); then
        kill -KILL "$pid"
        fail "order $number was placed again after order $acknowledged"
      fi
      acknowledged=$number
      if ((--left == 0)); then kill -KILL "$pid"; fi
    done
  } <output
  wait "$pid" || status=$?
  ((status == 137)) || fail "the program exited with $status before it was killed"
}

# expect_sequence LABEL COUNT: standard input has the numbers 1 to COUNT, each once and in order.
expect_sequence() {
  diff - <(seq -f "$1 %.0f" "$2") | head || fail "expected '$1' 1 to $2"
}

# Bash reports each killed job on standard error.
{
  kill_after 100 # as the first backup begins
  for ((round = 1; round < ${2:-12}; round++)); do
    kill_after $((round % 4 == 0 ? 0 : RANDOM % 25 + 1))
  done
} 2> >(grep -v ' Killed ' >&2)
head -c 100 /dev/zero >>delivered # as a power loss can leave it
# The last run takes a backup that is not interrupted.
total=$((((acknowledged + 1) / 100 + 1) * 100))
"$program" run "$total" >/dev/null
# Retention skips a segment whose indexes are still being written. This run only trims the outbox.
"$program" run "$total" >/dev/null

"$program" list data | expect_sequence order "$total"
awk '{ print $2, $3 }' delivered | expect_sequence ship "$total"
[[ -d backup-$total/orders-0 ]] || fail "backup-$total is missing"
for copy in backup-*/orders-0; do
  backup=${copy%/*}
  "$program" list "$backup" | expect_sequence order "${backup#backup-}"
done
# The events took more than 30 kB. At most the 4 kB segment with the last marker remains.
bytes=$(cat data/outbox-0/*.log* | wc -c)
((bytes <= 4096)) || fail "the outbox still has $bytes bytes"
