#!/usr/bin/env bash
# exports.sh LIBRARY FOLDER: the library exports the functions of the folder's headers, versioned, and
# nothing else.
set -euo pipefail
declared=$(grep -ohE '\boncelog_[a-z_]+\(' "$2"/*.h | tr -d '(' | sed 's/$/@@ONCELOG_1/' | sort)
exported=$(nm --dynamic --defined-only "$1" | awk '$2 != "A" { print $3 }' | cut -d . -f 1 | sort)
diff <(echo "$declared") <(echo "$exported")
readelf --dynamic "$1" | grep 'SONAME.*\[liboncelog_c\.so\.1\]'
