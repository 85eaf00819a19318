package gateway

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestLeaseExpiresOnlyWhileObserved(t *testing.T) {
	var w leaseWatch
	now := time.Unix(1e9, 0)
	lease := store.Lease{Owner: "a", RenewedAt: now.Add(-time.Hour), State: store.LeaseReady} // its clock is behind
	expect := func(step string, after time.Duration, expired bool) {
		t.Helper()
		now = now.Add(after)
		if w.observe([]store.Lease{lease}, now); w.isExpired(w.others["a"]) != expired || w.hasPeerFor(nil) == expired {
			t.Errorf("%s: want expired = %v", step, expired)
		}
	}
	expect("first seen", 0, false)
	expect("after a stall", time.Minute, false)
	expect("unchanged", leaseTimeout/2, false)
	expect("unchanged for the timeout", leaseTimeout/2, true)
	lease.RenewedAt = lease.RenewedAt.Add(time.Second)
	expect("renewed", syncInterval, false)
	lease.State = store.LeaseReleased
	expect("released", syncInterval, true)
}

// newAnsweredCall returns the leg of a web client, which needs no dialog.
func newAnsweredCall(g *Gateway, id string) *call {
	c := g.newCallFromRecord(store.CDR{ID: id, AnsweredAt: time.Now()})
	c.membership.Web.Call = id
	return c
}

func TestEmergencyCallIsTakenOverUnderLoad(t *testing.T) {
	for name, load := range map[string]func(*Gateway){
		"overloaded": func(g *Gateway) { g.calls.isOverloaded = func() bool { return true } },
		"beyond max_calls": func(g *Gateway) {
			g.calls.adopt(newAnsweredCall(g, "first"), "")
			g.calls.adopt(newAnsweredCall(g, "second"), "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := store.Config{Database: filepath.Join(t.TempDir(), "sip.db"), Key: [32]byte{1}}
			start := func() *Gateway {
				g := newOfflineGateway(t)
				g.cfg.Store, g.calls = must.Get(store.Open(t.Context(), cfg))(t), newCallTable(1)
				g.failover, g.board = newFailover(g), newSwitchboard(g)
				g.failover.isConnected = func() bool { return true }
				return g
			}
			lost := start()
			lost.calls.adopt(newAnsweredCall(lost, "ordinary"), "")
			must.Succeed(t, lost.calls.addEmergency(newAnsweredCall(lost, "callback")))
			lost.failover.sync(store.LeaseReady)
			must.Succeed(t, lost.cfg.Store.Close())

			g := start()
			defer g.cfg.Store.Close()
			load(g)
			g.failover.sync(store.LeaseFull)
			var claimed []store.Checkpoint
			for _, w := range g.failover.leases.others {
				claimed = append(claimed, g.failover.claimBatchOf(w)...)
			}
			if len(claimed) != 1 || claimed[0].ID != "callback" {
				t.Fatalf("claimed %d calls, want only the emergency call", len(claimed))
			}
			if a, ok := g.adoptCall(claimed[0], time.Now()); !ok || !a.call.isEmergency() {
				t.Error("the call has lost the precedence of its audio")
			}
		})
	}
}

func TestOnlyEmergencyCallsAreOfferedToAFullGateway(t *testing.T) {
	g := newOfflineGateway(t)
	ordinary, emergency := newAnsweredCall(g, "ordinary"), newAnsweredCall(g, "emergency")
	emergency.emergency.Store(true)
	for state, want := range map[string][2]bool{store.LeaseReady: {true, true}, store.LeaseFull: {false, true}, store.LeaseBusy: {false, false}} {
		var w leaseWatch
		w.observe([]store.Lease{{Owner: "a", State: state}}, time.Now())
		if got := [2]bool{w.hasPeerFor([]*call{ordinary}), w.hasPeerFor([]*call{ordinary, emergency})}; got != want {
			t.Errorf("%s peer, without and with an emergency call: %v, want %v", state, got, want)
		}
	}
}
