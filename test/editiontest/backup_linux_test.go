package editiontest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestBackupsOpenOnlyInTheSameOrALargerProgram(t *testing.T) {
	t.Parallel()
	key := "--key-file=" + lab.WriteFile(t, "key", must.Get(age.GenerateX25519Identity())(t).String())
	edge, full := lab.Program(t, "sotto-edge"), lab.Binary(t)
	succeed := func(program string, args ...string) {
		t.Helper()
		if code, _, stderr := lab.RunCommand(t, nil, exec.Command(program, args...)); code != 0 {
			t.Fatalf("%s %q: %s", program, args, stderr)
		}
	}
	a, file := startEdge(t, lab.Config{}), filepath.Join(t.TempDir(), "edge.age")
	a.ExpectCtl(t, 0, "", "admin-tokens", "create", "nightly", "--role", "viewer")
	succeed(edge, "backup", "--config", a.ConfigFile, "--output", file, key)
	expectRefusal(t, "sotto-edge", []string{"restore", "--config", a.ConfigFile, "--from", file, key, "--force"}, "already serves")
	for _, program := range []string{edge, full} {
		n := lab.Start(t, lab.Config{Manual: true, Binary: program, TOML: withoutEBPF}).Nodes[0]
		succeed(program, "restore", "--config", n.ConfigFile, "--from", file, key)
		must.Succeed(t, n.Start(must.Context(t)))
		if tokens := must.Get(n.Ctl(must.Context(t), "admin-tokens", "list"))(t); !strings.Contains(tokens, "nightly") {
			t.Errorf("%s has restored these tokens:\n%s", program, tokens)
		}
	}

	a, file = appliancelab.Start(t, lab.Config{TOML: withoutEBPF}), filepath.Join(t.TempDir(), "core.age")
	succeed(full, "backup", "--config", a.ConfigFile, "--output", file, key)
	must.Succeed(t, a.Stop())
	for _, args := range [][]string{
		{"backup", "--data", a.DataDir, "--output", file + "2"},
		{"restore", "--data", a.DataDir, "--from", file, "--force"},
		{"restore", "--data", t.TempDir(), "--from", file},
	} {
		expectRefusal(t, "sotto-edge", append(args, key), "use the program sotto,")
	}
}

func TestEdgeRestoresItsScheduledBackup(t *testing.T) {
	t.Parallel()
	key, keyFile := appliancelab.NewBackupKey(t)
	to, ctx := t.TempDir(), must.Context(t)
	a := startEdge(t, lab.Config{TOML: fmt.Sprintf("[backup]\nkeys = [%q]\nto = [%q]\nrecordings = true\n", key.Recipient(), to)})
	runEdge := func(args ...string) string {
		t.Helper()
		code, stdout, stderr := lab.RunCommand(t, nil, exec.Command(lab.Program(t, "sotto-edge"), append(args, "--config", a.ConfigFile)...))
		if code != 0 {
			t.Fatalf("%q: %s%s", args, stdout, stderr)
		}
		return stdout
	}
	a.ExpectCtl(t, 0, "", "admin-tokens", "create", "nightly", "--role", "viewer")
	if out := runEdge("backup"); !strings.Contains(out, "is complete") || strings.Contains(out, "recordings") {
		t.Errorf("backup:\n%s", out)
	}
	a.ExpectCtl(t, 0, to, "backups")
	report, _, _ := a.Exec(ctx, "doctor", "--config", a.ConfigFile) // the machine may have faults
	if !regexp.MustCompile(`warn +backup disk .* is on the disk of the data`).MatchString(report) {
		t.Errorf("doctor:\n%s", report)
	}

	must.Succeed(t, a.Stop(), os.RemoveAll(a.DataDir))
	runEdge("restore", "--from", to, "--key-file", keyFile)
	must.Succeed(t, a.Start(ctx))
	a.ExpectCtl(t, 0, "nightly", "admin-tokens", "list")
	runEdge("backup")
}
