#!/usr/bin/env bash
# check.sh RELEASE PROGRAM ONCELOG: checks this build against the folder of an earlier release.
# PROGRAM is that folder's program.cc; its interface.txt is the release's output of interface.sh.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
tar --no-same-owner -xzf "$here/$1/data.tar.gz"

"$here/interface.sh" "$3" clean/orders-0 >interface.txt
if grep -vxFf interface.txt "$here/$1/interface.txt"; then
  echo "these flags and JSON keys of release $1 are missing"
  exit 1
fi

# The records of the logs that have a journal and are not being moved.
journaled_records() {
  local partition
  for partition in journal/orders-0 move-*/[ab]/orders-[1-9]; do
    [[ ! -d $partition ]] || "$1" consume "$partition" --offsets
  done
}
journaled_records "$3" >before-replay.txt
"$2" check
journaled_records "$3" | diff before-replay.txt -
[[ -s before-replay.txt ]]
find . -name meta.properties -printf '%h\0' | xargs -0 "$3" verify
