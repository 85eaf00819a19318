#!/usr/bin/env bash
# Usage: fuzz.sh DURATION
#
# Runs every fuzz target of the module for DURATION, with one instrumented test
# binary per package. A failing input is written to the package's testdata/fuzz;
# once committed, it runs as a plain test in `make test`.
set -euo pipefail
cd "$(dirname "$0")/.."
time=$1

mapfile -t targets < <(find . \( -name node_modules -o -name .git -o -name .tools \) -prune -o -name '*_test.go' -print0 |
  xargs -0 -r grep -HoE '^func Fuzz[A-Za-z0-9_]*\(' | sed -E 's|^(.*)/[^/]+:func ([A-Za-z0-9_]+)\($|\1 \2|' | sort -u)
if [ ${#targets[@]} -eq 0 ]; then
  echo "fuzz: no targets"
  exit 0
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cache=$(go env GOCACHE)/fuzz/$(go list -m)
failed=0 last='' binary=''
for target in "${targets[@]}"; do
  dir=${target% *} name=${target#* }
  if [ "$dir" != "$last" ]; then
    binary=$work/$(echo "$dir" | tr '/.' '__')
    go test -c -fuzz=. -o "$binary" "$dir"
    last=$dir
  fi
  printf 'fuzz: %s %s %s: ' "$dir" "$name" "$time"
  if (cd "$dir" && "$binary" -test.run='^$' -test.fuzz="^$name\$" -test.fuzztime="$time" \
      -test.fuzzminimizetime=5s -test.fuzzcachedir="$cache/$dir" -test.timeout=0) >"$work/out" 2>&1; then
    grep -oE 'execs: [0-9]+' "$work/out" | tail -n 1 || echo ok
  elif grep -q 'context deadline exceeded' "$work/out" && ! grep -q 'Failing input' "$work/out"; then
    # The engine reports its own deadline as a failure when a worker is late.
    # Without a failing input, that is not a finding.
    echo "ok (worker late at the deadline)"
  else
    echo FAILED
    cat "$work/out"
    failed=1
  fi
done
exit $failed
