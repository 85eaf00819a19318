// Package roster keeps the durable state that all nodes of a cluster share: the admitted and removed
// nodes with their last addresses, and the gossip keys.
//
// Start with [Create] or [Open]. The state is a conflict-free replicated data type: nodes that have
// merged each other's [State], in any order, hold the same one. It needs neither the database nor
// a quorum, so that a node can start, and a witness can run, without them.
package roster

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
)

const (
	// KeySize is the size of a gossip key (AES-256).
	KeySize = 32
	// MaxMembers limits the entries of a State, including those of removed nodes.
	MaxMembers = 10_000
	// MaxEncodedSize bounds the JSON encoding of a State.
	MaxEncodedSize = 4 << 20

	maxKeys = 16
)

// Member is a node that was admitted to the cluster.
type Member struct {
	Key         pki.KeyID `json:"key"`
	Name        node.ID   `json:"name"`
	WitnessOnly bool      `json:"witnessOnly,omitempty"`
	Admitted    int64     `json:"admitted"` // Unix milliseconds; of two members with one name, the earlier stays
	Removed     bool      `json:"removed,omitempty"`

	Addr     netip.AddrPort `json:"addr"`
	Revision uint64         `json:"revision"` // of Addr, which only the node itself changes
}

// Keyring is the set of gossip keys. The higher revision replaces the lower.
type Keyring struct {
	Revision uint64   `json:"revision"`
	Keys     [][]byte `json:"keys"` // the first encrypts; all decrypt
}

// State is the shared state. Treat it as immutable.
type State struct {
	Members []Member `json:"members"` // sorted by Key
	Keyring Keyring  `json:"keyring"`
}

// NewKey generates a gossip key.
func NewKey() []byte {
	key := make([]byte, KeySize)
	rand.Read(key)
	return key
}

// NewState returns the state of a new cluster.
func NewState(first Member) State {
	return State{Members: []Member{first}, Keyring: Keyring{Revision: 1, Keys: [][]byte{NewKey()}}}
}

// Validate checks a state that was read from a file or received from a peer.
func (s State) Validate() error {
	if n := len(s.Members); n == 0 || n > MaxMembers {
		return fmt.Errorf("roster: %d members, want 1 to %d", n, MaxMembers)
	}
	for i, m := range s.Members {
		if err := pki.CheckName(m.Name); err != nil {
			return fmt.Errorf("roster: %w", err)
		}
		if !m.Key.Valid() || i > 0 && s.Members[i-1].Key >= m.Key {
			return fmt.Errorf("roster: node %s has an invalid, repeated or unsorted key ID", m.Name)
		}
	}
	keys := s.Keyring.Keys
	if len(keys) == 0 || len(keys) > maxKeys || slices.ContainsFunc(keys, func(k []byte) bool { return len(k) != KeySize }) {
		return errors.New("roster: invalid gossip keys")
	}
	return nil
}

// Find returns the member with a key, even if it was removed.
func (s State) Find(key pki.KeyID) (Member, bool) {
	i, ok := slices.BinarySearchFunc(s.Members, key, func(m Member, k pki.KeyID) int { return cmp.Compare(m.Key, k) })
	if !ok {
		return Member{}, false
	}
	return s.Members[i], true
}

// Active returns the members that were not removed.
func (s State) Active() []Member {
	return slices.DeleteFunc(slices.Clone(s.Members), func(m Member) bool { return m.Removed })
}

// Named returns the active member with a name.
func (s State) Named(name node.ID) (Member, bool) {
	i := slices.IndexFunc(s.Members, func(m Member) bool { return m.Name == name && !m.Removed })
	if i < 0 {
		return Member{}, false
	}
	return s.Members[i], true
}

// With returns the state with m merged into it.
func (s State) With(m Member) State { return s.Merge(State{Members: []Member{m}, Keyring: s.Keyring}) }

// WithKeys returns the state with a new revision of the keyring. Duplicates are dropped.
func (s State) WithKeys(keys ...[]byte) State {
	next := Keyring{Revision: s.Keyring.Revision + 1}
	for _, key := range keys {
		if len(next.Keys) < maxKeys && !slices.ContainsFunc(next.Keys, func(k []byte) bool { return bytes.Equal(k, key) }) {
			next.Keys = append(next.Keys, key)
		}
	}
	s.Keyring = next
	return s
}

// Merge returns the combination of two states.
func (s State) Merge(other State) State {
	if cmp.Or(cmp.Compare(other.Keyring.Revision, s.Keyring.Revision), slices.CompareFunc(other.Keyring.Keys, s.Keyring.Keys, bytes.Compare)) > 0 {
		s.Keyring = other.Keyring
	}
	all := slices.Concat(s.Members, other.Members)
	slices.SortFunc(all, func(a, b Member) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(b.Revision, a.Revision), b.Addr.Compare(a.Addr))
	})
	s.Members = nil
	for _, m := range all {
		if n := len(s.Members); n > 0 && s.Members[n-1].Key == m.Key {
			s.Members[n-1].Removed = s.Members[n-1].Removed || m.Removed
		} else {
			s.Members = append(s.Members, m)
		}
	}
	// Two nodes that could not reach each other may each have admitted a node of the same name.
	holder := map[node.ID]*Member{}
	for i := range s.Members {
		m := &s.Members[i]
		switch earlier := holder[m.Name]; {
		case m.Removed:
		case earlier == nil:
			holder[m.Name] = m
		case m.Admitted < earlier.Admitted:
			earlier.Removed, holder[m.Name] = true, m
		default:
			m.Removed = true
		}
	}
	return s
}

// Digest returns a short hash, by which nodes notice that their states differ.
func (s State) Digest() string {
	text, _ := json.Marshal(s) // cannot fail for these types
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:6])
}
