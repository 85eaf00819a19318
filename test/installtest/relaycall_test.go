//go:build linux

package installtest

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/net/ethtool"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/relaylab"
	"github.com/sotto-edge/sotto/test/turntest"
)

const (
	// laterVersion is given to a package of this code, to which the test upgrades.
	laterVersion = "99.0.0"
	// hourVariable makes the test wait for the first Refresh request of Firefox, whose allocations last an hour.
	hourVariable = "TEST_FIREFOX_REFRESH"
	// packetTime is the audio in one RTP packet of either browser.
	packetTime = 20 * time.Millisecond
)

// TestRelayKeepsBrowserCalls holds relay-only calls between Chromium and Firefox through a package upgrade, a
// SIGKILL, a power loss and the failback, and then until the browsers have refreshed what they hold (A10, C14, N16).
// Nothing in the page restarts ICE, and no browser may allocate again.
//
// No engine relays between two allocations of one relay, so there are two pairs of relays, one with the kernel
// engine and one without, and a call for each combination. Only Chromium binds channels.
func TestRelayKeepsBrowserCalls(t *testing.T) {
	shared := createClusterBridge(t, "sotto-turn_*"+runtime.GOARCH+".deb")
	must.Get(tryRun(exec.Command("go", "run", "-C", checkout+"/deploy/dist", ".", "-arch", runtime.GOARCH, "-programs", "sotto-turn",
		"-version", laterVersion, "-out", filepath.Join(shared, "later"))))(t)
	pairs := []*relayPair{bootRelayPair(t, shared, "tcx", 0), bootRelayPair(t, shared, "batch", 1)}
	site := relaylab.Site{Address: bridgeAddress}
	wire, chromium, firefox := startCapture(t), site.StartChromium(t), site.StartFirefox(t)
	var legs callLegs
	for _, first := range pairs {
		for _, second := range pairs {
			legs = append(legs, startCall(&callLeg{t: t, Browser: chromium, relay: first}, &callLeg{t: t, Browser: firefox, relay: second}, len(legs))...)
		}
	}
	legs.awaitAudio()
	legs.checkAllocations()
	atStart := wire.getCounts()

	for _, event := range []struct {
		name  string
		cause func(*relayPair)
	}{
		{"package upgrade", (*relayPair).upgrade},
		{"SIGKILL", (*relayPair).kill},
		{"power loss", (*relayPair).losePower},
		{"failback", (*relayPair).failBack},
	} {
		for _, p := range pairs {
			wire.takeGaps()
			event.cause(p)
			legs.awaitAudio()
			t.Logf("%s with %s: the longest gap in each direction of its calls: %v", event.name, p.engine, legs.selectGaps(wire.takeGaps(), p))
			legs.checkAllocations()
		}
	}

	afterEvents, lastEvent := wire.getCounts(), time.Now()
	var savedExpiry time.Time // by which the awaited allocations would have ended without a refresh
	for _, l := range legs {
		renewals := []uint16{permissionSuccess}
		if l.Browser == chromium {
			renewals = []uint16{channelBindSuccess}
		}
		if l.Browser == chromium || os.Getenv(hourVariable) != "" {
			renewals = append(renewals, refreshSuccess)
			if l.allocation.Expires.After(savedExpiry) {
				savedExpiry = l.allocation.Expires
			}
		}
		for _, renewal := range renewals {
			wire.awaitMore(t, afterEvents, l.describeResponse(renewal), l.allocation.Expires.Add(must.Timeout), legs.awaitAudio)
		}
	}
	for ; time.Since(savedExpiry) < 2*time.Second; time.Sleep(time.Second) {
		legs.awaitAudio()
	}
	legs.awaitAudio()
	t.Logf("the calls go on %s after the last event", time.Since(lastEvent).Round(time.Second))
	legs.checkAllocations()

	beforeEnd := wire.getCounts()
	for message, count := range beforeEnd {
		if message.messageType == allocateSuccess && count != atStart[message] {
			t.Errorf("%s has allocated again at %s", message.client, message.server)
		}
	}
	for _, l := range legs { // the release is a Refresh request too
		l.Do(nil, "hangUp", l.call)
		wire.awaitMore(t, beforeEnd, l.describeResponse(refreshSuccess), time.Now().Add(must.Timeout), func() {})
	}
}

