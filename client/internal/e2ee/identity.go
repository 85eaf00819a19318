package e2ee

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/attestation"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
)

// maxHeadStart is how long before this client the members that it finds in the meeting may have
// joined.
const maxHeadStart = 24 * time.Hour

// ErrNotMember means that a participant has no leaf in the client's current epoch.
var ErrNotMember = errors.New("client: the participant is not in the encrypted group")

// A Prover proves that a new leaf belongs to the client's account. It must not block.
type Prover func(attestation.Leaf) (*attestation.Proof, error)

// An IdentityClaim is a member's proof of an account, not yet verified.
type IdentityClaim struct {
	Leaf attestation.Leaf
	// Proof is JSON, or nil for a guest.
	Proof []byte
	// Joined is the time at which the attestation must have been valid.
	Joined time.Time
}

// joinTimes records when participants were first seen, in the roster or in the group.
type joinTimes struct {
	at                    map[string]time.Time
	seenRoster, seenGroup bool
}

func (j *joinTimes) noteRoster(ids []string, now time.Time) { j.note(ids, &j.seenRoster, now) }

// noteGroup also forgets the participants that are in neither the group nor the roster.
func (j *joinTimes) noteGroup(group map[uint32]string, roster map[string]bool, now time.Time) {
	ids := slices.Sorted(maps.Values(group))
	j.note(ids, &j.seenGroup, now)
	maps.DeleteFunc(j.at, func(id string, _ time.Time) bool {
		_, isMember := slices.BinarySearch(ids, id)
		return !isMember && !roster[id]
	})
}

func (j *joinTimes) note(ids []string, seen *bool, now time.Time) {
	if j.at == nil {
		j.at = map[string]time.Time{}
	}
	if !*seen {
		*seen, now = true, now.Add(-maxHeadStart)
	}
	for _, id := range ids {
		if _, known := j.at[id]; !known {
			j.at[id] = now
		}
	}
}

// encodeCredential returns the credential of a new leaf.
func (m *membership) encodeCredential(signatureKey []byte) (_ []byte, err error) {
	if m.self.Certificate, err = m.connector.proveLeaf(m, signatureKey); err != nil {
		return nil, err
	}
	if m.prove == nil {
		return m.self.Encode()
	}
	proof, err := m.prove(attestation.Leaf{Room: m.room, Participant: m.self.Participant, SignatureKey: signatureKey})
	if err != nil {
		return nil, err
	}
	credential, err := e2eeformat.EncodeObject(struct {
		e2eeformat.Credential
		Identity *attestation.Proof `json:"identity"`
	}{m.self, proof})
	if err == nil {
		_, err = e2eeformat.ParseCredential(credential) // enforces the size limit
	}
	return credential, err
}

// identityClaim returns what a member of the current epoch claims.
func (m *membership) identityClaim(participant string) (IdentityClaim, error) {
	if m.current == nil {
		return IdentityClaim{}, ErrNotMember
	}
	i := slices.IndexFunc(m.current.members, func(other member) bool { return other.Participant == participant })
	if i < 0 {
		return IdentityClaim{}, ErrNotMember
	}
	leaf := m.current.members[i].leaf
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(leaf.Credential, &fields); err != nil {
		return IdentityClaim{}, err
	}
	return IdentityClaim{
		Leaf:  attestation.Leaf{Room: m.room, Participant: participant, SignatureKey: slices.Clone(leaf.SignatureKey)},
		Proof: fields["identity"],
	}, nil
}

// SetProver makes the client present an account. Call it before Start.
func (s *Session) SetProver(p Prover) { s.membership.prove = p }

// IdentityClaim returns what a member claims, for the caller to verify without the Session's lock.
func (s *Session) IdentityClaim(participant string) (IdentityClaim, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	claim, err := s.membership.identityClaim(participant)
	claim.Joined = s.joinTimes.at[participant]
	return claim, err
}
