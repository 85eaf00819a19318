package provision

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
)

func parseAddresses(text string) (addrs []netip.Addr) {
	for field := range strings.FieldsSeq(text) {
		addrs = append(addrs, netip.MustParseAddr(field))
	}
	return addrs
}

func TestClusterNameLeavesPublicAddresses(t *testing.T) {
	for _, tt := range []struct{ entries, resolved, want string }{
		{"", "", "[] false"},
		{"Meet.example.org. 198.18.0.7", "198.18.0.7 198.18.0.8", "[198.18.0.7 198.18.0.8] true"},
		{"meet.example.org", "198.18.0.100", "[] true"},
		{"meet.example.org:4443 node1.example.org stun:meet.example.org", "", "[meet.example.org:4443 node1.example.org stun:meet.example.org] false"},
	} {
		got, changed, err := replaceName(strings.Fields(tt.entries), "meet.example.org", netip.MustParseAddr("198.18.0.100"),
			func() ([]netip.Addr, error) { return parseAddresses(tt.resolved), nil })
		if err != nil || fmt.Sprint(got, changed) != tt.want {
			t.Errorf("%+v: got %v, %t, %v", tt, got, changed, err)
		}
	}
}

func TestJoiningNodeFindsItsPublicAddress(t *testing.T) {
	const none, refusal = "invalid IP <nil>", "--set media.public_addresses"
	for _, tt := range []struct{ inviter, local, answer, want string }{
		{"", "10.0.0.2", "", none},
		{"10.0.0.1", "10.0.0.2", "", none},
		{"198.18.0.1", "10.0.0.2 198.18.0.2", "", none},
		{"198.18.0.1", "10.0.0.2", "198.18.0.2", "198.18.0.2 <nil>"},
		{"198.18.0.1", "10.0.0.2", "", refusal},
		{"198.18.0.1", "10.0.0.2", "198.18.0.1", refusal},
		{"198.18.0.1", "10.0.0.2", "10.0.0.254", refusal},
		{"198.18.0.1:4443", "10.0.0.2", "198.18.0.2", refusal},
	} {
		got := fmt.Sprintln(askPublicAddress(strings.Fields(tt.inviter), parseAddresses(tt.local), func(netip.Addr) ([]netip.Addr, error) {
			if tt.answer == "" {
				return nil, errors.New("timeout")
			}
			return parseAddresses(tt.answer), nil
		}))
		if !strings.Contains(got, tt.want) {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
}
