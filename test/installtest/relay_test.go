//go:build linux

package installtest

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// TestRelayQuickStart follows docs/start/relay.md on a machine that runs Janus.
func TestRelayQuickStart(t *testing.T) {
	runInBothLayouts(t, func(t *testing.T, behindNAT bool) {
		m := bootRelayMachine(t, behindNAT, "janus", "chromium")
		m.startJanus()
		ca, flags := m.startCA()
		out := m.run(adaptCommands(readBlock(t, "start/relay.md", "apt install")) + flags)
		t.Log(out)
		must.Succeed(t, contains(out, "issued for "+hostName, "forwards in the kernel", "Janus"))
		must.Get(ca.FetchCertificate(t.Context(), relayAddress+":5349", hostName))(t)
		settings := parseSettings(t, out, 3)
		callJanus(t, settings)
		m.run(adaptCommands(readBlock(t, "start/relay.md", "ctl turn list")))

		m.run("echo " + settings.Secret + " > /mnt/test/secret.txt")
		// This has the machine's files, and the network outside it.
		t.Log(run(t, "nsenter", "--target", m.pid, "--mount", "--root", "env", "-i", "sh", "-ec", adaptCommands(readBlock(t, "start/relay.md", "sotto-turn test"))))
	})
}

func TestRelayPackage(t *testing.T) {
	m := bootRelayMachine(t, false)
	m.run("dpkg -i /mnt/test/*.deb; systemd-analyze security --threshold=25 sotto-turn.service")
	if out := m.run("systemd-analyze verify --man=no /usr/lib/systemd/system/sotto-turn*"); out != "" {
		t.Errorf("systemd-analyze verify: %s", out)
	}
	for command, message := range map[string]string{
		"runuser -u nobody -- " + relaySetup:   "as root",
		"sotto-turn setup https://" + hostName: "want a DNS name",
		"sotto-turn setup absent.test":         "Create a DNS record",
		"sotto-turn setup undo":                "no setup to undo",
		relaySetup + " --media-ports 70000":    "70000",
		relaySetup + " --set turn.typo=1":      "typo",
		relaySetup + " --cert /a --key /b":     "no such file",
		relaySetup + " --coturn import":        "/etc/turnserver.conf",
	} {
		m.expectFailure(command, message)
	}
	const ownUnit = "/etc/systemd/system/sotto-turn.service"
	m.expectFailure(`printf '[Service]\nExecStart=/bin/true\n' > `+ownUnit+"; systemctl daemon-reload; "+relaySetup, "remove your own unit")
	m.run("rm " + ownUnit + "; systemctl daemon-reload; test ! -e /etc/sotto-turn")

	// No public CA certifies the name, so there is no TLS.
	const readPID = "systemctl show --value -p MainPID sotto-turn"
	first, pid := parseSettings(t, m.run("umask 077; "+relaySetup), 2), m.run(readPID)
	m.expectDenied("nobody", "cat "+relayConfig)
	if again := parseSettings(t, m.run(relaySetup), 2); again.Secret != first.Secret || m.run(readPID) != pid {
		t.Error("a second run has changed the secret or restarted the relay")
	}
	m.run("echo '# edited' >> " + relayConfig + "; " + relaySetup + "; test $(" + readPID + ") != " + pid)
	m.run(adaptCommands(readBlock(t, "operate/turn.md", "--media-ports")))
	before := m.run("cat " + relayConfig)
	must.Succeed(t, contains(before, "# edited", "self:20000-40000"), contains(m.run("sotto-turn config check"), relayConfig+" is valid"))
	m.expectFailure(relaySetup+" --set turn.listen=198.18.9.9:3478", "198.18.9.9")
	if after := m.run("systemctl -q is-active sotto-turn; cat " + relayConfig); after != before {
		t.Errorf("a failed run has left:\n%s", after)
	}

	// After an edit that cannot start, the relay runs as before, with the secret that it has reloaded since its start.
	const rotated = "a-secret-that-was-reloaded"
	m.run("sed -i 's/" + first.Secret + "/" + rotated + "/' " + relayConfig + "; systemctl reload sotto-turn")
	for _, suffix := range []string{".started", ".reloaded"} {
		m.run(`test "$(stat -c '%U %a' ` + relayConfig + suffix + `)" = 'root 600'`)
		m.expectDenied("sotto-turn", "rm -f "+relayConfig+suffix)
	}
	const readLines = "grep . " + relayConfig // a removed key leaves a blank line
	before = m.run("echo " + rotated + " > /mnt/test/secret.txt; install -m 600 /mnt/test/secret.txt /etc/sotto-turn/private; " + readLines)
	const badAddress = `/^\[turn\]/a listen = "198.18.9.9:3478"`
	for _, c := range []struct{ edit, then, key string }{
		{`s|^secrets = .*|secrets_file = "/etc/sotto-turn/private"|`, "true", "turn.secrets_file"},
		{badAddress, "! systemctl restart sotto-turn", "turn.listen"},
		{badAddress, "systemctl reload sotto-turn; until journalctl -u sotto-turn | grep 'need a restart'; do sleep 0.1; done", "turn.listen"},
	} {
		edited := m.run("sed -i '" + c.edit + "' " + relayConfig + "; cat " + relayConfig)
		m.run(c.then)
		out, err := m.try(relaySetup)
		if missing := contains(out, relayConfig+".edited, and differs in", c.key, "the changes were undone"); err == nil || missing != nil {
			t.Fatalf("%+v: %v, %v", c, err, missing)
		}
		if after, aside := m.run(readLines), m.run("cat "+relayConfig+".edited"); after != before || aside != edited {
			t.Errorf("%+v: setup has left\n%s\nand set aside\n%s", c, after, aside)
		}
		run(t, "nsenter", "--target", m.pid, "--mount", "--root", "env", "-i", "sh", "-ec", "sotto-turn test turn:"+hostName+" --secret-file /mnt/test/secret.txt")
	}
	m.expectDenied("nobody", "cat "+relayConfig+".edited")

	// The unit does not see a plain signal, but the secret that it has replaced does not return.
	const signaled = "a-secret-that-was-signaled"
	m.run("sed -i 's/" + rotated + "/" + signaled + "/' " + relayConfig + "; kill -HUP $(" + readPID + "); sed -i '" + badAddress + "' " + relayConfig)
	m.expectFailure(relaySetup, "the changes were undone")
	m.run("systemctl -q is-active sotto-turn; grep -q " + signaled + " " + relayConfig)

	// A crash is followed by a start at once, and only a further one by a pause.
	const crash = "old=$(" + readPID + "); kill -KILL $old; until [ $(" + readPID + ") != $old ] && systemctl -q is-active sotto-turn; " +
		"do systemctl status sotto-turn || true; sleep 0.05; done"
	if out := m.run("rm -f /run/sotto-turn-restart/failed; " + crash + "; test -s /run/sotto-turn-restart/failed"); strings.Contains(out, " sleep 2\n") {
		t.Errorf("the first restart has waited:\n%s", out)
	}
	must.Succeed(t, contains(m.run("echo 99999999999 > /run/sotto-turn-restart/failed; "+crash), " sleep 2\n"))

	// A relay that fails at every start does not hold up the units that are ordered after it.
	m.run("cp -p " + relayConfig + " /run/valid; echo invalid >> " + relayConfig + "; systemctl stop sotto-turn; systemctl start --no-block sotto-turn; " +
		"timeout 60 systemd-run --quiet --wait -p After=sotto-turn.service true; cp -p /run/valid " + relayConfig + "; systemctl restart sotto-turn")

	m.run("old=$(" + readPID + "); dpkg -i /mnt/test/*.deb; test $(" + readPID + ") != $old; systemctl is-enabled sotto-turn; sotto-turn ctl turn list")
	if left := m.run("dpkg --purge sotto-turn &> /dev/null; find /etc /var/lib -name '*sotto*'; " + readPID); left != "0" {
		t.Errorf("after the purge:\n%s", left)
	}
}

