#!/usr/bin/env bash
# Checks that ONCELOG_WITH_BROKER=OFF needs none of the optional parts' libraries:
#   without_broker.sh BUILD_FOLDER PROGRAM
# PROGRAM is linked from the objects that such a build has, which saves compiling them again.
set -euo pipefail
build=$1 program=$2
source_dir=$(realpath "$(dirname "$0")/../..")
scratch=$(mktemp -d "$build/without-broker.XXXXXX")
trap 'rm -rf "$scratch"' EXIT

fail() {
  echo "$1" >&2
  exit 1
}

# Every search for a package leaves an entry in the cache, whether or not it succeeds.
cmake -S "$source_dir" -B "$scratch/build" -G Ninja --log-level=WARNING \
  -DONCELOG_WITH_BROKER=OFF -DONCELOG_BUILD_TESTS=OFF \
  "-DCMAKE_CXX_COMPILER=$(sed -n 's/^CMAKE_CXX_COMPILER:[A-Z]*=//p' "$build/CMakeCache.txt")"
if cut -d : -f 1 "$scratch/build/CMakeCache.txt" |
  grep -iE '^[a-z0-9_]*(openssl|pcre2|_re2|seccomp|_dw_|fuse)'; then
  fail "the configuration searched for these packages"
fi
if readelf --dynamic "$program" | grep -E 'NEEDED.*lib(ssl|crypto|pcre2|re2|seccomp|dw|elf|fuse)'; then
  fail "the program links these libraries"
fi

echo '{"value": "tea"}' | "$program" produce "$scratch/data/orders-0"
"$program" verify "$scratch/data/orders-0"
for command in serve scram-user torture bench; do
  status=0
  "$program" "$command" --any-option 2>"$scratch/error" || status=$?
  if [[ $status -ne 2 ]] || ! grep -q "ONCELOG_WITH_[A-Z]*=OFF" "$scratch/error"; then
    fail "$command exited with $status: $(<"$scratch/error")"
  fi
done
