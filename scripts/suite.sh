#!/usr/bin/env bash
# Usage: suite.sh NAME           runs a suite, or one of its parts (parts.txt)
#        suite.sh -list [NAME]   prints what can be run in one go: all acceptance suites and
#                                parts, or those of NAME
#        suite.sh -show NAME     prints the Go packages and browser test files of a suite or part
#        suite.sh -commit [REV]  prints the one that CI runs for a commit, by this checkout's list
#
# Go tests join a suite through internal/lab/suite, browser tests through
# web/e2e/suites.mjs. The suites timing and soak need an idle machine and are
# not acceptance suites.
set -euo pipefail
cd "$(dirname "$0")/.."
go=${GO:-go}

sort_unique() { LC_ALL=C sort -u; }

# list_go_packages SUITE prints the packages whose tests mention the suite.
list_go_packages() {
  { grep -rliE --include='*_test.go' --exclude-dir={node_modules,testdata,.tools,.git} "\bsuite\.$1\b" . || true; } |
    xargs -r dirname | sort_unique
}

# list_units SUITE prints the Go packages and browser test files of a suite.
list_units() {
  if [ "$1" = race ]; then
    # archtest and compat examine names and formats, not concurrency.
    scripts/gotest.sh list | awk '$2 == "plain" && $1 !~ /\/tests\/(archtest|compat)$/ { print $1 }'
  else
    list_go_packages "$1"
  fi
  sed -n '/^export const suites/,/^}/p' web/e2e/suites.mjs | tr -d '\n' | { grep -oE "\b$1: \[[^]]*" || true; } | { grep -oE '[a-z0-9-]+\.test\.mjs' || true; }
}

# list_suites prints every suite. A declared Go suite is offered once a test belongs to it.
list_suites() {
  {
    sed -nE 's/^\s+\w+ +Name = "([a-z0-9]+)".*/\1/p' internal/lab/suite/suite.go | while read -r name; do
      [ -z "$(list_go_packages "$name")" ] || echo "$name"
    done
    sed -nE 's/^  ([a-z0-9]+): \[.*/\1/p' web/e2e/suites.mjs
    printf '%s\n' platforms race
  } | sort_unique | grep -vx gate
}

# list_parts NAME prints the parts that NAME stands for: a suite, a row of parts.txt or a shard.
list_parts() {
  list_suites | awk -v name="$1" '
    NR == FNR { if (/^[a-z]/) shards[$1] = $2; next }
    {
      whole = 1
      for (part in shards) {
        if (index(part, $1 "-") != 1) continue
        whole = 0
        for (i = 1; i <= shards[part]; i++) offer(part (shards[part] > 1 ? "-" i : ""))
      }
      if (whole) offer($1)
    }
    function offer(part) { if (name == "" ? part !~ /^(timing|soak)$/ : index(part "-", name "-") == 1) print part }
  ' scripts/parts.txt - | sort_unique | grep . || {
    echo "unknown suite \"$1\"; choose one of:" $(list_parts '') >&2
    return 2
  }
}

# select_part PART sets suite, packages, files and test_filter.
select_part() {
  local row=$1 shard=1 shards=1 units
  suite=${1%%-*}
  if [[ $1 =~ ^(.*)-([0-9]+)$ ]]; then
    row=${BASH_REMATCH[1]} shard=${BASH_REMATCH[2]}
    shards=$(awk -v row="$row" '$1 == row { print $2 }' scripts/parts.txt)
  fi
  units=$(list_units "$suite" | awk -v suite="$suite" -v row="$row" '
    NR == FNR { if (index($1, suite "-") == 1) { rows[++n] = $1; patterns[n] = $3 }; next }
    {
      for (i = 1; i <= n && $0 !~ patterns[i]; i++);
      if (n && i > n) { print "scripts/parts.txt: no part of " suite " matches " $0 > "/dev/stderr"; exit 1 }
      if (!n || rows[i] == row) print
    }' scripts/parts.txt -)
  take_shard() { awk -v shard="$shard" -v shards="$shards" '(NR - 1) % shards == shard - 1'; }
  mapfile -t packages < <(grep '^\./' <<<"$units")
  mapfile -t files < <(grep '\.mjs$' <<<"$units" | take_shard)
  test_filter=()
  if [ "$shards" -gt 1 ] && [ ${#packages[@]} -gt 0 ]; then
    test_filter=("-run=^($(find "${packages[@]}" -maxdepth 1 -name '*_test.go' -exec grep -hoP '^func \K(Test|Fuzz|Example)\w*' {} + |
      sort_unique | take_shard | paste -sd '|'))\$")
  fi
}

run_part() {
  local status=0 flags=(-p=2 -timeout=30m) wrapper=()
  [ "$1" != platforms ] || exec make --no-print-directory cross
  select_part "$1"
  if [ ${#packages[@]} -eq 0 ] && [ ${#files[@]} -eq 0 ]; then
    echo "suite.sh: $1 has no tests" >&2
    exit 1
  fi
  export SOTTO_SUITE=$suite
  [ "$suite" = soak ] || scripts/deps.sh "$suite"
  case $1 in
    race-binary* | race-browsers*)
      export SOTTO_BIN=$PWD/bin/sotto-race
      CGO_ENABLED=1 "$go" build -race -o "$SOTTO_BIN" ./cmd/sotto
      wrapper=(scripts/racecheck.sh)
      flags=(-p=1 -timeout=30m) # this binary is CPU-bound, so a second package would starve the first
      ;;
    race-*) flags+=(-race) ;;
    soak) exec "$go" test "-exec='$PWD/scripts/isolate/run.sh'" -vet=off -count=1 -p=1 -timeout=3h -v -run='^TestSoak' "${packages[@]}" ;;
    chaos) # CHAOS_TIME sets its length
      rm -rf bin/chaos && mkdir -p bin/chaos
      flags=(-timeout=24h -artifacts "-outputdir=$PWD/bin/chaos")
      trap 'find bin/chaos -name recovery.txt -exec cat {} +' EXIT
      ;;
    timing) flags=(-p=1 -timeout=30m) ;;
  esac
  [ ${#packages[@]} -eq 0 ] || "${wrapper[@]}" scripts/gotest.sh run -count=1 "${flags[@]}" "${test_filter[@]}" "${packages[@]}" || status=1
  [ ${#files[@]} -eq 0 ] || "${wrapper[@]}" node web/e2e/run.mjs "${files[@]}" || status=1
  exit $status
}

case ${1:-} in
  -list) list_parts "${2:-}" ;;
  -show)
    parts=$(list_parts "${2:-}")
    for part in $parts; do
      select_part "$part"
      echo "$part:" "${packages[@]}" "${files[@]}" "${test_filter[@]}"
    done
    ;;
  -commit)
    hash=$(git rev-parse --verify "${2:-HEAD}^{commit}")
    parts=($(list_parts ''))
    echo "${parts[16#${hash:0:8} % ${#parts[@]}]}"
    ;;
  '' | -*)
    echo "usage: $0 NAME | -list [NAME] | -show NAME | -commit [REV]" >&2
    exit 2
    ;;
  *)
    parts=$(list_parts "$1")
    [ "$parts" != "$1" ] || run_part "$1"
    status=0
    for part in $parts; do scripts/suite.sh "$part" || status=1; done
    exit $status
    ;;
esac
