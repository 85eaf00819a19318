package editiontest

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Advice to run sotto would make it take the cluster's database over.
func TestEdgeAdvisesItsOwnCommands(t *testing.T) {
	t.Parallel()
	n := lab.Start(t, lab.Config{Cluster: true, Manual: true, Binary: lab.Program(t, "sotto-edge")}).Nodes[0]
	out := must.Get(n.Ctl(must.Context(t), "cluster", "init"))(t)
	_, refusal, _ := n.Exec(must.Context(t), "ctl", "--config", n.ConfigFile, "cluster", "init")
	if out += refusal; !strings.Contains(out, "`sotto-edge serve`") || !strings.Contains(out, "`sotto-edge ctl cluster leave`") || strings.Contains(out, "`sotto ") {
		t.Error(out)
	}
}

func TestRelayExplainsWhyItSkipsACME(t *testing.T) {
	t.Parallel()
	program, data := lab.Program(t, "sotto-turn"), t.TempDir()
	file := lab.WriteFile(t, "sotto.toml", `
server.url = "https://turn.example.org"
turn = {listen = "127.0.0.1:0", tls_listen = "127.0.0.1:0", engine = "batch"}
`)
	if code, _, warnings := lab.RunCommand(t, nil, exec.Command(program, "config", "check", file, "--data", data)); code != 0 || !strings.Contains(warnings, `acme.mode = "on"`) {
		t.Errorf("config check: exit code %d: %s", code, warnings)
	}
	relay := lab.StartProcess(t, nil, exec.Command(program, "serve", "--config", file, "--data", data))
	relay.AwaitOutput(t, "ACME is off")
	expectRefusal(t, "sotto-turn", []string{"ctl", "--config", file, "--data", data, "turn", "list"}, "`sotto-turn serve --admin`")
}

func TestEdgeGroupsItsCommands(t *testing.T) {
	t.Parallel()
	for args, first := range map[string]string{"--help": "Get started:\n  serve", "ctl --help": "Meetings:\n  ctl conferences"} {
		code, out, _ := lab.RunCommand(t, nil, exec.Command(lab.Program(t, "sotto-edge"), strings.Fields(args)...))
		if code != 0 || !strings.Contains(out, first) || strings.Contains(out, "Commands:") {
			t.Errorf("%s: exit code %d:\n%s", args, code, out)
		}
	}
}
