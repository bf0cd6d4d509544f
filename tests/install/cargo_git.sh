#!/usr/bin/env bash
# Follows the guide for a Rust dependency on a git URL, with the repository's HEAD and no installed
# library.
set -euo pipefail
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
repository=$(readlink -f "$here/../..")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
unset CARGO_TARGET_DIR PKG_CONFIG_PATH
export CARGO_TERM_QUIET=true CARGO_HOME=$scratch/cargo
if pkg-config --exists oncelog-c-static; then
  echo "FAILED  remove liboncelog-dev first: the crate would not build the engine"
  exit 1
fi

sed -n '/^## Rust from a git URL/,/^```$/p' "$repository/docs/reference/c-api.md" |
  sed "1,/^\`\`\`sh/d; \$d; s|/path/to/oncelog|$repository|" >guide
bash -e guide | diff - <(echo 'offset 0')
cd hello
test -e data/.kafka_cleanshutdown
# A second build compiles nothing.
CARGO_TERM_QUIET=false cargo run 2>&1 | grep -vE '^ *(Finished|Running) ' | diff - <(echo 'offset 1')
grep -q -e ' -O2 ' target/debug/build/oncelog/*/out/engine/CMakeFiles/oncelog.dir/flags.make
