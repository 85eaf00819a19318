package turntest

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/suite"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// An operator of coturn converts its configuration, and coturn's client relays through the kernel.
func TestRelayProgram(t *testing.T) {
	l, dir := newTopology(t), t.TempDir()
	l.program = lab.Program(t, "sotto-turn")
	file, data := filepath.Join(dir, "sotto.toml"), filepath.Join(dir, "data")
	coturn := "use-auth-secret\nstatic-auth-secret=" + Secret + "\nrealm=turn.example.org\nno-tls\nno-dtls\n"
	l.run(l.server, l.program, "config", "import", lab.WriteFile(t, "turnserver.conf", coturn), "-o", file)
	if out := l.run(l.server, l.program, "config", "check", file, "--data", data); strings.Contains(out, "warning") {
		t.Error(out)
	}

	l.wrapper = []string{"env", "SOTTO_TURN_ENGINE=tcx", "SOTTO_TURN_ALLOW_PEERS=" + peerIP + "/32"}
	l.startServer("serve", "--admin", "--config", file, "--data", data)
	l.expectOpenPorts("tcp 3478", "tcp 8444", "udp 3478")
	if out := l.log(); !strings.Contains(out, "Relay        turn:") || !strings.Contains(out, "Data         "+data) || strings.Contains(out, "need credentials") {
		t.Errorf("the first screen:\n%s", out)
	}
	lab.StartProcess(t, l.clients, exec.Command(suite.RequireTool(t, "turnutils_peer"), "-L", peerIP))
	must.WaitFor(t, "coturn's peer", func() bool { return strings.Contains(l.run(l.clients, "ss", "-Hlnu"), peerIP+":3480") })
	l.runCoturnClient(serverIP, "-e "+peerIP+" -n 100")
	for _, direction := range []string{"up", "down"} {
		if n := l.readMetric(`sotto_turn_kernel_packets_total{verdict="relayed-` + direction + `"}`); n < 100 {
			t.Errorf("the kernel has relayed %d of 200 packets %s", n, direction)
		}
	}

	var issued struct{ Username, Credential string }
	ctl := func(args ...string) string {
		return l.run(l.server, l.program, append([]string{"ctl", "--config", file, "--data", data}, args...)...)
	}
	must.Succeed(t, json.Unmarshal([]byte(ctl("--json", "turn", "credentials", "--user", "cy")), &issued))
	l.run(l.clients, "turnutils_uclient", "-u", issued.Username, "-w", issued.Credential, "-e", peerIP, "-c", "-n", "1", serverIP)
	c := l.dial("udp", server, "ann").Allocate(UDP)
	if out := ctl("turn", "list"); !strings.Contains(out, c.Relayed.String()) {
		t.Errorf("the allocation is not listed:\n%s", out)
	}
}
