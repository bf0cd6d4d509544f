#!/bin/sh
# Makes every symbol of an object file local, except the C API:
# hide_symbols.sh NM OBJCOPY INPUT OUTPUT
set -eu
nm=$1 objcopy=$2 input=$3 output=$4
# objcopy leaves GCC's "unique" symbols global unless they are first made weak.
"$nm" --defined-only "$input" >"$output.symbols"
{
  echo '# objcopy rejects an empty list'
  sed -n 's/^[0-9a-f]* u //p' "$output.symbols"
} >"$output.unique"
"$objcopy" --weaken-symbols="$output.unique" "$input"
"$objcopy" --wildcard --keep-global-symbol='oncelog_*' "$input" "$output"
rm "$input" "$output.symbols" "$output.unique"
