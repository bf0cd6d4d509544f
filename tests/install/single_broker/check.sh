#!/usr/bin/env bash
# Builds the example broker against an installed library, and tests it with librdkafka:
# check.sh PREFIX
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
prefix=$1
pkg-config --exists rdkafka || { echo 'librdkafka-dev is not installed'; exit 77; }
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
# shellcheck source=tests/install/use_prefix.sh
source "$here/../use_prefix.sh"
warnings=(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)

# As one translation unit, which reads the headers once.
printf '#include "%s"\n' "$prefix"/share/doc/liboncelog-dev/examples/single_broker/*.cc >broker.cc
read -ra flags < <(pkg-config --cflags --libs oncelog)
c++ -std=c++20 "${warnings[@]}" broker.cc "${flags[@]}" -o broker
read -ra flags < <(pkg-config --cflags --libs rdkafka)
cc -std=gnu11 "${warnings[@]}" "$here/client.c" "${flags[@]}" -o client
./client ./broker
if /usr/bin/python3 -c 'import kafka' 2>/dev/null; then
  /usr/bin/python3 "$here/old_versions.py" ./broker
else
  echo 'skipped the old request versions: python3-kafka is not installed'
fi
