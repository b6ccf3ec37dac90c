#!/bin/sh
# A clock is wrong, a disk is full, and then all replicas lose power. Every acknowledged write survives.
# src/dev/stories/clock-disk-power.sh [--data DIR]: needs a running cluster of three replicas (npm run cluster)
set -eu
# "synod learn" names the built program.
fault() { if test -n "${FAULT_PROGRAM-}"; then "$FAULT_NODE" "$FAULT_PROGRAM" "$@"; else "$(dirname "$0")/../../../scripts/fault" "$@"; fi; }
trap 'if test $? = 0; then echo PASSED; else fault heal "$@"; echo FAILED; fi' EXIT

leader=$(fault leader "$@")
full=$((leader % 3 + 1))
url=$(fault url "$leader" "$@")/v1/kv/story/power
fault skew "$leader" 60000 "$@"
fault fill-disk "$full" "$@"
curl -sS -o /dev/null --fail --retry 9 --retry-all-errors -X PUT -d 'acknowledged' "$url"
for n in 1 2 3; do fault kill "$n" "$@"; done
fault heal "$@"
now=$(curl -sS --fail --retry 9 --retry-all-errors "$url")
echo "After a wrong clock, a full disk and a power failure, the value is still there: $now"
test "$now" = 'acknowledged'
