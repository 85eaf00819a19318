package turntest

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/relaylab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// newPairWithKeepalived returns relays whose address keepalived moves.
func newPairWithKeepalived(t *testing.T, settings ...any) *pair {
	suite.Require(t, suite.TURN)
	p := newSingle(t, settings...)
	p.active.StartKeepalived()
	p.active.AwaitAddress(floatingIP)
	p.standby.Join(p.active.Invite())
	p.standby.Start()
	p.active.AwaitProblems("keepalived_stopped")
	p.standby.StartKeepalived()
	p.active.AwaitProblems()
	return p
}

// awaitPriority waits until keepalived's last change has led to a priority.
func awaitPriority(t *testing.T, r *relaylab.Relay, priority string) {
	t.Helper()
	must.WaitFor(t, "the priority "+priority+" on "+r.Name, func() bool {
		_, last, _ := strings.CutLast(r.Keepalived.Output(), "Changing effective priority")
		line, _, _ := strings.Cut(last, "\n")
		return strings.HasSuffix(line, " to "+priority)
	})
}

func expectNoElection(t *testing.T, r *relaylab.Relay) {
	t.Helper()
	if log := r.Keepalived.Output(); strings.Contains(log, "Entering MASTER") {
		t.Errorf("%s has taken the address:\n%s", r.Name, log)
	}
}

func TestOwnerReturnsWithARotatedSecret(t *testing.T) {
	p := newPairWithKeepalived(t, "turn.secrets", []any{"the-secret-before-the-rotation"})
	p.active.Configure("turn.secrets", []any{Secret})
	p.active.Reload()
	awaitMetric(t, p.active, `sotto_fault{fault="standby_unavailable"} 1`)
	expectText(t, p.active.Process.Output(), "on standby, run `ssh active sotto-turn setup invite | sotto-turn setup join`")

	p.active.PowerOff()
	p.standby.AwaitAddress(floatingIP)
	p.active.SetConnected(true)
	p.active.Start()
	p.active.StartKeepalived()
	p.active.AwaitAddress(floatingIP)
	must.WaitFor(t, "the standby to yield", func() bool { return !p.standby.HasAddress(floatingIP) })
	p.active.AwaitProblems("other_credentials")
	p.startCall("udp", floating, "ann").awaitFlow()
}

func TestOwnerTakesNoCallThatItWouldRefuse(t *testing.T) {
	const old = "the-secret-before-the-rotation"
	p := newPair(t, "turn.secrets", []any{old})
	p.active.Configure("turn.secrets", []any{Secret})
	p.active.Reload()
	p.standby.Configure("turn.secrets", []any{Secret})
	p.standby.Reload()
	c := p.startCall("udp", floating, "ann")
	p.awaitSaved(p.active)
	time.Sleep(3 * time.Second) // the relays compare their settings every second
	p.active.PowerOff()
	p.standby.TakeAddress(floatingIP)
	c.awaitFlow()

	p.active.Configure("turn.secrets", []any{old})
	p.active.SetConnected(true)
	p.active.Start()
	for _, step := range []struct {
		secrets      []any
		rank, remedy string
	}{
		{[]any{old}, "1", "on the relay with the old settings"},
		{[]any{"a-secret-that-is-new-to-both"}, "1", "on standby, run"},
		{[]any{"a-secret-that-is-new-to-both", Secret}, "4", "on standby, run"},
	} {
		p.active.Configure("turn.secrets", step.secrets)
		p.active.Reload()
		p.active.AwaitProblems("other_credentials")
		expectText(t, p.active.ReadStatus().Problems[0].Remedy, step.remedy)
		if _, rank := p.active.FetchPage("/readyz?rank=" + floatingIP); strings.TrimSpace(rank) != step.rank {
			t.Errorf("with the secrets %v, the rank is %s, want %s", step.secrets, rank, step.rank)
		}
	}
}

// The unready standby has the higher IP address, which wins a tie (RFC 9568 §6.4.3).
func TestReadyStandbyWinsTheElection(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(*relaylab.Relay){
		"loss":  (*relaylab.Relay).PowerOff,
		"drain": func(r *relaylab.Relay) { r.Ctl("turn", "drain") },
		"hang": func(r *relaylab.Relay) {
			must.Succeed(t, r.Process.Signal(syscall.SIGSTOP))
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPairWithKeepalived(t)
			defer p.active.Process.Kill()
			unready := p.AddRelay("unready")
			unready.Join(p.active.Invite())
			unready.Start()
			unready.StartKeepalived()
			awaitPriority(t, unready, "140")
			unready.Configure("turn.secrets", []any{"another-secret-of-the-standby"})
			unready.Reload()
			awaitPriority(t, unready, "60")
			awaitPriority(t, p.standby, "140")
			c := p.startCall("udp", floating, "ann")
			p.awaitSaved(p.active)
			if status := p.active.ReadStatus(); !status.Survives {
				t.Errorf("%+v", status)
			}

			began := time.Now()
			leave(p.active)
			p.standby.AwaitAddress(floatingIP)
			t.Logf("the address has moved after %s", time.Since(began).Round(100*time.Millisecond))
			c.awaitFlow()
			c.Expect(0, stun.MethodRefresh)
			expectNoElection(t, unready)
		})
	}
}

func TestReplayOfAFullRelayMovesNoAddress(t *testing.T) {
	const count = 10_000
	p := newPairWithKeepalived(t, "turn.allocations", 4*count, "turn.user_allocations", 2*count, "turn.allow_sources", []any{relaylab.ClientIP + "/32"})
	c := p.startCall("udp", floating, "ann")
	for range count {
		p.dial("udp", floating, "bob").Allocate(UDP)
	}
	p.awaitSaved(p.active)
	began := time.Now()
	p.active.Process.Kill()
	p.active.Start()
	c.awaitFlow()
	t.Logf("the call flows %s after the kill", time.Since(began).Round(time.Millisecond))
	must.Succeed(t, p.active.Keepalived.Signal(syscall.SIGHUP)) // as a repeated setup does
	time.Sleep(10 * time.Second)
	expectNoElection(t, p.standby)

	p.active.PowerOff()
	p.standby.AwaitAddress(floatingIP)
	c.awaitFlow()
	time.Sleep(8 * time.Second)
	if _, later, _ := strings.Cut(p.standby.Keepalived.Output(), "Entering MASTER"); strings.Contains(later, "Entering") {
		t.Errorf("the replay has cost the standby the address:\n%s", later)
	}
}

// Setup compares this digest to decide whether a reload is enough.
func TestRelayAnnouncesItsSettings(t *testing.T) {
	p := newSingle(t)
	running, _ := dirlock.ReadInstance(p.active.DataDir)
	isReloadEnough := func(pairs ...any) bool {
		p.active.Configure(pairs...)
		cfg := must.Get(config.Load(p.active.File, must.Get(os.ReadFile(p.active.File))(t)))(t)
		return config.DigestRestartKeys(cfg.Static) == running.Settings
	}
	if !isReloadEnough("turn.secrets", []any{"another-secret-of-the-relay"}) {
		t.Error("a new secret needs a restart")
	}
	if isReloadEnough("turn.standby_for", []any{relaylab.OtherFloatingIP}) {
		t.Error("a new floating address needs no restart")
	}
}
