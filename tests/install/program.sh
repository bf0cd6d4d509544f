#!/usr/bin/env bash
# Uses an installed program as an operator would: program.sh PREFIX [--minimal]
#
# --minimal: the system has no librdkafka and no RocksDB, and the program must say so.
set -euo pipefail
prefix=$1
scratch=$(mktemp -d)
broker=
trap '[[ -z $broker ]] || kill "$broker" || true; rm -rf "$scratch"' EXIT
cd "$scratch"
# The helper programs must also be found through a link.
ln -s "$prefix/bin/oncelog" oncelog

fail() {
  cat output
  echo "FAILED  $*"
  exit 1
}

run() {
  ./oncelog "$@" >output 2>&1 || fail "oncelog $*"
  echo "ok  oncelog $*"
}

run demo
run torture sim --seeds 1..1
run torture self-test --fault ack-before-fsync --seeds 1..4
run bench disk --ms 20 .
run bench targets --smoke --only P1
run bench compare --ms 20 --rounds 1
if [[ ${2:-} == --minimal ]]; then grep 'RocksDB is not measured' output || fail "absent peer"; fi

seq 1000 | run produce source/numbers-0
run verify --deep source
./oncelog consume source/numbers-0 | diff - <(seq 1000)

touch serve.log
./oncelog serve data --port 0 >>serve.log 2>&1 &
broker=$!
port=
give_up=$((SECONDS + 180))
while [[ -z $port ]]; do
  if ! kill -0 "$broker" || [[ $SECONDS -gt $give_up ]]; then fail "serve: $(<serve.log)"; fi
  sleep 0.1
  port=$(sed -n 's/.* event=serving about=[^ ]*:\([0-9]*\) .*/\1/p' serve.log)
done
run bench broker --port "$port" --load produce --seconds 0.05 --warm-up 0
if [[ ${2:-} == --minimal ]]; then
  if ./oncelog migrate source --to "127.0.0.1:$port" >output 2>&1; then fail "migrate succeeded"; fi
  grep 'needs librdkafka' output || fail "absent librdkafka"
else
  run migrate source --to "127.0.0.1:$port"
fi
kill "$broker"
wait "$broker" || fail "serve: $(<serve.log)"
broker=
run verify data
