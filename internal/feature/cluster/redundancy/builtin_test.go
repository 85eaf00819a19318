package redundancy

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/feature/cluster/node"
)

func TestBuiltinWeakness(t *testing.T) {
	address := func(i byte) netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 0, i}) }
	var nodes []node.Info
	for i := range byte(4) {
		nodes = append(nodes, node.Info{ID: node.ID(fmt.Sprint("n", i)), Link: netip.AddrPortFrom(address(i), 8445)})
	}
	for name, tt := range map[string]struct {
		self   node.ID
		change func(*dbcluster.Health)
		want   string
	}{
		"healthy":            {"n0", func(*dbcluster.Health) {}, ""},
		"a node without one": {"n3", func(h *dbcluster.Health) { h.Votes = false }, ""},
		"a learner":          {"n2", func(h *dbcluster.Health) { h.Votes = false }, "etcd on node n2"},
		"two servers":        {"n0", func(h *dbcluster.Health) { h.Servers = h.Servers[:2] }, "fewer than three"},
		"a retired machine":  {"n0", func(h *dbcluster.Health) { h.Servers[2].Addr = address(9) }, "fewer than three"},
		"a stuck standby":    {"n0", func(h *dbcluster.Health) { h.Servers[2].Streaming = false }, "on node n2"},
		"asynchronous":       {"n0", func(h *dbcluster.Health) { h.Servers[1].Synchronous = false }, "no synchronous standby"},
		"a firewall":         {"n0", func(h *dbcluster.Health) { h.Servers[2].Addr = address(3) }, "cannot reach the database server on node n3"},
		"a cut within etcd":  {"n1", func(h *dbcluster.Health) { h.Peers = 1 }, "not connected"},
		"a clone":            {"n0", func(h *dbcluster.Health) { h.Servers[2].Streaming, h.Servers[2].Cloning = false, true }, "is copying"},
		"paused":             {"n0", func(h *dbcluster.Health) { h.Paused = true }, "paused"},
	} {
		h := dbcluster.Health{Votes: true, Peers: 2, Servers: []dbcluster.Server{
			{Addr: address(0), Primary: true}, {Addr: address(1), Streaming: true, Synchronous: true}, {Addr: address(2), Streaming: true},
		}}
		tt.change(&h)
		if found, _ := findBuiltinWeakness(h, []netip.Addr{address(3)}, tt.self, nodes); !strings.Contains(found, tt.want) || (found == "") != (tt.want == "") {
			t.Errorf("%s: got %q, want %q", name, found, tt.want)
		}
	}
}

func TestVirtualAddressHasOneHolder(t *testing.T) {
	held, other := Report{VirtualAddress: netip.MustParseAddr("198.18.0.9")}, Report{VirtualAddress: netip.MustParseAddr("198.18.1.9")}
	for want, last := range map[string]Report{"": other, "nodes a and d both have the virtual address": held} {
		if got := mergeReports([]node.Info{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "d"}}, []Report{held, {}, {}, last}).StartObstacle; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
