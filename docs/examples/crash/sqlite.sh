#!/bin/sh
# A workload and a check for `oncelog torture run`: sqlite.sh write OFF|FULL, and sqlite.sh check.
set -eu
table='CREATE TABLE IF NOT EXISTS t (n INTEGER PRIMARY KEY);'

if [ "$1" = write ]; then
  {
    echo "$table"
    seq 200 | sed 's/.*/INSERT INTO t VALUES (&); SELECT &;/'
  } | stdbuf -oL sqlite3 -bail -cmd "PRAGMA synchronous = $2" \
    -cmd '.once /dev/null' -cmd 'PRAGMA journal_mode = WAL' test.db
else
  acknowledged=$(wc -l)
  found=$(sqlite3 test.db "$table SELECT count(*) FROM t WHERE n <= $acknowledged")
  echo "$found of $acknowledged acknowledged rows exist"
  [ "$found" -eq "$acknowledged" ] && [ "$(sqlite3 test.db 'PRAGMA integrity_check')" = ok ]
fi
