#!/bin/sh
# Cuts off the leader. The others elect a new one, which accepts writes, while the old one refuses them.
# src/dev/stories/old-leader.sh [--data DIR | --compose]: needs a running cluster of three or more replicas
set -eu
# "synod learn" names the built program.
fault() { if test -n "${FAULT_PROGRAM-}"; then "$FAULT_NODE" "$FAULT_PROGRAM" "$@"; else "$(dirname "$0")/../../../scripts/fault" "$@"; fi; }
trap 'if test $? = 0; then echo PASSED; else fault heal "$@"; echo FAILED; fi' EXIT

before=$(fault url leader "$@")
curl -sS -o /dev/null --fail -X PUT -d 'before' "$before/v1/kv/story/leader"
# The leader may change when the links are put in place, so this reads who it was from the output.
output=$(fault partition leader "$@")
echo "$output"
old=$(fault url "$(echo "$output" | sed -n 's/.*; replica \([0-9]\) led.*/\1/p')" "$@")
new=$(fault url leader "$@")
curl -sS -o /dev/null --fail -X PUT -d 'meanwhile' "$new/v1/kv/story/leader"
refused=$(curl -sS -o /dev/null -w '%{http_code}' -X PUT -d 'nowhere' "$old/v1/kv/story/leader")
fault heal "$@"
now=$(curl -sS --fail "$old/v1/kv/story/leader")
echo "The new leader at $new accepted a write. The old one at $old refused one ($refused), and now has: $now"
test "$new" != "$old" && test "$refused" = 503 && test "$now" = 'meanwhile'
