#!/usr/bin/env bash
# Builds and runs installed examples against the installed library: examples.sh PREFIX EXAMPLE...
# The examples are c, c_static, outbox and epoll.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
prefix=$1
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cp -r "$prefix/share/doc/liboncelog-dev/examples/." "$scratch"
cd "$scratch"
# shellcheck source=tests/install/use_prefix.sh
source "$here/use_prefix.sh"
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

example_outbox() {
  read -ra flags < <(pkg-config --cflags --libs oncelog-c)
  cc -std=c99 "${warnings[@]}" -Wstrict-prototypes c/outbox.c "${flags[@]}" -pthread -o outbox
  "$here/outbox.sh" outbox
}

example_epoll() {
  read -ra flags < <(pkg-config --cflags --libs oncelog)
  c++ -std=c++20 "${warnings[@]}" epoll.cc "${flags[@]}" -o epoll
  seq 0 2999 | ./epoll lines | diff - <(seq 0 2999 | sed 's/.*/&: &/')
  printf unterminated | ./epoll lines | diff - <(echo '3000: unterminated')
}

example_c_static() {
  read -ra flags < <(pkg-config --cflags --libs oncelog-c-static)
  cc c/recovery.c "${flags[@]}" -o recovery_static
  sed 's/oncelog::c\b/&_static/; s/0.1 REQUIRED/& COMPONENTS bindings/' -i.shared c/CMakeLists.txt
  cmake -S c -B build_static -G Ninja >/dev/null
  cmake --build build_static --target recovery -- --quiet
  mv c/CMakeLists.txt{.shared,}
  for program in ./recovery_static build_static/recovery; do
    expect_recovery "$program"
    expect_self_contained "$program"
  done
  # Any other global symbol could clash with a library of the program.
  nm --extern-only --defined-only "$(pkg-config --variable=libdir oncelog-c-static)/liboncelog_c_static.a" |
    awk 'NF == 3 { print $3 }' | sort |
    diff - <(grep -ohE '\boncelog_[a-z_]+\(' "$prefix"/include/oncelog/c/*.h | tr -d '(' | sort)
}

for example in "${@:2}"; do
  "example_$example"
  echo "ok  example $example"
done
