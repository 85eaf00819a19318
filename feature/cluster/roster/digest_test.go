package roster

import (
	"bytes"
	"encoding/json"
	"net/netip"
	"testing"
)

// Nodes of different releases compare digests. The expected values are those of version 1.2.0.
func TestDigestIsStable(t *testing.T) {
	s := State{
		Members: []Member{member(1, "a"), member(2, "b.example_1"), member(3, "c")},
		Keyring: Keyring{Revision: 2, Keys: [][]byte{bytes.Repeat([]byte{0xfb}, KeySize)}},
	}
	s.Members[0].Addr, s.Members[0].Revision = netip.MustParseAddrPort("192.0.2.1:7946"), 1<<63
	s.Members[1].WitnessOnly, s.Members[1].Removed = true, true
	if got, want := s.Digest(), "9be21510119e"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	// The zone of an address is the only text that Validate does not restrict.
	if err := json.Unmarshal([]byte("\"[fe80::1%<&>\u2028\xff]:7946\""), &s.Members[2].Addr); err != nil {
		t.Fatal(err)
	}
	if got, want := s.Digest(), "fc3bd0ce93f6"; got != want {
		t.Errorf("with a zone: got %s, want %s", got, want)
	}
}
