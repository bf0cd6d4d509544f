#!/usr/bin/env bash
# interface.sh ONCELOG PARTITION: lists every flag, and the JSON keys of the read-only commands.
set -euo pipefail
oncelog=$1

list_flags() {
  local help command
  help=$("$oncelog" "$@" --help)
  grep -oE '^  -[^ ]+' <<<"$help" | grep -oE -- '-[a-z0-9-]+' | sed "s/^/oncelog${*:+ $*} /"
  sed -nE '/^Subcommands:/,/^$/s/^  ([a-z-]+) .*/\1/p' <<<"$help" | while read -r command; do
    list_flags "$@" "$command"
  done
}

{
  list_flags
  for command in verify dump state explain-lso consume; do
    # explain-lso exits with 1 for an old open transaction.
    { "$oncelog" "$command" "$2" --json || [[ $? -eq 1 ]]; } |
      grep -oE '"[A-Za-z_]+":' | sed "s/^/oncelog $command /"
  done
} | LC_ALL=C sort -u
