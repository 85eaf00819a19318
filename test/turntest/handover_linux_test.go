package turntest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/relaylab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func startDrain(t *testing.T, r *relaylab.Relay) *lab.Process {
	drain := lab.StartProcess(t, r.Namespace, exec.Command(lab.Program(t, "sotto-turn"), "ctl", "--config", r.File, "turn", "drain", "--wait"))
	drain.AwaitOutput(t, "the relay is")
	return drain
}

// expectDelay checks that the drain, the status on both relays and doctor say why the address stays.
func (p *pair) expectDelay(reason string) {
	p.t.Helper()
	want := floatingIP + " has not moved, because " + reason
	expectText(p.t, p.active.Ctl("turn", "drain"), want, "accepts new clients")
	expectText(p.t, p.active.Ctl("turn", "status"), want)
	must.WaitFor(p.t, "the reason on the standby", func() bool { return strings.Contains(p.standby.Ctl("turn", "status"), want) })
	_, out := p.active.Try("", "doctor", "--config", p.active.File)
	expectText(p.t, out, want)
}

func TestDrainAcceptsCallsUntilTheAddressMoves(t *testing.T) {
	p := newPair(t)
	p.dial("tcp", floating, "idle").Allocate(UDP)
	old := p.startCall("tcp", floating, "ann")
	old.awaitFlow()
	drain := startDrain(t, p.active)
	overUDP, overTCP := p.startCall("udp", floating, "bob"), p.startCall("tcp", floating, "cy")
	for _, c := range []*call{overUDP, overTCP, old} {
		c.awaitFlow()
	}
	p.dial("udp", p.active.IP+":3478", "dan").Expect(508, stun.MethodAllocate, UDP)
	if a := p.active.ReadStatus().Addresses[0]; a.Movable != 1 || a.Pinned != 2 || a.Late != 1 || a.Idle != 1 {
		t.Errorf("%+v", a)
	}
	p.expectDelay("active has 1 call that the move would end")

	must.Succeed(t, old.Conn().Close())
	drain.AwaitOutput(t, "neither keepalived nor other automation polls active")
	must.WaitFor(t, "the rank 0", func() bool {
		overTCP.awaitFlow()
		p.standby.FetchPage("/readyz?rank=" + floatingIP)
		_, rank := p.active.FetchPage("/readyz?rank=" + floatingIP)
		return strings.TrimSpace(rank) == "0"
	})
	p.active.DropAddress(floatingIP)
	p.standby.TakeAddress(floatingIP)
	must.Succeed(t, drain.AwaitExit(t))
	overUDP.awaitFlow()
}

func TestEmptyRelayIsNotDrainedWhileItHasTheAddress(t *testing.T) {
	p := newPair(t)
	if out := p.active.Ctl("turn", "drain"); strings.Contains(out, "can be stopped") {
		t.Error(out)
	}
	p.standby.Ctl("turn", "drain")
	must.WaitFor(t, "a drain without a ready standby", func() bool { return strings.Contains(p.active.Ctl("turn", "drain"), "can be stopped") })
	p.dial("udp", floating, "ann").Expect(508, stun.MethodAllocate, UDP)
}

func TestStatusNamesCallsToTheRelaysMachine(t *testing.T) {
	p := newPair(t, "turn.allow_peers", []any{"self:20000-65000"})
	c := &call{Client: p.dial("udp", floating, "ann").Allocate(UDP)}
	var err error
	p.active.Do(func() { c.peer, err = net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(p.active.IP), Port: 20000}) })
	must.Succeed(t, err)
	defer c.peer.Close()
	c.Expect(0, stun.MethodChannelBind, Channel(callChannel), Peer(c.peer.LocalAddr().(*net.UDPAddr).AddrPort()))
	c.awaitFlow()
	expectText(t, p.active.Ctl("turn", "status"), "would end calls", "would end 1 call to a media server on the machine of active")
	p.standby.AwaitProblems("local_peer")
	c.awaitFlow()
	p.expectDelay("active has 1 call that the move would end")

	// The remedy of the status lets the call move.
	for _, r := range []*relaylab.Relay{p.active, p.standby} {
		r.Configure("turn.allow_peers", []any{p.active.IP + ":20000-65000"})
		r.Reload()
	}
	p.active.AwaitProblems()
	p.active.DropAddress(floatingIP)
	p.standby.TakeAddress(floatingIP)
	awaitUsers(t, p.standby, "ann")
	c.awaitFlow()
}

