#!/usr/bin/env bash
# Usage: racecheck.sh COMMAND...
#
# Runs COMMAND, and fails if any process that it starts reports a data race,
# even one whose output and exit status no test looks at.
set -euo pipefail

reports=$(mktemp -d)
trap 'rm -rf "$reports"' EXIT
chmod 1777 "$reports" # the services run as other users

status=0
GORACE="log_path=$reports/process atexit_sleep_ms=0" "$@" || status=$?
for report in "$reports"/*; do
  [ -e "$report" ] || continue
  echo "--- FAIL: data race in ${report##*/}"
  cat "$report"
  status=1
done
exit $status
