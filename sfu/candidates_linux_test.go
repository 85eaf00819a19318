package sfu_test

import (
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/test/lab/netlab"
)

// An address that the machine gets later is offered: a server that starts with it may be there before its network.
func TestLateAddress(t *testing.T) {
	ns := netlab.New(t)
	offers := offered(make(chan *sfu.Offer, 1))
	var node *sfu.Node
	var err error
	ns.Do(func() { node, err = sfu.NewNode(sfu.Config{Observer: offers, Shards: shards}, nil) })
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = node.Close() }()
	ns.IP("addr add 198.18.0.1/24 dev lo")
	ns.Do(func() {
		_, err = node.Conference("room").Join(t.Context(), sfu.JoinOptions{Participant: "a"})
	})
	if err != nil {
		t.Fatal(err)
	}
	got := (<-offers).ICE.Candidates
	if want := netip.AddrPortFrom(netip.MustParseAddr("198.18.0.1"), node.LocalAddr().Port()); len(got) != 1 || got[0].Addr != want {
		t.Errorf("offers %+v, want %v", got, want)
	}
}