// relayPair is a relay and its standby, under systemd and keepalived.
type relayPair struct {
	engine, address        string
	owner, standby, active *clusterMachine
}

// bootRelayPair sets up the release on two machines.
func bootRelayPair(t *testing.T, shared, engine string, index int) *relayPair {
	p := &relayPair{engine: engine, address: fmt.Sprint("198.18.1.", 100+index)}
	boot := func(role string, host int) *clusterMachine {
		m := bootClusterMachine(t, shared, "sotto-turn", engine+"-"+role, fmt.Sprint("198.18.1.", host))
		completeChecksums(m)
		m.run("systemctl disable --now etcd postgresql; dpkg --force-unsafe-io -i /mnt/test/*.deb")
		return m
	}
	p.owner, p.standby = boot("relay", 2+2*index), boot("standby", 3+2*index)
	p.active = p.owner
	p.owner.run(fmt.Sprintf(`%s --floating-address %s --set acme.mode=off --set turn.engine=%s --set 'turn.secrets=["%s"]' --set 'turn.allow_peers=["198.18.1.100/31"]'
		sotto-turn setup invite > /mnt/test/invitation`, relaySetup, p.address, engine, turntest.Secret))
	p.standby.run("sotto-turn setup join --set turn.engine=" + engine + " < /mnt/test/invitation")
	p.awaitRedundancy()
	return p
}

// completeChecksums makes packets arrive at a machine as from a wire. The kernel engine leaves others alone.
func completeChecksums(m *clusterMachine) {
	must.Succeed(m.t, ethtool.Set(fmt.Sprint("veth", m.network.TID()), ethtool.Checksums, false))
}

func (p *relayPair) awaitRedundancy() {
	p.owner.await("ip address", p.address)
	for _, m := range []*clusterMachine{p.owner, p.standby} {
		m.await("sotto-turn ctl turn status", "would survive")
	}
}

// replaceProcess runs a script, and waits until another process serves.
func replaceProcess(m *clusterMachine, script string) {
	const readPID = "$(systemctl show --value -p MainPID sotto-turn)"
	old := m.run("echo " + readPID)
	m.run(script)
	m.await("test " + readPID + " != " + old + "; systemctl is-active sotto-turn")
}

func (p *relayPair) upgrade() {
	for _, m := range []*clusterMachine{p.standby, p.owner} {
		const readVersion = "/proc/$(systemctl show --value -p MainPID sotto-turn)/exe version"
		before := m.run(readVersion)
		replaceProcess(m, "dpkg --force-unsafe-io -i /mnt/test/later/*.deb")
		if after := m.run(readVersion); !strings.Contains(after, laterVersion) || after == before {
			m.t.Fatalf("%s ran %q, and runs %q", m.name, before, after)
		}
		p.awaitRedundancy()
	}
}

func (p *relayPair) kill() {
	replaceProcess(p.owner, "systemctl kill --signal=KILL sotto-turn")
	p.awaitRedundancy()
}

func (p *relayPair) losePower() {
	cutPower(p.owner)
	p.standby.await("ip address", p.address)
	p.active = p.standby
}

func (p *relayPair) failBack() {
	p.owner.powerOn(p.owner.t)
	completeChecksums(p.owner)
	p.awaitRedundancy()
	p.active = p.owner
}

// callLeg is one browser's side of a call.
type callLeg struct {
	*relaylab.Browser
	t          *testing.T
	relay      *relayPair
	call       string
	tone       float64 // that it sends, in Hz
	other      *callLeg
	allocation admin.Allocation // at the last check
}

// reception is the result of the page's command listen.
type reception struct {
	State    string
	Received int
	Tone     float64
}

// startCall connects two legs, which get tones of their own from an index.
func startCall(caller, callee *callLeg, index int) callLegs {
	legs, description := callLegs{caller, callee}, ""
	for i, l := range legs {
		l.call, l.tone, l.other = caller.relay.engine+"-"+callee.relay.engine, float64(400+200*(index+i)), legs[1-i]
		username, mac := fmt.Sprint(time.Now().Add(24*time.Hour).Unix(), ":", l.getUser()), hmac.New(sha1.New, []byte(turntest.Secret))
		mac.Write([]byte(username))
		server := map[string]string{"urls": "turn:" + l.relay.address + "?transport=udp", "username": username, "credential": base64.StdEncoding.EncodeToString(mac.Sum(nil))}
		l.Do(&description, "start", l.call, server, l.tone, description)
	}
	caller.Do(nil, "accept", caller.call, description)
	return legs
}

