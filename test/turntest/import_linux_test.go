package turntest

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// importFile returns the converted file and the report.
func (l *topology) importFile(text string, flags ...string) (document, report string) {
	l.t.Helper()
	args := append([]string{"config", "import", lab.WriteFile(l.t, "turnserver.conf", text)}, flags...)
	code, document, report := lab.RunCommand(l.t, l.server, exec.Command(lab.Program(l.t, "sotto-turn"), args...))
	if code != 0 {
		l.t.Fatal(report)
	}
	return document, report
}

func TestImportRelaysFromEachListeningAddress(t *testing.T) {
	l := newTopology(t)
	l.server.IP("address add 198.19.0.2/24 dev eth0")
	document, _ := l.importFile(string(must.Get(os.ReadFile("../../turn/coturn/testdata/two-listening-addresses.conf"))(t)) + "static-auth-secret=" + Secret)
	l.operate("sotto-turn serve", document)
	if c := l.dial("udp", server, "ann").Allocate(UDP); c.Relayed.Addr().String() != serverIP {
		t.Errorf("a client of %s is relayed from %s", serverIP, c.Relayed)
	}
}

func TestImportAnswersClassicSTUNWhereCoturnDid(t *testing.T) {
	for option, isAnswered := range map[string]bool{"": true, "no-stun-backward-compatibility": false} {
		t.Run(fmt.Sprint(isAnswered), func(t *testing.T) {
			l := newTopology(t)
			document, _ := l.importFile("static-auth-secret="+Secret+"\n"+option, "--coturn-version", "4.6.1")
			l.operate("sotto-turn serve", document)
			if isAnswered {
				if out := l.run(l.clients, "timeout", "60", "stun", serverIP, "1", "-v", "-p", "5060"); !strings.Contains(out, "MappedAddress = "+clientIP+":5060") {
					t.Error(out)
				}
				return
			}
			c := l.dial("udp", server, "ann")
			classic := must.Get(l.tryDial(l.clients, "udp", server))(t)
			defer classic.Close()
			must.Get(classic.Write([]byte("\x00\x01\x00\x00a transaction ID")))(t)
			c.Allocate(UDP) // the server reads in order
			expectSilence(t, classic)
		})
	}
}

// C14: the ports of the installed coturn, changed as the report says, are those of the relay.
func TestImportReportsThePortsOfCoturn(t *testing.T) {
	for name, options := range map[string]string{
		"defaults": "",
		"nat":      "external-ip=" + publicIP + "\ncli-password=a-password\nweb-admin\naux-server=" + serverIP + ":80",
		"paired":   "external-ip=" + publicIP + "/" + serverIP + "\nno-tls",
		"proxy":    "listening-ip=" + serverIP + "\ntcp-proxy-port=5555",
	} {
		t.Run(name, func(t *testing.T) {
			l, dir := newTopology(t), t.TempDir()
			l.run(l.server, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=turn.example.org",
				"-out", dir+"/cert.pem", "-keyout", dir+"/key.pem")
			text := fmt.Sprintf("realm=r\nstatic-auth-secret=%s\ncert=%s/cert.pem\npkey=%[2]s/key.pem\nrelay-threads=1\n%s\n", Secret, dir, options)
			suite.RequireTool(t, "turnserver")
			document, report := l.importFile(text)
			r := l.operate("sotto-turn serve", document)
			want := l.listOpenPorts()
			must.Succeed(t, r.process.Signal(syscall.SIGTERM), r.process.AwaitExit(t))
			for _, m := range regexp.MustCompile(`port (opens|closes): (UDP|TCP) (\d+),`).FindAllStringSubmatch(report, -1) {
				port := strings.ToLower(m[2]) + " " + m[3]
				if at := slices.Index(want, port); at >= 0 != (m[1] == "opens") {
					t.Fatalf("the report says %q, and the relay has %q", m[0], want)
				} else if at >= 0 {
					want = slices.Delete(want, at, at+1)
				} else {
					want = append(want, port)
				}
			}
			slices.Sort(want)
			lab.StartProcess(t, l.server, exec.Command("turnserver",
				"-c", lab.WriteFile(t, "turnserver.conf", text), "--log-file", "stdout", "--pidfile", dir+"/pid", "--userdb", dir+"/db"))
			must.Eventually(t, func() error {
				if open := l.listOpenPorts(); !slices.Equal(open, want) {
					return fmt.Errorf("coturn has %q, and the report implies %q:\n%s", open, want, report)
				}
				return nil
			})
		})
	}
}

// The requests pass the packet filter, and the responses come from all four sockets.
func TestClassicSTUNDiscoversTheNATType(t *testing.T) {
	l := newTopology(t)
	l.server.IP("address add 198.18.0.3/24 dev eth0")
	l.operate("sotto-turn serve", openConfig+"classic_stun = true\nnat_discovery_port = 3479\n"+inKernel)
	suite.RequireTool(t, "stun")
	if _, out, log := lab.RunCommand(t, l.clients, exec.Command("stun", serverIP)); !strings.Contains(out, "Primary: Open") { // the exit code is the type
		t.Error(out, log)
	}
}

func TestSIGUSR1Drains(t *testing.T) {
	r := newTopology(t).operate("sotto-turn serve --admin", openConfig)
	call := r.dial("udp", server, "ann").Allocate(UDP)
	must.Succeed(t, r.process.Signal(syscall.SIGUSR1))
	r.waitForLog("TURN is draining")
	r.dial("udp", server, "bob").Expect(508, stun.MethodAllocate, UDP)
	call.Expect(0, stun.MethodRefresh)
	r.expectOutput("ctl turn drain --cancel", 0, "accepts allocations")
	r.dial("udp", server, "bob").Allocate(UDP)
}
