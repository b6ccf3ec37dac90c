#!/bin/sh
# One follower cannot hear the leader, which still hears it. The links of the other follower are unreliable.
# src/dev/stories/one-way.sh [--data DIR | --compose]: needs a running cluster of three replicas
set -eu
# "synod learn" names the built program.
fault() { if test -n "${FAULT_PROGRAM-}"; then "$FAULT_NODE" "$FAULT_PROGRAM" "$@"; else "$(dirname "$0")/../../../scripts/fault" "$@"; fi; }
trap 'if test $? = 0; then echo PASSED; else fault heal "$@"; echo FAILED; fi' EXIT

# The first fault puts the links in place, which may change the leader. So it comes before the question who leads.
fault duplicate 20 "$@"
leader=$(fault leader "$@")
deaf=$((leader % 3 + 1))
bad=$((deaf % 3 + 1))
fault cut "$leader" "$deaf" "$@"
fault drop 5 "$bad" "$@"
write() { curl -sS -o /dev/null --fail --retry 9 --retry-all-errors -X PUT -d "$1" "$2/v1/kv/story/$1"; }
for n in "$leader" "$bad"; do
  url=$(fault url "$n" "$@")
  write "$n" "$url"
done
fault status "$@"
fault heal "$@"
url=$(fault url "$deaf" "$@")
for n in "$leader" "$bad"; do test "$(curl -sS --fail "$url/v1/kv/story/$n")" = "$n"; done
echo "Replicas $leader and $bad accepted writes, and replica $deaf has them, too."
