#!/usr/bin/env bash
# Usage: gotest.sh gate [PACKAGE...]     tests each package once, in its lane
#        gotest.sh compile [PACKAGE...]  compiles the tests of the race lane
#        gotest.sh list [PACKAGE...]     prints each package, its lane, and whether it may be cached
#        gotest.sh run ARGUMENT...       runs `go test` with the same report
#
# The default is every package. The lane `race` tests packages with concurrency
# under the race detector; the lane `plain` tests the others without it.
set -euo pipefail
cd "$(dirname "$0")/.."
export GO=${GO:-go}

# A package has concurrency if its code starts a goroutine or imports sync.
concurrency='^\s*go [a-zA-Z_]|\.Go\(|"sync(/atomic)?"'

# Packages with concurrency that are too slow under the race detector for the
# gate: their tests spend their time in SQLite, in other processes or in
# single-threaded simulations. The suite `race` covers them.
slow='bench/.*|cmd/.*|control/(activity|backup.*|identity)|kms/(audit|keyring|seal)|sfu/forward'
slow+='|internal/(lab.*|tests/.*|store|certfile|datadir|httpserver|control/(autocert|outbox))'
slow+='|internal/feature/(cluster/(cascade|member)|operations.*|recording.*|turnserver)'
slow+='|internal/feature/identity(/(account|bots|core|devices|factors|grants|providers|provisioning|signin))?'
slow+='|internal/feature/messaging(/(admin|compliance|contacts|content.*|files|push|retention|terms))?'
slow+='|internal/feature/sip/(admin|dialin|dialplan|fraud|prompt|store)'

# The packages that take longest start first.
longest='^[.]/(internal/tests/.*|cmd/sotto|client|signaling|control/identity)$'

# Go's test cache does not see what a child process reads, such as the sotto
# binary. It is therefore not used for tests that start programs, themselves or
# through a package of the lab that starts the binary.
starts_binary='suite\.Build\b|SOTTO_BIN|/internal/lab"'
launchers=$(grep -rlE --include='*.go' --exclude='*_test.go' --exclude-dir=suite "$starts_binary" internal/lab | xargs -r dirname | sort -u || true)
starts_programs=$(printf '%s\n' '"os/exec"' "$starts_binary"; for dir in $launchers; do echo "/$dir\""; done)

list_packages() {
  "$GO" list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.Dir}}{{end}}' "${@:-./...}" | while read -r directory; do
    package=.${directory#"$PWD"} lane=plain cache=cached
    if [[ ! $package =~ ^\./($slow)$ ]] && grep -qE --exclude='*_test.go' "$concurrency" "$package"/*.go; then
      lane=race
    fi
    if [[ $package == ./internal/tests/* ]] || grep -qE "$starts_programs" "$package"/*_test.go; then
      cache=uncached
    fi
    echo "$package $lane $cache"
  done
}

# The test cache does not see the machine either: discard it when that changes.
expire_test_cache() {
  local stamp machine
  stamp=$("$GO" env GOCACHE)/sotto-machine
  machine=$({ uname -a; id -u; dpkg-query -W; cd ../shared && find vectors -type f | sort | xargs -r cksum; } 2>/dev/null | cksum || true)
  if [ "$machine" != "$(cat "$stamp" 2>/dev/null)" ]; then
    "$GO" clean -testcache
    echo "$machine" >"$stamp"
  fi
}

# list_jobs prints the arguments of one `go test` on each line: a long or
# uncached package alone, and then the others in batches.
list_jobs() {
  list_packages "$@" | awk -v longest="$longest" '
    { flags = ($2 == "race" ? "-race " : "") ($3 == "uncached" ? "-count=1 " : "") }
    $1 ~ "^[.]/internal/tests/" { flags = flags "-parallel=4 " } # they mostly wait for other processes
    $1 ~ longest { print 1, flags $1; next }
    $3 == "uncached" { print 2, flags $1; next }
    { key = $2 int(count[$2] / 8); count[$2]++; prefix = key in batches ? batches[key] " " : flags; batches[key] = prefix $1 }
    END { for (key in batches) print (key ~ /^race/ ? 3 : 4), batches[key] }' | sort -s -k1,1n | cut -d ' ' -f 2-
}

# `make lint` runs vet.
run_tests() (
  set -o pipefail
  [[ " $* " != *" -race "* ]] || export CGO_ENABLED=1 GORACE=atexit_sleep_ms=0
  command=("$(command -v "$GO")" test)
  # A user who cannot create a namespace cannot load eBPF programs either. -exec turns the test
  # cache off, so tests that may be cached share the namespace of the go command.
  if unshare --net ip link >/dev/null 2>&1; then
    case " $* " in
      *" -count=1 "*) command+=("-exec='$PWD/scripts/isolate/run.sh'") ;;
      *) command=(scripts/isolate/run.sh "${command[@]}") ;;
    esac
  fi
  "${command[@]}" -json -vet=off "$@" | bin/testreport
)
export -f run_tests

prepare_tests() {
  "$GO" list -e -test -deps ./... >/dev/null # downloads the modules while the network is reachable
  "$GO" build -o bin/testreport ./internal/lab/testreport
}

mode=${1:-}
shift || true
case $mode in
  gate)
    prepare_tests
    expire_test_cache
    jobs=$(list_jobs "$@")
    # The timeout only ends a test that hangs.
    xargs -r -P 4 -L 1 bash -c 'run_tests -p=1 -timeout=15m "$@" || exit 1' - <<<"$jobs"
    ;;
  compile) list_packages "$@" | awk '$2 == "race" { print $1 }' | CGO_ENABLED=1 xargs -r "$GO" list -race -test -export >/dev/null ;;
  list) list_packages "$@" ;;
  run)
    prepare_tests
    run_tests "$@"
    ;;
  *)
    echo "usage: $0 gate | compile | list [PACKAGE...], or $0 run ARGUMENT..." >&2
    exit 2
    ;;
esac