// TestRelayBesideWebServer gets a certificate through nginx, and then follows one of certbot.
func TestRelayBesideWebServer(t *testing.T) {
	m := bootRelayMachine(t, false, "nginx")
	m.copyFromHost("/usr/sbin/nginx")
	m.run(`dpkg -i /mnt/test/*.deb; mkdir /etc/nginx /var/lib/nginx /var/log/nginx
		echo 'events {} http { server { listen 80; listen 443; return 404; } include *.site; }' > /etc/nginx/nginx.conf
		systemd-run --unit=nginx --service-type=forking nginx`)
	ca, flags := m.startCA()
	out := m.run(relaySetup + flags)
	t.Log(out)
	parseSettings(t, out, 2)
	writeFile(t, m.locateFile("/etc/nginx/turn.site"), regexp.MustCompile(`server \{.*`).FindString(out), 0o644)
	parseSettings(t, m.run("systemctl restart nginx; "+relaySetup), 3)
	must.Get(ca.FetchCertificate(t.Context(), relayAddress+":5349", hostName))(t)

	const live = "/etc/letsencrypt/live/site"
	certificate := m.writeCertificate(live, "root")
	must.Succeed(t, contains(m.run(relaySetup), "issued for")) // the other one is not trusted yet
	m.trustCA(certificate)
	must.Succeed(t, contains(m.run(relaySetup), live))
	awaitRelayCertificate(t, certificate)
	certificate = m.writeCertificate(live, "root")
	m.run("systemctl is-active sotto-turn-certificate.timer; systemctl start sotto-turn-certificate")
	awaitRelayCertificate(t, certificate)
	m.run("echo damaged > " + live + "/privkey.pem; systemctl restart sotto-turn")
	awaitRelayCertificate(t, certificate)
	m.expectDenied("nobody", "cat /etc/sotto-turn/tls.pem")

	certificate = m.writeCertificate("/etc/ssl/turn", "root")
	must.Succeed(t, contains(m.run(adaptCommands(readBlock(t, "operate/turn.md", "--cert"))), "Clients may reject it"))
	awaitRelayCertificate(t, certificate)
}

