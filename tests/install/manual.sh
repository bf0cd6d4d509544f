#!/usr/bin/env bash
# The installed man pages and bash completion agree with --help: manual.sh PREFIX
set -euo pipefail
prefix=$1
# shellcheck source=/dev/null
source "$prefix/share/bash-completion/completions/oncelog"

# completions WORD...: those of the last word.
completions() {
  COMP_WORDS=(oncelog "$@")
  COMP_CWORD=$#
  _oncelog
  printf '%s\n' "${COMPREPLY[@]}"
}

check_command() {
  local name="oncelog${*:+ $*}" help page options commands word
  help=$("$prefix/bin/oncelog" "$@" --help)
  page=$(zcat --force "$prefix/share/man/man1/${name// /-}".1*)
  options=$(grep -oE '^  -[^ ]+' <<<"$help" | tr -d ' ' | tr , '\n')
  commands=$(sed -nE '/^Subcommands:/,/^$/s/^  ([a-z0-9-]+) .*/\1/p' <<<"$help")
  completions "$@" - | diff - <(echo "$options")
  completions "$@" '' | diff - <(echo "$commands")
  for word in $options; do
    [[ $page == *"\\fB${word//-/\\-}\\fR"* ]] || { echo "the page of $name lacks $word"; exit 1; }
  done
  for word in $commands; do check_command "$@" "$word"; done
}

check_command
# The commands are in groups, and no empty line ends the list before the last group.
"$prefix/bin/oncelog" --help | sed -n '/^Subcommands:/,/^$/p' | grep -x 'Test and measure:' >/dev/null
completions serve --durability w | diff - <(echo written)
completions serve --durability = w | diff - <(echo written)
completions serve --durability = | diff - <(printf 'durable\nwritten\n')
completions serve --port 1 --no-auto-create --dur | diff - <(echo --durability)
completions serve --config '' | diff - <(echo)
completions verify 'a b]' serve --dee | diff - <(echo --deep)
echo "ok  man pages and completion"
