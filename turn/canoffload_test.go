package turn

import (
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/turn/policy"
)

// A channel outlives the cluster membership that permitted its peer.
func TestOffloadRefusesFormerNode(t *testing.T) {
	n := newNetwork(Addresses{Relay4: netip.MustParseAddr("198.18.0.1")})
	rules := new(realm)
	rules.rules.Store(&Realm{Peers: policy.NewPeers(nil, nil)})
	from, media := &relayed{user: &user{realm: rules}}, netip.MustParseAddrPort("198.18.0.2:8443")
	n.update(func(t *topology) { t.nodes = []Node{{Media: []netip.AddrPort{media}}} })
	if !n.canOffload(from, media) {
		t.Error("the media port of a member is not offloaded")
	}
	n.update(func(t *topology) { t.nodes = nil })
	if n.canOffload(from, media) {
		t.Error("a peer that the policy refuses is offloaded")
	}
}
