package roster

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"pgregory.net/rapid"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
)

func member(n int, name node.ID) Member {
	return Member{Key: pki.KeyID(fmt.Sprintf("%032x", n)), Name: name, Admitted: int64(n % 4)}
}

// Nodes make changes while they exchange states in any order. Afterwards they agree, no name is held
// twice, and no removal is undone.
func TestReplicasConverge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		first := NewState(member(0, "a"))
		replicas := []State{first, first, first}
		removed := map[pki.KeyID]bool{}
		for step := range rapid.IntRange(0, 30).Draw(t, "steps") {
			s := &replicas[rapid.IntRange(0, 2).Draw(t, "replica")]
			m := rapid.SampledFrom(s.Members).Draw(t, "member")
			switch rapid.IntRange(0, 4).Draw(t, "change") {
			case 0:
				*s = s.With(member(step+1, rapid.SampledFrom([]node.ID{"a", "b", "c"}).Draw(t, "name")))
			case 1:
				m.Removed, removed[m.Key] = true, true
				*s = s.With(m)
			case 2:
				m.Addr, m.Revision = netip.AddrPortFrom(netip.IPv6Loopback(), uint16(step)), m.Revision+1
				*s = s.With(m)
			case 3:
				*s = s.WithKeys(bytes.Repeat([]byte{byte(step)}, KeySize))
			case 4:
				*s = s.Merge(rapid.SampledFrom(replicas).Draw(t, "from"))
			}
		}
		for range 2 {
			for i := range replicas {
				for _, other := range replicas {
					replicas[i] = replicas[i].Merge(other)
				}
			}
		}
		for _, s := range replicas {
			if err := s.Validate(); err != nil || s.Digest() != replicas[0].Digest() {
				t.Fatalf("diverged or invalid: %v", err)
			}
			names := map[node.ID]bool{}
			for _, m := range s.Active() {
				if names[m.Name] || removed[m.Key] {
					t.Fatalf("%+v is active", m)
				}
				names[m.Name] = true
			}
		}
	})
}

func TestEarlierAdmissionKeepsName(t *testing.T) {
	s := NewState(member(0, "a"))
	if m, _ := s.With(member(3, "b")).Merge(s.With(member(5, "b"))).Named("b"); m != member(5, "b") {
		t.Errorf("got %+v", m)
	}
}

func TestFileKeepsLastValidState(t *testing.T) {
	dir, want := t.TempDir(), NewState(member(0, "a"))
	f, err := Create(dir, want)
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Update(func(s State) (State, error) { return s.WithKeys([]byte("short")), nil }); err == nil {
		t.Error("saved an invalid key")
	}
	if reopened, err := Open(dir); err != nil || reopened.State().Digest() != want.Digest() || f.State().Digest() != want.Digest() {
		t.Errorf("the state changed: %v", err)
	}
	if err := os.WriteFile(filepath.Join(dir, FileName), []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(dir); err == nil {
		t.Error("opened an empty state")
	}
}

func FuzzMerge(f *testing.F) {
	own := NewState(member(0, "a"))
	seed, _ := json.Marshal(own.With(member(1, "b")))
	f.Add(seed)
	f.Fuzz(func(t *testing.T, text []byte) {
		var received State
		if json.Unmarshal(text, &received) != nil || received.Validate() != nil {
			return
		}
		merged := own.Merge(received)
		if err := merged.Validate(); err != nil || merged.Merge(received).Digest() != merged.Digest() {
			t.Errorf("invalid or not idempotent: %v", err)
		}
	})
}