func TestStatusNamesADifferentBandwidthLimit(t *testing.T) {
	p := newPair(t)
	p.standby.Configure("turn.user_bytes_per_second", 100_000)
	p.standby.Reload()
	expectStatus := func(r *relaylab.Relay) {
		r.AwaitProblems("other_rules")
		expectText(t, r.Ctl("turn", "status"), "turn.user_bytes_per_second")
	}
	expectStatus(p.active)
	expectStatus(p.standby)
	p.standby.Join(p.active.Invite())
	p.standby.Reload()
	p.active.AwaitProblems()
}

// buildReleasedRelay returns sotto-turn of version 1.3.0.
func buildReleasedRelay(t *testing.T) string {
	const commit = "ce460697"
	suite.RequireCommit(t, commit)
	binary := must.Get(filepath.Abs("../../.tools/releases/" + commit + "/sotto-turn"))(t)
	if _, err := os.Stat(binary); err != nil {
		out, err := exec.Command("sh", "-ec", `git -C ../.. archive "$1" | tar x -C "$2"
			CGO_ENABLED=0 go build -C "$2" -o sotto-turn ./cmd/sotto-turn
			install -D "$2/sotto-turn" "$3.$$"; mv "$3.$$" "$3"`, "-", commit, t.TempDir(), binary).CombinedOutput()
		if err != nil {
			t.Fatalf("build the release: %v\n%s", err, out)
		}
	}
	return binary
}

// In a drain and the failback, each version gives the address away and takes it.
func TestHandoverBetweenVersions(t *testing.T) {
	suite.Require(t, suite.TURN)
	released := buildReleasedRelay(t)
	for _, name := range []string{"active", "standby"} {
		t.Run("the released relay is the "+name, func(t *testing.T) {
			p := newSingle(t, "turn.user_bytes_per_second", 1_000_000)
			p.standby.Join(p.active.Invite())
			p.standby.Start()
			old := map[string]*relaylab.Relay{"active": p.active, "standby": p.standby}[name]
			must.Succeed(t, old.Process.Stop())
			old.StartProgram(released)
			p.active.StartKeepalived()
			p.active.AwaitAddress(floatingIP)
			p.standby.StartKeepalived()
			p.active.AwaitProblems()
			p.standby.AwaitProblems()
			c := p.startCall("udp", floating, "ann")
			awaitMove := func(from, to *relaylab.Relay) {
				to.AwaitAddress(floatingIP)
				must.WaitFor(t, "the address to leave "+from.Name, func() bool { return !from.HasAddress(floatingIP) })
				c.awaitFlow()
				if response, code, _ := c.Try(stun.MethodRefresh); code == 438 { // the release accepts only its own nonces
					must.Succeed(t, c.nonce.GetFrom(response))
				}
				c.Expect(0, stun.MethodRefresh)
			}
			if p.active.Ctl("turn", "drain"); old != p.active {
				p.dial("tcp", floating, "idle").Allocate(UDP)
			}
			awaitMove(p.active, p.standby)
			if old != p.standby {
				p.dial("tcp", floating, "idle").Allocate(UDP)
			}
			p.active.Ctl("turn", "drain", "--cancel")
			awaitMove(p.standby, p.active)
		})
	}
}

// browserCall is a relay-only call between two browsers.
type browserCall struct {
	t        *testing.T
	name     string
	browsers []*relaylab.Browser
}

