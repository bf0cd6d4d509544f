#!/usr/bin/env bash
# Builds a program against the repository's HEAD through FetchContent and a file:// URL.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
repository=$(readlink -f "$here/../../..")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# The dependencies of the program and of the tests must not be needed, nor a build type.
cmake -S "$here" -B build -G Ninja --no-warn-unused-cli --log-level=WARNING \
  -DURL="file://$repository" -DCOMMIT="$(git -C "$repository" rev-parse HEAD)" \
  -DCMAKE_EXPORT_COMPILE_COMMANDS=ON \
  -DCMAKE_DISABLE_FIND_PACKAGE_{CLI11,fmt,nlohmann_json,OpenSSL,GTest}=ON
cmake --build build -j "$(nproc)" -- --quiet | diff /dev/null -
build/consumer consumer-data
build/readme_example | grep -x 'tea at offset 0'

# The library is an optimized unity build, and the parent's sources keep their own flags.
grep '"command".*oncelog\.dir/' build/compile_commands.json >commands
grep -q /unity/ commands
sed '/ -O2 /d' commands | diff /dev/null -
grep '"command".*/consumer\.dir/' build/compile_commands.json | grep -vE ' -(O2|w) ' >/dev/null

# Only the library was compiled, and the parent project installs nothing of it.
find build/_deps -name '*.o' | grep -oE '[a-z_]+\.dir' | LC_ALL=C sort -u |
  diff - <(printf '%s\n' oncelog.dir oncelog_base.dir)
cmake --install build --prefix "$scratch/prefix" >/dev/null
test ! -e prefix

cmake --build build --target c_consumer -- --quiet
build/c_consumer c-data
