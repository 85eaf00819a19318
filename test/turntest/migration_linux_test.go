package turntest

import (
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// startCommand runs `sotto serve` or `sotto turn`, and returns a function that reloads it with
// another configuration.
func (l *topology) startCommand(document string, args ...string) (reload func(document string)) {
	l.t.Helper()
	const noServices = "\n[kms]\ndomain = \"\"\n[identity]\ndomain = \"\"\n"
	file := lab.WriteFile(l.t, "sotto.toml", document+noServices)
	if !slices.Contains(args, "-data") {
		args = append(args, "-data", l.t.TempDir())
	}
	l.startServer(append(args, "-config", file)...)
	reloads := 0
	return func(document string) {
		l.t.Helper()
		must.Succeed(l.t, os.WriteFile(file, []byte(document+noServices), 0o600), l.process.Signal(syscall.SIGHUP))
		reloads++
		l.waitForLog(fmt.Sprintf(`(?s)(configuration (not )?reloaded.*){%d}`, reloads))
	}
}

// listOpenPorts returns the server's listening ports, such as "udp 3478", in order.
func (l *topology) listOpenPorts() (open []string) {
	l.t.Helper()
	for line := range strings.Lines(l.run(l.server, "ss", "-Hlntu")) {
		f := strings.Fields(line)
		open = append(open, f[0]+" "+f[4][strings.LastIndexByte(f[4], ':')+1:])
	}
	slices.Sort(open)
	return slices.Compact(open)
}

func (l *topology) expectOpenPorts(want ...string) {
	l.t.Helper()
	if open := l.listOpenPorts(); !slices.Equal(open, want) {
		l.t.Errorf("open ports %q, want %q", open, want)
	}
}

// C14: coturn's usual options.
func TestImportedGuides(t *testing.T) {
	for _, guide := range []struct {
		name         string
		ports, flags []string
	}{
		{"synapse", []string{"tcp 3478", "tcp 5349", "udp 3478", "udp 5349"}, []string{"-p 3478", "-p 5349 -t -S"}},
		{"nextcloud", []string{"tcp 443", "tcp 5349", "udp 443", "udp 5349"}, []string{"-p 443", "-p 443 -t", "-p 443 -t -S"}},
		{"bigbluebutton", []string{"tcp 3478", "tcp 443", "udp 3478", "udp 443"}, []string{"-p 3478", "-p 443 -t", "-p 443 -t -S", "-p 443 -S"}},
	} {
		t.Run(guide.name, func(t *testing.T) {
			if guide.name != "synapse" {
				suite.Require(t, suite.TURN)
			}
			l, dir := newTopology(t), t.TempDir()
			l.run(l.server, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=turn.example.org",
				"-out", dir+"/fullchain.pem", "-keyout", dir+"/privkey.pem")
			input := strings.ReplaceAll(string(must.Get(os.ReadFile("../../turn/coturn/testdata/"+guide.name+".conf"))(t)), "/etc/turn", dir)
			notes := l.run(l.server, lab.Binary(t), "config", "import", lab.WriteFile(l.t, "turnserver.conf", input), "--coturn-version", "4.6.1", "-o", dir+"/sotto.toml")
			if !strings.Contains(notes, "no-multicast-peers: not needed") || strings.Contains(notes, Secret) {
				t.Errorf("notes:\n%s", notes)
			}
			if mode := must.Get(os.Stat(dir + "/sotto.toml"))(t).Mode(); mode != 0o600 {
				t.Errorf("the file has mode %v", mode)
			}
			if out := l.run(l.server, lab.Binary(t), "config", "check", dir+"/sotto.toml"); strings.Contains(out, "warning") {
				t.Error(out)
			}
			l.startCommand(string(must.Get(os.ReadFile(dir+"/sotto.toml"))(t)), "turn")
			l.expectOpenPorts(guide.ports...)

			address := serverIP + ":" + strings.TrimPrefix(guide.flags[0], "-p ")
			a, b := l.dial("udp", address, "ann").Allocate(UDP), l.dial("tls", address, "bob").Allocate(UDP)
			Exchange(a, b)
			a.Expect(403, stun.MethodCreatePermission, Peer(netip.MustParseAddrPort("198.19.7.7:5000")))
			l.dial("tcp", address, "ann").Expect(442, stun.MethodAllocate, TCP)
			if suite.Selected(suite.TURN) {
				for _, flags := range guide.flags {
					l.runCoturnClient(serverIP, "-y -m 1 "+flags)
				}
			}
		})
	}
}

func TestAllowOverridesDeny(t *testing.T) {
	suite.Require(t, suite.TURN)
	for key, code := range map[string]int{"": 403, "allow_overrides_deny = true": 0} {
		t.Run(fmt.Sprint(code), func(t *testing.T) {
			l := newTopology(t)
			l.serve("deny-all-allow-one", key)
			c := l.dial("udp", server, "ann").Allocate(UDP)
			c.Expect(code, stun.MethodChannelBind, Channel(0x4000), peerAt(5000))
			c.Expect(403, stun.MethodCreatePermission, Peer(netip.MustParseAddrPort("198.18.2.3:5000")))
			file := lab.WriteFile(l.t, "check.toml", string(must.Get(os.ReadFile("testdata/deny-all-allow-one.toml"))(t))+key)
			for _, out := range []string{l.run(l.server, lab.Binary(t), "config", "check", file), l.log()} {
				if strings.Contains(out, "has no effect") != (code != 0) {
					t.Error(out)
				}
			}
		})
	}
}

func TestHashedUser(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	l.serve("hashed-user")
	if out := l.run(l.clients, "turnutils_uclient", strings.Fields("-u ann -w pw -y -c -n 5 -z 10 "+serverIP)...); !strings.Contains(out, "Total lost packets 0 ") {
		t.Error(out)
	}
	c := l.dial("udp", server, "ann")
	c.Username = "ann"
	challenge := c.Expect(401, stun.MethodAllocate, UDP)
	if offered := must.Get(challenge.Get(stun.AttrPasswordAlgorithms))(t); string(offered) != "\x00\x01\x00\x00" {
		t.Errorf("PASSWORD-ALGORITHMS is %x, want only MD5", offered)
	}
}

func TestNameBeforeExpiry(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	l.serve("name-before-time")
	for lifetime, code := range map[time.Duration]int{time.Hour: 0, -time.Hour: 401} {
		c := l.dial("udp", server, "ann")
		c.Username = fmt.Sprint("ann:", time.Now().Add(lifetime).Unix())
		c.Expect(code, stun.MethodAllocate, UDP)
	}
}

func TestDisabledTransports(t *testing.T) {
	suite.Require(t, suite.TURN)
	document := "[turn]\nenabled = true\nsecrets = [\"" + Secret + "\"]\ndisable_transports = "
	t.Run("turn", func(t *testing.T) {
		l := newTopology(t)
		l.startCommand(document+`["tcp", "dtls"]`, "turn")
		l.expectOpenPorts("tcp 5349", "udp 3478")
		Exchange(l.dial("udp", server, "ann").Allocate(UDP), l.dial("tls", serverIP+":5349", "bob").Allocate(UDP))
	})
	t.Run("serve", func(t *testing.T) {
		l := newTopology(t)
		l.startCommand(document+`["udp", "tls"]`, "serve")
		l.expectOpenPorts("tcp 3478", "tcp 8443", "tcp 8444", "udp 5349", "udp 8443")
		Exchange(l.dial("tcp", server, "ann").Allocate(UDP), l.dial("tcp", serverIP+":8443", "bob").Allocate(UDP))
		if _, code, err := l.dial("tls", serverIP+":8443", "ann").Try(stun.MethodAllocate, UDP); err == nil {
			t.Errorf("the HTTPS port answered TURN over TLS with code %d", code)
		}
		media := l.dial("udp", serverIP+":8443", "ann").Conn()
		must.Get(media.Write(stun.MustBuild(stun.TransactionID, stun.NewType(stun.MethodAllocate, stun.ClassRequest), UDP).Raw))(t)
		expectSilence(t, media)
		if log := l.log(); strings.Contains(log, "transport=udp") || !strings.Contains(log, "transport=tcp") {
			t.Error("participants are not offered exactly the enabled transports")
		}
	})
}

func TestSecretsReload(t *testing.T) {
	for _, command := range []string{"turn", "serve"} {
		t.Run(command, func(t *testing.T) {
			l := newTopology(t)
			const old = "[turn]\nenabled = true\nsecrets = [\"the-secret-before-the-rotation\"]\n"
			both := strings.Replace(old, `"]`, `", "`+Secret+`"]`, 1)
			reload := l.startCommand(old, command)
			l.dial("udp", server, "ann").Expect(401, stun.MethodAllocate, UDP)
			reload(both)
			a := l.dial("udp", server, "ann").Allocate(UDP)
			reload(both + `users = ["carol:pw"]`)
			reload(old + `users = ["twice:a", "twice:b"]`) // refused as a whole
			Exchange(a, l.dial("tcp", server, "bob").Allocate(UDP))
			reload(old)
			a.Expect(401, stun.MethodRefresh)
			if log := l.log(); strings.Contains(log, "need a restart") || strings.Count(log, "not reloaded") != 1 {
				t.Error("want one refused reload, and none that asks for a restart")
			}
		})
	}
}

func TestTURNAloneWithAdmin(t *testing.T) {
	suite.Require(t, suite.TURN)
	l, dir := newTopology(t), t.TempDir()
	l.startCommand("[turn]\ntls_listen = \"\"\nsecrets = [\""+Secret+"\"]", "turn", "-admin", "-data", dir)
	l.expectOpenPorts("tcp 3478", "tcp 8444", "udp 3478")
	c := l.dial("udp", server, "ann").Allocate(UDP)
	if out := l.run(l.server, lab.Binary(t), "ctl", "turn", "list", "-data", dir); !strings.Contains(out, c.Relayed.String()) {
		t.Error(out)
	}
	if n := l.readMetric("sotto_turn_allocations_udp"); n != 1 {
		t.Errorf("%d allocations in the metrics", n)
	}
}
