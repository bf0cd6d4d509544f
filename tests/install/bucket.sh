#!/usr/bin/env bash
# An installed broker uploads a topic to S3, from which it is restored: bucket.sh PREFIX
#
# Needs kcat, python3-kafka, and the environment of tests/storage/s3/with_minio.sh.
set -euo pipefail
export PATH=$1/bin:$PATH
scratch=$(mktemp -d)
broker=
trap '[[ -z $broker ]] || kill "$broker" || true; rm -rf "$scratch"' EXIT
cd "$scratch"
url=s3://$ONCELOG_S3_BUCKET/installed-$SRANDOM
bucket=(--url "$url" --endpoint "$ONCELOG_S3_ENDPOINT")

# await COMMAND...: repeats it until it succeeds.
await() {
  local give_up=$((SECONDS + 180))
  until "$@" >output 2>&1; do
    if ! kill -0 "$broker" || [[ $SECONDS -gt $give_up ]]; then
      cat serve.log output
      echo "FAILED  $*"
      exit 1
    fi
    sleep 0.2
  done
}

has_uploaded_all() {
  oncelog remote list "${bucket[@]}" | grep 'offsets 0 to 999,'
}

oncelog serve data --port 0 --override remote.log.storage.system.enable=true \
  --override "remote.storage.url=$url" --override "remote.storage.endpoint=$ONCELOG_S3_ENDPOINT" \
  --override remote.log.manager.task.interval.ms=200 \
  --override remote.storage.upload.wait.max.ms=1000 >serve.log 2>&1 &
broker=$!
await grep -oP 'event=serving about=\K\S+' serve.log
address=$(<output)
/usr/bin/python3 - "$address" <<'END'
import sys
from kafka.admin import KafkaAdminClient, NewTopic
topic = NewTopic("numbers", 1, 1, topic_configs={"remote.storage.enable": "true"})
KafkaAdminClient(bootstrap_servers=sys.argv[1]).create_topics([topic])
END
seq 1000 | kcat -b "$address" -t numbers -P -X enable.idempotence=true
await has_uploaded_all
kill "$broker"
wait "$broker"
broker=
oncelog remote verify "${bucket[@]}"
oncelog remote restore restored "${bucket[@]}" --force
echo "ok  a broker with an S3 bucket"