// writeCertificate returns a new self-signed certificate, which only its owner can read in dir.
func (m relayMachine) writeCertificate(dir, owner string) string {
	files := createTLSSecret(m.t)
	m.run(fmt.Sprintf("umask 077; mkdir -p %s; cd %[1]s; echo '%s' > fullchain.pem; echo '%s' > privkey.pem; chown -R %s .", dir, files["tls.crt"], files["tls.key"], owner))
	return files["tls.crt"]
}

func awaitRelayCertificate(t *testing.T, certificate string) {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(certificate))
	must.Eventually(t, func() error {
		conn, err := tls.Dial("tcp", relayAddress+":5349", &tls.Config{RootCAs: roots, ServerName: hostName})
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// TestRelayReplacesCoturn calls Janus with the same settings through coturn, sotto-turn and coturn again.
func TestRelayReplacesCoturn(t *testing.T) {
	runInBothLayouts(t, func(t *testing.T, behindNAT bool) {
		m := bootRelayMachine(t, behindNAT, "janus", "chromium", "turnserver")
		m.startJanus()
		settings := m.startCoturn()
		callJanus(t, settings)
		const snapshot = "cat /etc/turnserver.conf; ls -lR /etc/coturn; find /etc/systemd | sort; systemctl is-active coturn; ! systemctl -q is-active sotto-turn"
		before := m.run("dpkg -i /mnt/test/*.deb &> /dev/null; " + snapshot)
		expectCoturn := func() {
			t.Helper()
			if after := m.run(snapshot); after != before {
				t.Fatalf("the machine had\n%s\nand has\n%s", before, after)
			}
		}
		const atTerminal = " | script -qec '" + relaySetup + "' /dev/null"
		m.expectFailure(relaySetup, "--coturn=import")
		m.expectFailure("echo n"+atTerminal, "nothing was changed")
		m.expectFailure(relaySetup+" --coturn=import --set turn.listen=:8188", "address already in use")
		expectCoturn()

		out := m.run(adaptCommands(readBlock(t, "operate/turn.md", "--coturn=import")))
		t.Log(out)
		if printed := parseSettings(t, out, 3); fmt.Sprint(printed) != fmt.Sprint(settings) {
			t.Errorf("the settings have changed to %v", printed)
		}
		m.expectFailure("systemctl restart coturn; systemctl is-active coturn", "inactive") // as a certificate hook does
		awaitRelayCertificate(t, m.run("systemctl start sotto-turn-certificate; cat /etc/coturn/fullchain.pem"))
		callJanus(t, settings)

		m.run(readBlock(t, "operate/turn.md", "setup undo"))
		expectCoturn()
		callJanus(t, settings)

		if strings.Contains(m.run(relaySetup+" --coturn=replace; sotto-turn setup undo"), settings.Secret) {
			t.Error("a new configuration has coturn's secret")
		}
		m.run("echo y" + atTerminal + "; systemctl is-active sotto-turn; dpkg --remove sotto-turn")
		expectCoturn()
	})
}

// startCoturn runs Debian's unit as on a machine with Jitsi.
func (m relayMachine) startCoturn() synapseSettings {
	const secret = "the-secret-that-coturn-has"
	m.copyFromHost("/usr/bin/turnserver /lib/systemd/system/coturn.service")
	m.run("useradd --system turnserver")
	m.writeCertificate("/etc/coturn", "turnserver")
	options := []string{
		"use-auth-secret", "static-auth-secret=" + secret, "realm=" + hostName, "cert=/etc/coturn/fullchain.pem", "pkey=/etc/coturn/privkey.pem",
		"keep-address-family", "no-cli", "no-tcp-relay", "syslog", "denied-peer-ip=10.0.0.0-10.255.255.255",
	}
	if m.behindNAT {
		options = append(options, "external-ip="+relayAddress+"/"+relayPrivateAddress)
	}
	m.run("echo '" + strings.Join(options, "\n") + "' > /etc/turnserver.conf; systemctl enable --now coturn")
	return synapseSettings{[]string{"turn:" + hostName + ":3478?transport=udp", "turn:" + hostName + ":3478?transport=tcp", "turns:" + hostName + ":5349?transport=tcp"}, secret}
}

// TestRelayMediaPortsAfterImport compares setup's report with what the relay permits, behind a NAT in a denied network.
func TestRelayMediaPortsAfterImport(t *testing.T) {
	m := bootRelayMachine(t, true)
	m.run(`dpkg -i /mnt/test/*.deb; mkdir -p /etc/jitsi/videobridge; touch /etc/jitsi/videobridge/jvb.conf
		echo the-secret-that-coturn-has > /mnt/test/secret.txt; echo static-auth-secret=short > /etc/turnserver.conf`)
	m.expectFailure(relaySetup+" --coturn=import", "fewer than 16 characters")
	const testPeer = "sotto-turn test turn:127.0.0.1 --peer "
	for _, option := range []string{"", "external-ip=" + relayAddress + "/" + relayPrivateAddress, "allowed-peer-ip=" + relayPrivateAddress} {
		m.run(`printf '%s\n' static-auth-secret=$(cat /mnt/test/secret.txt) no-tcp denied-peer-ip=198.18.2.0-198.18.2.255 ` + option + " > /etc/turnserver.conf")
		must.Succeed(t, contains(m.run(relaySetup+" --coturn=import"), "clients can reach UDP 10000 of "+relayPrivateAddress))
		out := m.run(relaySetup + " --media-ports 10000 --set media.public_addresses=" + relayAddress)
		must.Succeed(t, contains(out, "UDP 10000 of "+relayPrivateAddress+", "+relayAddress))
		command := "cd /mnt/test; " + regexp.MustCompile(`sotto-turn test .*`).FindString(out) + " --peer "
		for _, address := range []string{relayAddress, relayPrivateAddress} {
			run(t, "nsenter", "--target", m.pid, "--mount", "--root", "env", "-i", "sh", "-ec", command+address+":10000")
			m.expectFailure(testPeer+address+":11211", "refuses the peer")
		}
		m.expectFailure(relaySetup+" --media-ports none; "+testPeer+relayAddress+":10000", "refuses the peer")
		m.run("sotto-turn setup undo")
	}
}
