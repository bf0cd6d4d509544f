#!/bin/sh
# The check of c/outbox.c for `oncelog torture run`: check_outbox.sh PROGRAM
set -eu
acknowledged=$(wc -l)

# Recovers and delivers the remaining events. It places order 1 only if there is no order.
placed_again=$("$1" run 1)
[ -z "$placed_again" ] || [ "$acknowledged" -eq 0 ]

"$1" list data >orders
count=$(wc -l <orders)
echo "$count orders exist, and $acknowledged were acknowledged"
[ "$count" -ge "$acknowledged" ]
seq -f 'order %.0f' "$count" | diff - orders
awk '{ print "order", $3 }' delivered | diff - orders
