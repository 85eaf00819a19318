#!/usr/bin/env bash
# Usage: unchanged.sh DIR COMMAND...
#
# Runs COMMAND and fails if it changed a file below DIR. It compares file
# contents before and after, so it works in a tree with uncommitted changes.
# The files that COMMAND wrote stay in place, ready to be committed.
set -euo pipefail
dir=$1
shift

state() {
  find "$dir" \( -name node_modules -o -name .git -o -name .tools -o -path ./bin \) -prune \
    -o -type f -print0 | LC_ALL=C sort -z | xargs -0 -r sha256sum
}

before=$(state)
"$@"
if ! difference=$(diff <(echo "$before") <(state)); then
  echo "\`$*\` changed these files; commit the new versions:" >&2
  echo "$difference" | awk '/^[<>]/ {print "  " $3}' | sort -u >&2
  exit 1
fi
