package client

import (
	"context"
	"net"
	"testing"

	"github.com/pion/ice/v4"
	"github.com/pion/stun/v4"
)

func TestRenominationsAreFollowedInOrder(t *testing.T) {
	var n nominations
	for i, step := range []struct {
		username string
		value    uint32
		follow   bool
	}{
		{"a:b", 1, false}, // pion selects the first pair itself, once it has checked it
		{"a:b", 257, true},
		{"a:b", 257, false},
		{"a:b", 513, true},
		{"a:b", 258, false}, // from a node that has lost the meeting
		{"c:d", 514, false}, // ICE restart
		{"c:d", 770, true},
	} {
		check := stun.MustBuild(stun.BindingRequest, stun.NewUsername(step.username), ice.Nomination(step.value))
		if got := n.follow(check, nil, nil, nil); got != step.follow {
			t.Errorf("step %d: follow is %t", i, got)
		}
	}
}

func TestDialerSkipsDeadAddressesAndRotates(t *testing.T) {
	first, err := net.Listen("tcp", "127.0.0.2:0")
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	_, port, _ := net.SplitHostPort(first.Addr().String())
	second, err := net.Listen("tcp", "127.0.0.3:"+port)
	if err != nil {
		t.Fatal(err)
	}
	defer second.Close()
	d := &dialer{lookup: func(context.Context, string) ([]string, error) {
		return []string{"127.0.0.4", "127.0.0.2", "127.0.0.3"}, nil
	}}
	for _, want := range []net.Listener{first, second, first} {
		conn, err := d.dial(t.Context(), "tcp", "cluster.test:"+port)
		if err != nil {
			t.Fatal(err)
		}
		if got := conn.RemoteAddr().String(); got != want.Addr().String() {
			t.Errorf("connected to %s, want %s", got, want.Addr())
		}
		_ = conn.Close()
		d.rotate()
	}
}
