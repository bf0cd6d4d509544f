#!/usr/bin/env bash
# Builds this folder against an installed library and runs it. Fails unless the C program calls every
# function that the library exports outside its first version node: check.sh PREFIX
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
prefix=$1
# shellcheck source=tests/install/use_prefix.sh
source "$here/../use_prefix.sh"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
cmake -S "$here" -B build -G Ninja >/dev/null
cmake --build build -- --quiet

build/cpp_calls
# With lazy binding, the dynamic linker logs a function when it is first called.
env --unset=LD_BIND_NOW LD_DEBUG=bindings LD_DEBUG_OUTPUT=bindings build/c_calls
library=$(pkg-config --variable=libdir oncelog-c)/liboncelog_c.so
new=$(nm --dynamic --defined-only "$library" | sed -nE '/@@ONCELOG_1\.0$/!s/.* (oncelog_\w+)@@.*/\1/p' | sort)
called=$(sed -nE 's/.*binding file build\/c_calls .*symbol .(oncelog_\w+).*/\1/p' bindings.* | sort -u)
missing=$(comm -23 <(echo "$new") <(echo "$called"))
if [[ -z $new || -n $missing ]]; then
  printf 'FAILED  tests/install/calls does not call:\n%s\n' "$missing"
  exit 1
fi
echo "ok  $(wc -l <<<"$new") new C functions were called"
