#!/usr/bin/env bash
# Builds and runs installed examples against the installed library: examples.sh PREFIX EXAMPLE...
# The examples are c, epoll, rust and go.
set -euo pipefail
prefix=$1
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cp -r "$prefix/share/doc/liboncelog-dev/examples/." "$scratch"
cd "$scratch"
# A package must work without search paths.
if [[ $prefix != /usr ]]; then
  libdir=$(dirname "$(find "$prefix" -name liboncelog_c.so)")
  export CMAKE_PREFIX_PATH=$prefix PKG_CONFIG_PATH=$libdir/pkgconfig
  export LIBRARY_PATH=$libdir LD_LIBRARY_PATH=$libdir
fi
warnings=(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)

# Offset 2 is the record of the killed transaction; 1 and 3 are markers.
expect_recovery() {
  "$@" "$(mktemp -d -p "$scratch")" | diff - <(printf '0: paid\n4: shipped\n')
}

example_c() {
  read -ra flags < <(pkg-config --cflags --libs oncelog-c)
  cc -std=c99 "${warnings[@]}" -Wstrict-prototypes -Wpadded c/recovery.c "${flags[@]}" -o recovery
  expect_recovery ./recovery
  cmake -S c -B build -G Ninja >/dev/null
  cmake --build build -- --quiet
  expect_recovery build/recovery
}

example_epoll() {
  read -ra flags < <(pkg-config --cflags --libs oncelog)
  c++ -std=c++20 "${warnings[@]}" epoll.cc "${flags[@]}" -o epoll
  seq 0 2999 | ./epoll lines | diff - <(seq 0 2999 | sed 's/.*/&: &/')
  printf unterminated | ./epoll lines | diff - <(echo '3000: unterminated')
}

example_rust() {
  expect_recovery cargo run --quiet --offline --manifest-path rust/Cargo.toml --
}

example_go() {
  (cd go && expect_recovery go run .)
}

for example in "${@:2}"; do
  "example_$example"
  echo "ok  example $example"
done
