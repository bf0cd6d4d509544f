#!/usr/bin/env bash
# The installed headers' stability labels, version macros and language standards:
# headers.sh PREFIX CHECK [VERSION]
set -euo pipefail
prefix=$1
# shellcheck source=tests/install/use_prefix.sh
source "$(dirname "${BASH_SOURCE[0]}")/use_prefix.sh"
read -ra flags <<<"$(pkg-config --cflags oncelog-c)"
compilers=(g++)
if command -v clang++-22 >/dev/null; then compilers+=(clang++-22); fi

fail() {
  echo "FAILED  $*"
  exit 1
}

# compile COMPILER LANGUAGE STANDARD HEADER [FLAG...]: a program's text follows on standard input.
compile() {
  { echo "#include <oncelog/$4>" && cat; } |
    LC_ALL=C "$1" -x "$2" "-std=$3" "${flags[@]}" -fsyntax-only "${@:5}" -
}

# cmake/api-docs.sed groups the API reference by this line.
check_stability() {
  local path
  for path in "$prefix"/include/oncelog/{,c/}*.h; do
    [[ $(sed -n '/^#pragma once/q; s,^// STABILITY  ,,p' "$path") =~ ^(stable|preview)$ ]] ||
      fail "${path#"$prefix"/include/} needs one line '// STABILITY  WORD' in its first comment," \
        "with stable or preview"
  done
}

check_version() {
  local major minor patch use
  IFS=. read -r major minor patch <<<"$1"
  for use in "c c99 c.h" "c c99 version.h" "c++ c++20 oncelog.h" "c++ c++20 store.h"; do
    # shellcheck disable=SC2086  # three words
    compile g++ $use -Werror=undef <<END || fail "$use: update oncelog/version.h"
#if ONCELOG_VERSION_MAJOR != $major || ONCELOG_VERSION_MINOR != $minor || ONCELOG_VERSION_PATCH != $patch
#error "the macros differ from the project's version, $1"
#endif
END
  done
}

# expect_clear_error COMPILER STANDARD HEADER: the clear one comes first. The only other is the
# one that stops the compiler before it reaches the program's text.
expect_clear_error() {
  local errors
  mapfile -t errors < <(compile "$1" c++ "$2" "$3" <<<'undeclared x;' 2>&1 | grep ' error: ')
  [[ ${#errors[@]} == 2 && ${errors[0]} == *"oncelog needs C++20"* ]] ||
    fail "$1 -std=$2 $3: ${#errors[@]} errors, the first: ${errors[0]-}"
}

check_old_standard() {
  local path header compiler
  for path in "$prefix"/include/oncelog/*.h; do
    header=${path##*/}
    [[ " c.h version.h " == *" $header "* ]] ||
      expect_clear_error g++ c++14 "$header"
  done
  for compiler in "${compilers[@]}"; do
    expect_clear_error "$compiler" c++14 oncelog.h
    expect_clear_error "$compiler" c++17 oncelog.h
  done
}

check_accepted_standards() {
  local compiler
  for compiler in "${compilers[@]}"; do
    compile "$compiler" c++ c++11 c.h </dev/null
    compile "$compiler" c c99 c.h -pedantic-errors </dev/null
    compile "$compiler" c++ c++2a oncelog.h </dev/null
    # A makefile's step for dependencies often lacks the -std of its compile step.
    "$compiler" -x c++ -std=c++17 "${flags[@]}" -M - <<<'#include <oncelog/oncelog.h>' >/dev/null
  done
  # The value of -std=c++2a in compilers that predate the final standard.
  compile g++ c++ c++17 cxx20.h -w -U__cplusplus -D__cplusplus=201709L </dev/null
}

"check_$2" "${@:3}"
echo "ok  $2"
