#!/usr/bin/env bash
# Measures tiered storage against MinIO on loopback, in about two minutes:
#   bench/tiered_storage.sh PROGRAM MINIO [LATENCY_DIR]
#
#   PROGRAM            oncelog-bench-tiered, built with -DONCELOG_BUILD_BENCH=ON
#   MINIO              the server's binary
#   LATENCY_DIR        a directory on the disk for the latency of appends. The default is
#                      ONCELOG_BENCH_DIR, which `oncelog bench slow-disk` sets, or else SCRATCH.
#   SCRATCH            a directory for the other logs and for MinIO, with four times MIB free
#                      (default /var/tmp)
#   MIB, ROUNDS        the size of the log (default 768), and the rounds (default 5)
#
# curl transfers the same segments one after the other over one connection, without a checksum.
set -euo pipefail
export LC_ALL=C
if [[ ${1:-} != --server-runs ]]; then
  [[ -x ${1:-} && -x ${2:-} ]] || { sed -n '2,/^set /s/^# \?//p' "$0" >&2; exit 2; }
  ONCELOG_MINIO_DIR=${SCRATCH:-/var/tmp} \
    exec "$(dirname "$0")/../tests/storage/s3/with_minio.sh" "$2" "$0" --server-runs "$@"
fi
program=$2 mib=${MIB:-768} rounds=${ROUNDS:-5}
scratch=$(mktemp -d -p "$ONCELOG_MINIO_DIR" tiered.XXXXXX)
slow=$scratch
trap 'rm -rf "$scratch" "$slow"' EXIT
slow=$(mktemp -d -p "${4:-${ONCELOG_BENCH_DIR:-$scratch}}" tiered.XXXXXX)
data=$scratch/data bucket=$ONCELOG_S3_ENDPOINT/$ONCELOG_S3_BUCKET

step() {
  "$program" "$1" "$data" "s3://$ONCELOG_S3_BUCKET" "$ONCELOG_S3_ENDPOINT" "$mib"
}

# timed_curl ARGUMENT...: prints MB/s over all transfers.
timed_curl() {
  curl --silent --show-error --fail --fail-early --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 \
    --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
    --write-out '%{size_upload} %{size_download} %{time_total}\n' "$@" |
    awk '{ bytes += $1 + $2; seconds += $3 } END { printf "%.0f\n", bytes / 1e6 / seconds }'
}

oncelog_upload() { step upload; }
oncelog_fetch() { step fetch; }

curl_upload() {
  local file transfers=()
  for file in "$data"/tiered-0/*.log; do
    [[ ! -s $file ]] || transfers+=(--upload-file "$file" "$bucket/curl/${file##*/}")
  done
  timed_curl "${transfers[@]}"
  timed_curl --request DELETE "$bucket/curl/{$(cd "$data/tiered-0" && echo *.log | tr ' ' ,)}" >/dev/null
}

curl_fetch() {
  timed_curl --output /dev/null "$bucket/{$(paste -s -d , "$scratch/keys")}"
}

# interleave OPERATION ROUND: the two clients take turns to go first.
interleave() {
  local client clients=(oncelog curl)
  (($2 % 2 == 0)) || clients=(curl oncelog)
  for client in "${clients[@]}"; do
    sync
    "${client}_$1" >>"$scratch/$client-$1"
  done
}

median() {
  sort -n "$scratch/$1" | awk '{ v[NR] = $1 } END { print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2 }'
}

for ((round = 0; round < rounds; round++)); do
  ((round == 0)) || step delete
  step fill
  cat "$data"/tiered-0/*.log >/dev/null
  interleave upload "$round"
  step evict >"$scratch/keys"
  interleave fetch "$round"
done
for operation in upload fetch; do
  awk -v own="$(median "oncelog-$operation")" -v curl="$(median "curl-$operation")" -v name="$operation" \
    'BEGIN { printf "%s: %.2f of curl; ", name, own / curl }'
  echo "MB/s of oncelog: $(xargs <"$scratch/oncelog-$operation"), of curl: $(xargs <"$scratch/curl-$operation")"
done
step readers
step delete

# The uploads must read from the disk, not from the page cache.
data=$slow/data mib=$(((mib + 1) / 2))
step fill
for file in "$data"/tiered-0/*.log; do dd if="$file" iflag=nocache count=0 status=none; done
step latency
