package turn_test

import (
	"net/netip"
	"sync"
	"testing"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/policy"
)

// Whichever of a request and a reload comes first, no allocation keeps a peer that the reload has denied.
func TestReloadDuringRequests(t *testing.T) {
	s, far := serve(t, nil), echo(t, loopback4)
	reload := func(deny []netip.Prefix, rate float64) {
		rules := turn.Rules{Auth: authority(t), Peers: policy.NewPeers(loopback, deny), Limits: turn.Limits{UserBytes: rate}}
		if err := s.Reload(rules); err != nil {
			t.Error(err)
		}
	}
	var clients []*client
	for range 4 {
		c := dial(t, s.udp, name)
		c.allocate()
		clients = append(clients, c)
	}
	for range 50 {
		reload(nil, 1e6)
		var running sync.WaitGroup
		for _, c := range clients {
			running.Go(func() {
				if _, code := c.ask(stun.MethodChannelBind, attr(stun.AttrChannelNumber, 0x40, 0, 0, 0), peer(far)); code != 0 && code != 403 {
					t.Errorf("ChannelBind: %d", code)
				}
			})
		}
		reload(loopback, 0)
		running.Wait()
		for _, a := range s.Allocations() {
			if len(a.Permissions)+len(a.Channels) > 0 {
				t.Fatalf("after the reload: %+v", a)
			}
		}
	}
}

func TestReloadKeepsTheRealms(t *testing.T) {
	s := serve(t, nil)
	denied := policy.NewSources(nil, loopback)
	if s.Reload(turn.Rules{Auth: authorityOf(t, auth.Config{Realm: "another"}), Peers: policy.NewPeers(nil, nil), Sources: denied}) == nil {
		t.Error("the realm was renamed")
	}
	dial(t, s.udp, name).allocate()
}
