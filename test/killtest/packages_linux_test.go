package killtest

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A packageScenario is a command that changes a machine on which a program's package is installed.
type packageScenario struct {
	program string
	prepare func(*testing.T, *installation) // adds files to the machine; may be nil
	before  string                          // a script that is not killed
	command string
	// recover repeats the command, and checks the result. It gets the output of before.
	recover func(t *testing.T, m *machine, command, before string)
}

func (s packageScenario) sweep(t *testing.T) {
	var m *machine
	var before string
	scenario{
		program: s.program,
		prepare: func(t *testing.T, in *installation) {
			if installPackage(t, in); s.prepare != nil {
				s.prepare(t, in)
			}
		},
		run: func(t *testing.T, in *installation, tr *tracer) {
			m = bootMachine(t, in)
			before = m.mustRun(t, s.before)
			m.trace(t, tr, s.command)
		},
		recover: func(t *testing.T, _ *installation) {
			// The machine could restart now, so the server must be able to read what is installed.
			m.mustRun(t, fmt.Sprintf(`for f in /etc/sotto*/*.toml /etc/sotto*/tls.pem; do
				[ ! -e $f ] || setpriv --reuid %d --regid %[1]d --clear-groups cat $f > /dev/null; done`, serviceID))
			s.recover(t, m, s.command, before)
		},
	}.sweep(t)
}

func TestSetupOfEdge(t *testing.T) {
	t.Parallel()
	const setup = "sotto-edge setup " + machineAddress + " --no-dns-check --set media.shards=1 --set media.kernel_fan_out=false"
	recoverEdge := func(t *testing.T, m *machine, command, before string) {
		if token := m.mustRun(t, command); token == "" || before != "" && token != before {
			t.Errorf("the owner token was %q, and is %q", before, token)
		}
		if !strings.Contains(m.readStartedUnit(edge).get("AmbientCapabilities"), "CAP_BPF") {
			t.Error("the server runs without kernel forwarding")
		}
		m.mustRun(t, `systemctl is-enabled sotto-edge; grep "rmem_max = $(cat /run/rmem_max)" /etc/sysctl.d/*; grep "wmem_max = $(cat /run/wmem_max)" /etc/sysctl.d/*
			systemctl restart sotto-edge; sotto-edge ctl conferences open; sotto-edge backup; systemctl stop sotto-edge
			sotto-edge restore --verify --from /var/backups/sotto --key-file /etc/sotto/backup-key`)
	}
	t.Run("first", packageScenario{program: edge, command: setup + " --kernel-forwarding", recover: recoverEdge}.sweep)
	restore := "(" + setup + `; sotto-edge backup >&2; systemctl stop sotto-edge >&2; mv /etc/sotto/backup-key /run/key; rm -r /etc/sotto /var/lib/sotto
		chown -R 0:0 /var/backups; sotto-edge restore --from /var/backups/sotto --key-file - < /run/key >&2; chown -R sotto: /var/lib/sotto)` // as StateDirectory does
	t.Run("after a restore", packageScenario{program: edge, before: restore, command: setup + " --kernel-forwarding", recover: recoverEdge}.sweep)
	t.Run("again", packageScenario{program: edge, before: setup, command: setup + " --kernel-forwarding", recover: recoverEdge}.sweep)
}

const (
	relaySetup   = "sotto-turn setup " + machineAddress + " --for synapse --set turn.engine=batch"
	relayConfig  = "/etc/sotto-turn/sotto-turn.toml"
	coturnSecret = "the-secret-that-coturn-has"
)

var printedSecret = regexp.MustCompile(`turn_shared_secret: "(.+)"`)

func writeCertificate(t *testing.T, in *installation) {
	suite.RequireTool(t, "openssl")
	runTool(t, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=relay",
		"-addext", "subjectAltName=IP:"+machineAddress, "-out", in.locate("etc/relay.crt"), "-keyout", in.locate("etc/relay.key"))
}

