package client

import (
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
