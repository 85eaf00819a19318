package meetingrelay

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

func TestMediaAddressesThatGossipOmits(t *testing.T) {
	all := []netip.AddrPort{netip.MustParseAddrPort("[2001:db8::1]:443"), netip.MustParseAddrPort("198.18.0.1:443")}
	reported := nodeRelay{incarnation: 1, nodeInfo: nodeInfo{Media: all}}
	for title, c := range map[string]struct {
		relay  nodeRelay
		gossip node.Info
		want   []netip.AddrPort
	}{
		"truncated":    {reported, node.Info{Incarnation: 1, Media: all[:1]}, all},
		"changed":      {reported, node.Info{Incarnation: 1, Media: all[1:]}, all[1:]},
		"restarted":    {reported, node.Info{Incarnation: 2, Media: all[:1]}, all[:1]},
		"not reported": {nodeRelay{incarnation: 1}, node.Info{Incarnation: 1, Media: all[:1]}, all[:1]},
	} {
		if got := c.relay.completeMedia(c.gossip); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", title, got, c.want)
		}
	}
}