func startBrowserCall(t *testing.T, name string, urls []string, caller, callee *relaylab.Browser) browserCall {
	c, description := browserCall{t, name, []*relaylab.Browser{caller, callee}}, ""
	for _, b := range c.browsers {
		username := Username(b.Name + "-" + name)
		b.Do(&description, "start", name, map[string]any{"urls": urls, "username": username, "credential": Password(username)}, 440, description)
	}
	caller.Do(nil, "accept", name, description)
	c.awaitAudio()
	return c
}

// awaitAudio waits until each browser has received further packets.
func (c browserCall) awaitAudio() {
	c.t.Helper()
	for _, b := range c.browsers {
		var before, now struct{ Received int }
		b.Do(&before, "listen", c.name)
		must.WaitFor(c.t, "the audio of the call "+c.name+" in "+b.Name, func() bool {
			time.Sleep(100 * time.Millisecond)
			b.Do(&now, "listen", c.name)
			return now.Received > before.Received+25
		})
	}
}

func (c browserCall) hangUp() {
	for _, b := range c.browsers {
		b.Do(nil, "hangUp", c.name)
	}
}

// Rows A10 and N16.
func TestDrainWithBrowsers(t *testing.T) {
	const host = "turn.test"
	suite.Require(t, suite.TURN)
	quickStart := strings.ReplaceAll(string(must.Get(os.ReadFile("../../docs/start/relay.md"))(t)), "turn.example.org", host)
	urls := regexp.MustCompile(`turns?:`+host+`[^"]*`).FindAllString(quickStart, -1)
	certificate := relaylab.IssueCertificate(t, host)
	p := newPairWithKeepalived(t, "tls.cert_file", certificate.File, "tls.key_file", certificate.File)
	site := relaylab.Site{Network: p.Clients, Address: relaylab.ClientIP, Certificate: certificate, RelayAddress: floatingIP}
	chromium, firefox := site.StartChromium(t), site.StartFirefox(t)

	first := startBrowserCall(t, "first", urls, chromium, firefox)
	must.Eventually(t, func() error {
		var kept []string
		for _, a := range listAllocations(t, p.active) {
			kept = append(kept, a.User+" "+a.Transport)
		}
		if !slices.Contains(kept, "Chromium-first tcp") || !slices.Contains(kept, "Chromium-first tls") {
			return fmt.Errorf("with the URLs %q, the browsers keep only %q", urls, kept)
		}
		return nil
	})
	drain := startDrain(t, p.active)
	second := startBrowserCall(t, "second", urls, firefox, chromium)
	must.Succeed(t, drain.AwaitExit(t))
	p.standby.AwaitAddress(floatingIP)
	second.awaitAudio()
	second.hangUp()
	third := startBrowserCall(t, "third", urls, chromium, firefox)

	// Spare allocations do not hold up the failback either.
	p.active.Ctl("turn", "drain", "--cancel")
	p.active.AwaitAddress(floatingIP)
	p.active.AwaitProblems()
	third.awaitAudio()
	third.hangUp()

	// A call over TLS holds the address, and stops no other.
	overTLS := startBrowserCall(t, "tls", urls[len(urls)-1:], chromium, firefox)
	drain = startDrain(t, p.active)
	fourth := startBrowserCall(t, "fourth", urls, chromium, firefox)
	must.Eventually(t, func() error {
		if a := p.active.ReadStatus().Addresses[0]; a.Pinned != 2 || a.Delay == (admin.RelayDelay{}) {
			return fmt.Errorf("the address has the state %+v, want two pinned allocations", a)
		}
		return nil
	})
	p.expectDelay("active has 2 calls that the move would end")
	overTLS.awaitAudio()
	overTLS.hangUp()
	must.Succeed(t, drain.AwaitExit(t))
	for _, c := range []browserCall{first, fourth} {
		c.awaitAudio()
	}
}