func installCoturn(t *testing.T, in *installation) {
	suite.RequireTool(t, "turnserver")
	writeCertificate(t, in)
	options := "use-auth-secret\nstatic-auth-secret=" + coturnSecret + "\nrealm=relay\ncert=/etc/relay.crt\npkey=/etc/relay.key\nno-cli\nrelay-threads=1\nlog-file=stdout\n"
	must.Succeed(t, os.WriteFile(in.locate("etc/turnserver.conf"), []byte(options), 0o644), os.Chown(in.locate("etc/relay.key"), serviceID, serviceID))
	runTool(t, "cp", "/lib/systemd/system/coturn.service", in.locate("etc/systemd/system"))
}

// checkRelay allocates over UDP and TLS with the secret that setup has printed, before and after a restart.
func (m *machine) checkRelay(t *testing.T, settings string, port int) {
	t.Helper()
	test := fmt.Sprintf("SSL_CERT_FILE=/etc/relay.crt sotto-turn test --secret-file /run/secret turn:%s:%d turns:%[1]s:5349", machineAddress, port)
	m.mustRun(t, fmt.Sprintf("echo %s > /run/secret; systemctl is-enabled sotto-turn; %s; systemctl restart sotto-turn; %[2]s", printedSecret.FindStringSubmatch(settings)[1], test))
}

// checkCoturnIsBack also checks that the relay's copy of the private key is gone.
func (m *machine) checkCoturnIsBack(t *testing.T) {
	t.Helper()
	m.mustRun(t, `systemctl is-active coturn; if systemctl is-active sotto-turn || systemctl is-enabled sotto-turn; then exit 1; fi
		test ! -e `+relayConfig+`; test ! -e /etc/sotto-turn/tls.pem; test ! -e /etc/systemd/system/coturn.service.d/sotto-turn.conf; systemctl stop coturn`)
}

func TestSetupOfRelay(t *testing.T) {
	t.Parallel()
	const first, replace = relaySetup + " --cert /etc/relay.crt --key /etc/relay.key", relaySetup + " --coturn=import --media-ports none"
	recoverRelay := func(t *testing.T, m *machine, command, before string) {
		settings := m.mustRun(t, command)
		if !strings.Contains(settings, printedSecret.FindString(before)) {
			t.Errorf("the secret has changed from\n%s\nto\n%s", before, settings)
		}
		m.checkRelay(t, settings, 3479)
		m.mustRun(t, "systemctl stop sotto-turn")
	}
	const newPort = " --set turn.listen=:3479"
	t.Run("first", packageScenario{program: relay, prepare: writeCertificate, command: first + newPort, recover: recoverRelay}.sweep)
	t.Run("again", packageScenario{program: relay, prepare: writeCertificate, before: first, command: relaySetup + newPort, recover: recoverRelay}.sweep)

	t.Run("coturn", packageScenario{
		program: relay, prepare: installCoturn, before: "systemctl start coturn", command: replace,
		recover: func(t *testing.T, m *machine, command, _ string) {
			if m.hasFile(relayConfig) {
				command = relaySetup // an operator who has answered the question instead of passing the flag is not asked again
			}
			settings := m.mustRun(t, command)
			if !strings.Contains(settings, coturnSecret) {
				t.Errorf("the settings lack coturn's secret:\n%s", settings)
			}
			if _, err := m.run(t, "systemctl start coturn; systemctl is-active coturn"); err == nil {
				t.Error("coturn runs beside the relay")
			}
			m.checkRelay(t, settings, 3478)
			m.mustRun(t, "sotto-turn setup undo")
			m.checkCoturnIsBack(t)
		},
	}.sweep)
	t.Run("undo", packageScenario{
		program: relay, prepare: installCoturn, before: "systemctl start coturn; " + replace, command: "sotto-turn setup undo",
		recover: func(t *testing.T, m *machine, command, _ string) {
			if _, err := m.run(t, command); err != nil && !strings.Contains(err.Error(), "no setup to undo") {
				t.Fatal(err)
			}
			m.checkCoturnIsBack(t)
		},
	}.sweep)
}
