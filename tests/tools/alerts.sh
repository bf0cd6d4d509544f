#!/usr/bin/env bash
# alerts.sh PROGRAM: a real Prometheus fires the shipped rules for a hanging transaction, a corrupt
# log, a missing bucket, a lost manifest and a full disk. Only their waiting times are shortened.
# Needs prometheus, kcat and curl.
set -euo pipefail
[[ $$ -eq 1 ]] || exec unshare --map-root-user --mount --net --pid --fork "$0" "$@"
ip link set lo up
program=$(readlink -f "$1")
rules=$(dirname "$(readlink -f "$0")")/../../docs/examples/alerts.yml
work=$(mktemp -d)
servers=()
clean_up() {
  # A running server would create files while they are being removed.
  { kill -KILL "${servers[@]}" && wait "${servers[@]}"; } 2>/dev/null || true
  cd /
  umount -l "$work/data"
  rm -rf "$work"
}
trap clean_up EXIT
cd "$work"
mkdir data
mount -t tmpfs -o size=96m none data

promtool check rules "$rules"
sed -E 's/for: .*/for: 1s/; s/> 900/> 3/; s/\[15m\]/[3s]/g' "$rules" >rules.yml
cat >prometheus.yml <<EOF
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [rules.yml]
scrape_configs: [{job_name: oncelog, static_configs: [{targets: ["127.0.0.1:9404"]}]}]
EOF

holds() {
  [[ $(curl -s --noproxy '*' 127.0.0.1:9090/api/v1/query --data-urlencode "query=$1") == *'"value"'* ]]
}
await() {
  for _ in {1..90}; do
    if holds "$1"; then return; fi
    sleep 1
  done
  echo "timed out: $1" >&2
  tail serve.log prometheus.log >&2
  return 1
}
# expect_alert NAME COMMAND: the alert fires after the command, and not before it.
expect_alert() {
  local query="ALERTS{alertname=\"$1\",alertstate=\"firing\"}"
  holds "absent($query)"
  "$2"
  await "$query"
  echo "$1 fired"
}
open_transaction() {
  (seq 5000 && sleep 300) |
    kcat -b 127.0.0.1 -P -t slow -X transactional.id=slow -X transaction.timeout.ms=600000 &>/dev/null &
}
corrupt_log() {
  printf corrupt | dd of=data/orders-0/00000000000000000000.log bs=1 seek=70 conv=notrunc status=none
}
lose_bucket() {
  mv bucket bucket.away
  echo sealed | kcat -b 127.0.0.1 -P -t tiered
}
lose_manifest() {
  rm bucket.away/tiered-0/*/manifest
  mv bucket.away bucket
}
fill_disk() {
  cat /dev/zero >data/filler 2>/dev/null || true
  # More than the journal holds.
  seq 20000000 | kcat -b 127.0.0.1 -P -t slow &>/dev/null &
}

seq 100 | "$program" produce data/orders-0 >/dev/null
mkdir bucket
cat >data/oncelog.topics <<EOF
{"version": 1, "retention_known": true, "topics": [{"name": "tiered", "partitions": 1,
 "config": {"remote.storage.enable": "true", "segment.ms": "1"}}]}
EOF
echo first | "$program" produce data/tiered-0 >/dev/null
"$program" serve data --monitoring 127.0.0.1:9404 --override log.scrub.interval.ms=1000 \
  --override remote.log.storage.system.enable=true --override "remote.storage.url=file://$work/bucket" \
  --override remote.log.manager.task.interval.ms=200 --override log.retention.check.interval.ms=200 \
  --override remote.storage.upload.wait.max.ms=-1 2>serve.log &
servers+=($!)
prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb \
  --web.listen-address=127.0.0.1:9090 2>prometheus.log &
servers+=($!)
await 'oncelog_damaged_logs == 0'
expect_alert OncelogHangingTransaction open_transaction
expect_alert OncelogCorruptLog corrupt_log
await 'oncelog_log_remote_end_offset > 0'
await 'absent(ALERTS{alertname="OncelogUploadsBehind"})'
expect_alert OncelogUploadsBehind lose_bucket
expect_alert OncelogRemoteDiverged lose_manifest
expect_alert OncelogDiskFull fill_disk
