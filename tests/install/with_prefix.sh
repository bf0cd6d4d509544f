#!/usr/bin/env bash
# Installs a component into a scratch prefix, moves the prefix, and runs SCRIPT PREFIX ARGUMENT...:
# with_prefix.sh BUILD_FOLDER COMPONENT SCRIPT [ARGUMENT...]
set -euo pipefail
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cmake --install "$1" --component "$2" --prefix "$scratch/installed" >/dev/null
mv "$scratch/installed" "$scratch/moved"
"$3" "$scratch/moved" "${@:4}"
