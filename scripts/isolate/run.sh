#!/usr/bin/env bash
# Usage: run.sh COMMAND...
#
# Runs a test in a network namespace of its own, so that neither its traffic nor
# the eBPF programs of its appliances reach the machine's network. The namespace
# has a non-loopback address, which Firefox needs. Needs root.
set -euo pipefail

# For the script `go` in this directory.
export SOTTO_OUTER_NETNS=/proc/$PPID/ns/net SOTTO_OUTER_PATH=$PATH
PATH=$(cd "$(dirname "$0")" && pwd):$PATH

# Without "addrgenmode none", a link-local address appears seconds later, and
# Chromium aborts its requests on that network change.
exec unshare --net sh -ec '
ip -batch - <<END
link set lo up
link add sotto0 type veth peer name sotto1
link set sotto0 addrgenmode none
link set sotto1 addrgenmode none
addr add 198.18.0.1/24 dev sotto0
link set sotto0 up
link set sotto1 up
route add default dev sotto0
END
exec "$@"' - "$@"
