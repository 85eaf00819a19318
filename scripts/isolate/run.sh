#!/usr/bin/env bash
# Usage: run.sh COMMAND...
#
# Runs a test in a network namespace of its own (test/lab/isolate), so that
# neither its traffic nor the eBPF programs of its appliances reach the
# machine's network. Needs root.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)

if [ ! "$root/bin/isolate" -nt "$root/test/lab/isolate/main_linux.go" ]; then
  "${GO:-go}" build -C "$root" -buildvcs=false -o "bin/isolate.$$" ./test/lab/isolate
  mv "$root/bin/isolate.$$" "$root/bin/isolate"
fi

# A command named go must be the real one: the script `go` in this directory leaves the namespace.
program=$(type -P "$1")
shift

# For that script.
export SOTTO_OUTER_NETNS=/proc/$PPID/ns/net SOTTO_OUTER_PATH=$PATH
PATH=$root/scripts/isolate:$PATH
exec "$root/bin/isolate" "$program" "$@"
