#!/usr/bin/env bash
# Usage: gotest.sh gate | race | list
#
#   gate  tests every package once, in two parallel lanes: packages with
#         concurrency under the race detector, the others without it
#   race  tests under the race detector the packages that the gate tests without
#   list  prints each package and its lane
set -euo pipefail
cd "$(dirname "$0")/.."
go=${GO:-go}

# A package has concurrency if its code starts a goroutine or imports sync.
concurrency='^\s*go [a-zA-Z_]|\.Go\(|"sync(/atomic)?"'

# Packages with concurrency that are too slow under the race detector for the
# gate: their tests spend their time in SQLite, in other processes or in
# single-threaded simulations. `make acceptance SUITE=race` covers them.
slow='^\./(bench/.*|cmd/.*|control/(activity|backup.*|identity)|internal/store|kms/(audit|keyring|seal)|sfu/forward)$'
slow+='|^\./internal/(control/outbox|messaging/(compliance|contacts|files|push|retention|terms)|sip/(dialplan|fraud|prompt|store))$'

directories=$("$go" list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.Dir}}{{end}}' ./...)
race=() plain=()
while read -r directory; do
  package=.${directory#"$PWD"}
  if [[ ! $package =~ $slow ]] && grep -qE --exclude='*_test.go' "$concurrency" "$package"/*.go; then
    race+=("$package")
  else
    plain+=("$package")
  fi
done <<<"$directories"

# `make vet` runs vet. The timeout only ends a package that hangs.
run() { "$go" test -vet=off -count=1 -p=2 -timeout=15m "$@"; }
run_race() { CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 run -race "$@"; }

case ${1:-} in
  gate)
    log=$(mktemp)
    trap 'rm -f "$log"' EXIT
    status=0
    run_race "${race[@]}" >"$log" 2>&1 &
    echo "-- ${#plain[@]} packages without the race detector"
    run "${plain[@]}" || status=1
    wait $! || status=1
    echo "-- ${#race[@]} packages with the race detector"
    cat "$log"
    exit $status
    ;;
  race) run_race "${plain[@]}" ;;
  list)
    printf '%s race\n' "${race[@]}"
    printf '%s plain\n' "${plain[@]}"
    ;;
  *)
    echo "usage: $0 gate | race | list" >&2
    exit 2
    ;;
esac
