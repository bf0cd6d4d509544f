#!/usr/bin/env bash
# Tests chart.py on real output, in the current directory: chart_test.sh PROGRAM SAVED
# SAVED is a file from `cloud_volume.sh --smoke --save`.
set -euxo pipefail
program=$1 saved=$2
here=$(dirname "$0")

mkdir -p results/{fast-disk,cloud-volume}
cp "$saved" results/cloud-volume/logs.jsonl
"$program" bench compare --workload job --log-mib 1 --ms 20 --rounds 1 --json |
  jq -cf "$here/without_paths.jq" >results/fast-disk/job.jsonl
if grep -rE '["= ]/' results; then exit 1; fi

# Three runs of 1 kB appends, whose median is 777 MB/s.
head -n 1 "$saved" |
  jq -c '.record_bytes = 1000 | .results[0].engines[0].per_second = (1, 777000, 900000)' \
    >results/fast-disk/logs.jsonl

for name in first second; do "$here/chart.py" --results results --output "$name.svg"; done
cmp first.svg second.svg
for text in '777 (3)' 'Cold read' SQLite 'not measured'; do grep -qF "$text" first.svg; done

echo '{"workload": "job"}' >>results/fast-disk/job.jsonl
if "$here/chart.py" --results results --output invalid.svg 2>error; then exit 1; fi
grep -F "job.jsonl:2: missing key 'records'" error
