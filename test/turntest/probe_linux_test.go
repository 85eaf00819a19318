package turntest

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
)

// expectProbe runs `sotto-turn test` on the clients' host.
func (l *topology) expectProbe(wantCode int, pattern, args string) {
	l.t.Helper()
	code, stdout, stderr := lab.RunCommand(l.t, l.clients, exec.Command(lab.Program(l.t, "sotto-turn"), strings.Fields("test "+args)...))
	if code != wantCode || !regexp.MustCompile(pattern).MatchString(stdout+stderr) {
		l.t.Errorf("test %s: exit code %d, want %d and %q:\n%s%s", args, code, wantCode, pattern, stdout, stderr)
	}
}

func TestProbeNamesCauses(t *testing.T) {
	l, dir := newTopology(t), t.TempDir()
	l.addNAT()
	l.run(l.server, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=relay",
		"-addext", "subjectAltName=IP:"+publicIP, "-out", dir+"/cert", "-keyout", dir+"/key")
	document := relayConfig + fmt.Sprintf("users = ['bob:another']\nuser_allocations = 2\nallow_peers = ['198.18.1.0/24', 'self:10000']\n"+
		"[media]\npublic_addresses = [%q]\n[tls]\ncert_file = %q\nkey_file = %q\n", publicIP, dir+"/cert", dir+"/key")
	l.startRelay(document)
	secret, password := " --secret-file "+lab.WriteFile(t, "secret", Secret+"\r\n"), lab.WriteFile(t, "password", "another")
	const udp = "turn:" + publicIP

	l.expectProbe(0, `^(ok .* both ways .*\n){4}$`, publicIP+" --ca "+dir+"/cert --peer "+publicIP+":10000 --config "+lab.WriteFile(t, "relay.toml", document))
	l.expectProbe(0, `^ok +UDP`, udp+" --user bob --password-file "+password)
	l.expectProbe(1, `needs credentials`, udp)
	l.expectProbe(1, `FAILED +TLS .*self-signed.*\nwarning +DTLS .*self-signed`, publicIP+secret)
	l.waitForLog(`reason="handshake failed".*over=tls`)
	l.expectProbe(1, `secret or the password is wrong`, udp+" --secret-file "+password)
	l.expectProbe(1, `add "198.19.0.9:10001" to turn.allow_peers`, udp+secret+" --peer "+publicIP+":10001")
	l.expectProbe(1, `nothing listens on UDP port 3000.*\n.*nothing listens on TCP port 3000`, publicIP+":3000"+secret)
	l.expectProbe(1, `another protocol|expects TLS`, udp+":5349?transport=tcp"+secret)
	l.expectProbe(1, `another protocol|TLS handshake`, "turns:"+publicIP+":3478"+secret)
	inside := exec.Command(l.program, strings.Fields("test turn:"+serverIP+" turns:"+serverIP+"?transport=udp --ca "+dir+"/cert"+secret)...)
	if _, out, _ := lab.RunCommand(t, l.server, inside); !regexp.MustCompile(`^warning .*may not hairpin.*\nFAILED +DTLS .*not for ` + serverIP).MatchString(out) {
		t.Errorf("on the relay's machine:\n%s", out)
	}
	for _, step := range [][2]string{
		{"--dport 49152:65535 -m length --length 1000:65535", "the path's MTU"},
		{"--sport 49152:65535", "outbound firewall"},
		{"--dport 49152:65535", "open the relay's UDP port range"},
		{"--dport 49152:65535 -m u32 --u32 20&7=1:7", "open the relay's UDP port range"},
		{"--dport 3478", "a firewall drops UDP port 3478"},
	} {
		device := map[string]string{"--sport": " -i inside", "--dport": " -i outside"}[step[0][:7]]
		l.run(l.router, "iptables", strings.Fields("-w -A FORWARD -j DROP -p udp "+step[0]+device)...)
		l.expectProbe(1, step[1], udp+secret)
		l.run(l.router, "iptables", strings.Fields("-w -D FORWARD -j DROP -p udp "+step[0]+device)...)
	}
}

func TestProbeWithoutPublicAddress(t *testing.T) {
	l := newTopology(t)
	l.addNAT()
	l.startRelay(relayConfig + "allow_peers = ['198.18.1.0/24']\n")
	l.expectProbe(1, `set media.public_addresses`, "turn:"+publicIP+" --secret-file "+lab.WriteFile(t, "secret", Secret))
}

func TestProbeFromPrivateNetwork(t *testing.T) {
	l := newTopology(t)
	const document = relayConfig + "listen = ':3000'\ntls_listen = ''\n"
	l.startRelay(document)
	l.expectProbe(0, `^(warning .*:3000 +relayed data between two allocations.*\n){2}$`, serverIP+" --config "+lab.WriteFile(t, "relay.toml", document))
}
