package lab

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// recorder notes errors instead of failing the test, and runs the cleanup functions on request.
type recorder struct {
	*testing.T
	errors   string
	cleanups []func()
}

func (r *recorder) Error(args ...any) { r.errors += fmt.Sprint(args...) }
func (r *recorder) Cleanup(f func())  { r.cleanups = append(r.cleanups, f) }

func (r *recorder) finish() {
	for i := len(r.cleanups) - 1; i >= 0; i-- {
		r.cleanups[i]()
	}
}

// fakeBinary prints $REPORT. As `serve --config FILE`, it then announces itself and waits. It does
// not exec, during which its environment is unreadable and the lab would take it for gone.
const fakeBinary = `#!/bin/sh
printf '%s\n' "$REPORT" >&2
[ "$1" = serve ] || exit 0
mkdir "${3%.toml}" && echo "{\"pid\": $$}" >"${3%.toml}/node.json" && { sleep 600 & wait; }
`

func TestCrashReportsFailTheTest(t *testing.T) {
	binary := WriteFile(t, "sotto", fakeBinary)
	must.Succeed(t, os.Chmod(binary, 0o755))
	command := func(env []string) *exec.Cmd {
		cmd := exec.Command(binary, "version")
		cmd.Env = env
		return cmd
	}
	for name, run := range map[string]func(t T, env []string){
		"node": func(t T, env []string) { Start(t, Config{Binary: binary, Env: env}) },
		"command of a node": func(t T, env []string) {
			l := Start(t, Config{Binary: binary, Manual: true, Env: env})
			must.Get(l.Nodes[0].Ctl(t.Context(), "status"))(t)
		},
		"command": func(t T, env []string) { RunCommand(t, nil, command(env)) },
		"process": func(t T, env []string) { must.Succeed(t, StartProcess(t, nil, command(env)).AwaitExit(t)) },
	} {
		for report, fails := range map[string]bool{
			"==================\nWARNING: DATA RACE":                              true,
			"panic: runtime error: index out of range":                            true,
			`level=INFO msg="no panic: all is well" err="fatal error: of a peer"`: false,
		} {
			r := &recorder{T: t}
			run(r, []string{"REPORT=" + report})
			if r.finish(); (r.errors != "") != fails || fails && !strings.Contains(r.errors, "crash or a data race") {
				t.Errorf("%s that prints %q: got the errors %q", name, report, r.errors)
			}
		}
	}
}

func TestFindCrashInLogRecords(t *testing.T) {
	for _, record := range []string{
		`level=ERROR msg="unstructured child output" process=kms line="WARNING: DATA RACE"`,
		`level=ERROR msg="unstructured child output" process=kms line="panic: nil map"`,
		`{"level":"ERROR","msg":"unstructured child output","line":"fatal error: concurrent map writes"}`,
		`level=WARN msg="http: panic serving 127.0.0.1:4000: nil map"`,
	} {
		if findCrash("n1", "level=INFO msg=serving\n"+record) == nil {
			t.Errorf("no crash found in %s", record)
		}
	}
}
