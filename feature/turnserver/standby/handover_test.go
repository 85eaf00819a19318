package standby

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestDrainSaysWhyTheAddressStays(t *testing.T) {
	same := func(*Profile) {}
	for _, c := range []struct {
		holder, standby func(*Profile)
		isPolled        bool
		want            string
		accepts, moves  bool
	}{
		{same, same, true, "about to move to standby", true, true},
		{same, same, false, "neither keepalived nor other automation polls active", true, false},
		{func(p *Profile) { p.Addresses[0].Idle = 2 }, same, true, "about to move", true, true},
		{func(p *Profile) { p.Addresses[0].Pinned, p.Addresses[0].Late = 2, 2 }, same, true, "about to move", true, true},
		{func(p *Profile) { p.Addresses[0].Pinned, p.Addresses[0].Late = 3, 2 }, same, true, "active has 1 call that the move would end", true, false},
		{same, func(p *Profile) { p.KeepalivedStopped = true }, true, "keepalived is not running on standby", true, false},
		{same, func(p *Profile) { p.Draining = true }, true, "standby is draining too", false, false},
		{same, func(p *Profile) { p.Credentials = "other" }, true, "different secrets", false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			active, standby := newPair(t)
			connect(t, active, standby, 0, nil)
			active.change(func(p *Profile) { p.Draining = true; c.holder(p) })
			standby.change(c.standby)
			var moves bool
			for range 2 {
				if c.isPolled {
					_, moves = standby.CheckHold(first.IPv4.Local), active.CheckHold(first.IPv4.Local) != nil
				}
				time.Sleep(2 * statusInterval)
			}
			handover := active.ListHandovers()[0]
			if !strings.Contains(handover.Delay.Found, c.want) || handover.Delay.Remedy == "" || handover.Accepting != c.accepts || moves != c.moves {
				t.Errorf("want %q, accepting %t and moving %t; got %+v and moving %t", c.want, c.accepts, c.moves, handover, moves)
			}
			for _, r := range []*relay{active, standby} {
				if delay := r.Assess().Addresses[0].Delay; delay != handover.Delay {
					t.Errorf("the status of %s has %+v, want %q", r.cfg.Name, delay, c.want)
				}
			}
		})
	}
}

func TestDrainAcceptsClientsWhileALostRelayDelaysTheMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		rival := newRelay(t, "rival", "active", Address{Floating: first})
		active.cfg.ListPeers = func() []string { return []string{"rival", "standby"} }
		connect(t, active, standby, 0, nil)
		_ = connect(t, active, rival, 0, nil)()
		active.change(func(p *Profile) { p.Draining = true })
		if h := active.ListHandovers()[0]; !h.Accepting || !strings.Contains(h.Delay.Found, "lost contact") || active.HasReadyStandby(second.IPv4.Local) {
			t.Errorf("%+v", h)
		}
	})
}

func TestStatusSaysWhyAFailbackWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		owner := newRelay(t, "owner", "holder", Address{Floating: first, Own: true})
		holder := newRelay(t, "holder", "owner", Address{Floating: first, Held: true, Pinned: 2, LocalPeers: 1})
		connect(t, owner, holder, 0, nil)
		for _, r := range []*relay{owner, holder} {
			status := r.Assess()
			if status.Survives || !slices.Equal(r.listCodes(), []string{LocalPeer}) || !strings.Contains(status.Addresses[0].Delay.Found, "holder has 2 calls") {
				t.Errorf("%s: %+v", r.cfg.Name, status)
			}
		}
	})
}

func TestSettingsAreComparedWhereBothRelaysKnowThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active, standby := newPair(t)
		connect(t, active, standby, 0, nil)
		active.change(func(p *Profile) { p.Settings = map[string]string{"turn.old": "1", "turn.new": "1"} })
		for _, settings := range []map[string]string{nil, {"turn.old": "1"}} {
			if standby.change(func(p *Profile) { p.Settings = settings }); len(active.listCodes()) > 0 {
				t.Errorf("with %v on the standby: %+v", settings, active.Assess())
			}
		}
		standby.change(func(p *Profile) { p.Settings = map[string]string{"turn.old": "2"} })
		status := active.Assess()
		if !slices.Equal(active.listCodes(), []string{OtherRules}) || !strings.HasSuffix(status.Problems[0].Found, "values of turn.old") || !status.Survives {
			t.Errorf("%+v", status)
		}
	})
}

func TestProfileOfVersion130(t *testing.T) {
	const released = `{"addresses":[{"floating":"198.18.0.100","held":true,"movable":2,"pinned":1}],"credentials":"","rules":"","allocations":3,"limit":10}`
	var p Profile
	must.Succeed(t, json.Unmarshal([]byte(released), &p))
	if again := must.Get(json.Marshal(p))(t); string(again) != released || p.Addresses[0] != (Address{Floating: first, Held: true, Movable: 2, Pinned: 1}) {
		t.Errorf("it has become %s", again)
	}
}
