#!/usr/bin/env bash
# Tests chart.py on real output, in the current directory: chart_test.sh PROGRAM SAVED
# SAVED is a file from `cloud_volume.sh --smoke --save`. Such short runs are not sound, so this
# repeats them and removes their warnings.
set -euxo pipefail
program=$1 saved=$2
here=$(dirname "$0")

as_three_rounds() {
  jq -c '(.. | objects | select(has("warnings")) | .warnings) = [] | ., ., .'
}

compare() {
  "$program" bench compare --ms 20 --rounds 1 --json "$@" | jq -cf "$here/without_paths.jq"
}

# refuses MESSAGE FILTER FILE: with the jq FILTER applied to the fast disk's FILE.
refuses() {
  rm -rf changed
  cp -r results changed
  jq -c "$2" "results/fast-disk/$3" >"changed/fast-disk/$3"
  if "$here/chart.py" --results changed --output invalid.svg 2>error; then exit 1; fi
  grep -F "$1" error
}

mkdir -p results/{fast-disk,cloud-volume}
as_three_rounds <"$saved" >results/cloud-volume/logs.jsonl
"$here/measure.sh" --smoke --results measured "$program" fast-disk job-keys
jq -c '.warnings = []' measured/fast-disk/job-keys.jsonl >results/fast-disk/job.jsonl
compare --rate 500 --warm-up 0 | jq -c '.run_ms = 20000 | .engines[].overloaded = false' |
  as_three_rounds >results/fast-disk/latency.jsonl
if grep -rE '["= ]/' results; then exit 1; fi

# Three runs of 1 kB appends, whose median is 777 MB/s.
head -n 1 results/cloud-volume/logs.jsonl |
  jq -c '.record_bytes = 1000 | .results[0].engines[0].per_second = (1, 777000, 900000)' \
    >results/fast-disk/logs.jsonl

# Restarts of another release. Default Kafka has the shortest.
jq -nc '{workload: "broker-restart", partitions: 8, rounds: 1, warnings: [],
  environment: {version: "oncelog 0.0.1", CPU: "another CPU"}} + ((1110, 1230, 1350) | {engines: [
    {name: "oncelog", restart_ms: 4560}, {name: "Kafka", restart_ms: .},
    {name: "Kafka, flush.messages=1", restart_ms: 7890}]})' >results/fast-disk/restart.jsonl

for name in first second; do "$here/chart.py" --results results --output "$name.svg"; done
cmp first.svg second.svg
for text in '<!-- 777 -->' 'Cold read' '8 of 8 logs' SQLite 'not measured' 'shorter is better' \
  'oncelog 0.0.1 on another CPU' 'Fast disk, oncelog 0.0.1' \
  "Fast disk, $(jq -r .environment.version results/fast-disk/job.jsonl)"; do
  grep -qF "$text" first.svg
done
glyphs_of() { sed -n "/<!-- $1 -->/,/<\/g>/p" first.svg; }
[[ $(glyphs_of 1.23) == *Bold* && $(glyphs_of 7.89) == *DejaVu* && $(glyphs_of 7.89) != *Bold* ]]
"$here/chart.py" --results results --latency --output latency.svg
for text in p99.9 'bare device' RocksDB; do grep -qF "$text" latency.svg; done

# A cold read may warn about its appends, and the run repeats that warning.
cp -r results warned
jq -c 'if .results[0].engines[0].cold_ms then .results[0].warnings = ["short"] |
  .warnings = ["8 logs: short"] else . end' results/cloud-volume/logs.jsonl \
  >warned/cloud-volume/logs.jsonl
grep -q short warned/cloud-volume/logs.jsonl
"$here/chart.py" --results warned --output warned.svg
cmp first.svg warned.svg

refuses "job.jsonl:1: missing key 'records'" 'del(.records)' job.jsonl
refuses "missing key 'per_second_range'" 'del(.engines[0].per_second_range)' job.jsonl
refuses 'per_second_range is [2, 1]' '.engines[0].per_second_range = [2, 1]' job.jsonl
refuses 'has a median among its 2 lines' '., .' job.jsonl
refuses 'has rounds of' '.environment.version += "\(.engines[1].restart_ms)"' restart.jsonl
refuses 'logs.jsonl:1: the benchmark warned' '.results[0].warnings = ["short"]' logs.jsonl
refuses 'has 2 of the 3 required rounds' 'select(.results[0].engines[0].per_second > 1)' logs.jsonl
refuses 'the run has 10 appends' '.run_ms = 20' latency.jsonl
refuses 'was overloaded' '.engines[0].overloaded = true' latency.jsonl

# The published figures must be sound too.
"$here/chart.py" --output published.svg
if grep -F 'not measured' published.svg; then exit 1; fi
"$here/chart.py" --latency --output published-latency.svg
