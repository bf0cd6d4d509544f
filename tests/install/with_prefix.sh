#!/usr/bin/env bash
# Installs components into a scratch prefix, moves the prefix, and runs SCRIPT PREFIX ARGUMENT...:
# with_prefix.sh BUILD_FOLDER COMPONENT[,...] SCRIPT [ARGUMENT...]
set -euo pipefail
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
for component in ${2//,/ }; do
  cmake --install "$1" --component "$component" --prefix "$scratch/installed" >/dev/null
done
mv "$scratch/installed" "$scratch/moved"
"$3" "$scratch/moved" "${@:4}"