func (l *callLeg) getUser() string { return l.Name + "-" + l.call }

func (l *callLeg) describeResponse(messageType uint16) captured {
	return captured{l.allocation.Client, l.relay.address + ":3478", messageType}
}

func (l *callLeg) listen() (r reception) {
	if l.Do(&r, "listen", l.call); r.State == "failed" {
		l.t.Fatalf("%s: ICE has failed", l.getUser())
	}
	return r
}

// findAllocation returns the leg's only allocation at the machine that has the address.
func (l *callLeg) findAllocation() admin.Allocation {
	var list struct{ Allocations []admin.Allocation }
	must.Succeed(l.t, json.Unmarshal([]byte(l.relay.active.run("sotto-turn ctl --json turn list")), &list))
	own := slices.DeleteFunc(list.Allocations, func(a admin.Allocation) bool { return a.User != l.getUser() })
	if len(own) != 1 {
		l.t.Fatalf("%s has the allocations %+v at %s", l.getUser(), own, l.relay.active.name)
	}
	return own[0]
}

type callLegs []*callLeg

// awaitAudio waits until each leg has received another second of audio, and decodes the tone of the other.
func (legs callLegs) awaitAudio() {
	var before []reception
	for _, l := range legs {
		before = append(before, l.listen())
	}
	for i, l := range legs {
		must.Eventually(l.t, func() error {
			time.Sleep(5 * packetTime)
			r := l.listen()
			if r.State != "connected" && r.State != "completed" || r.Received < before[i].Received+int(time.Second/packetTime) || math.Abs(r.Tone-l.other.tone) > 50 {
				return fmt.Errorf("%s had %+v and has %+v, want more packets with %v Hz", l.getUser(), before[i], r, l.other.tone)
			}
			return nil
		})
	}
}

// selectGaps returns the gaps of the calls through a relay.
func (legs callLegs) selectGaps(byClient map[string]time.Duration, through *relayPair) (gaps []time.Duration) {
	for _, l := range legs {
		if l.relay == through || l.other.relay == through {
			gaps = append(gaps, byClient[l.allocation.Client].Round(time.Millisecond))
		}
	}
	return gaps
}

// checkAllocations checks that each leg still has its first allocation, and that the expected engine relays it.
func (legs callLegs) checkAllocations() {
	for _, l := range legs {
		a := l.findAllocation()
		if old := l.allocation; old.ID != "" && (a.ID != old.ID || a.Client != old.Client || a.Relayed != old.Relayed) {
			l.t.Fatalf("%s had %+v, and has %+v", l.getUser(), old, a)
		}
		l.allocation = a
		engine := "server"
		if l.Name == "Chromium" && l.relay != l.other.relay {
			engine = l.relay.engine
		}
		must.Eventually(l.t, func() error {
			before := findRelayed(a, engine)
			a = l.findAllocation()
			after := findRelayed(a, engine)
			if after.UpPackets <= before.UpPackets || after.DownPackets <= before.DownPackets || engine != "server" && (len(a.Channels) != 1 || a.Channels[0].Engine != engine) {
				return fmt.Errorf("%s does not relay for %+v", engine, a)
			}
			return nil
		})
		if engine == "tcx" {
			l.relay.awaitKernelPackets()
		}
	}
}

func findRelayed(a admin.Allocation, engine string) admin.Relayed {
	if i := slices.IndexFunc(a.Relays, func(r admin.Relayed) bool { return r.Engine == engine }); i >= 0 {
		return a.Relays[i]
	}
	return admin.Relayed{}
}

// awaitKernelPackets waits for the counters of the eBPF program itself, because it may pass the packets of its
// flows to the batch engine.
func (p *relayPair) awaitKernelPackets() {
	for _, direction := range []string{"up", "down"} {
		read := `curl -sSfk https://127.0.0.1:8444/metrics | sed -n 's/.*verdict="relayed-` + direction + `"} //p'`
		p.active.await("test $(" + read + ") -gt " + p.active.run(read))
	}
}
