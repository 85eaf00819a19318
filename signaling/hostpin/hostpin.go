// Package hostpin stores the PINs with which hosts identify themselves on a telephone.
//
// [Create] gives a room its one PIN, and [Verify] checks a guess. The budget of wrong guesses is in the
// same record, so it holds across gateways, nodes and restarts. The database needs sharedstate.Domain.
package hostpin

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"math/big"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/credential"
)

const (
	namePrefix = "host-pin/"
	// A room allows guessBurst wrong PINs, and regains one every guessInterval.
	guessBurst    = 10
	guessInterval = 10 * time.Minute
)

// Record is a room's PIN. The zero value means that it has none.
type Record struct {
	// Proof is a secret for the gateway of a caller who has entered the PIN.
	Proof      string                `json:"proof"`
	Digest     []byte                `json:"digest"`
	Credential credential.Credential `json:"credential"` // of the host that created it
	ExpiresAt  time.Time             `json:"expiresAt"`
	RecoversAt time.Time             `json:"recoversAt,omitzero"` // when the budget is full again
}

// Verdict is the result of a guess.
type Verdict uint8

// The verdicts.
const (
	Wrong Verdict = iota
	Right
	Limited // the guess was not checked
)

// Create replaces a room's PIN with eight random digits, and returns them.
func Create(tx *store.Tx, signer *token.Signer, room string, c credential.Credential, expiresAt time.Time) (string, error) {
	number, err := rand.Int(rand.Reader, big.NewInt(1e8))
	if err != nil {
		return "", err
	}
	pin, r := fmt.Sprintf("%08d", number), Record{Proof: id.Secret(), Credential: c, ExpiresAt: expiresAt}
	if r.Digest, err = r.computeDigest(signer, pin); err != nil {
		return "", err
	}
	return pin, sharedstate.Put(tx, namePrefix+room, r, expiresAt)
}

// Load returns a room's record, unless it has expired.
func Load(tx *store.Tx, room string, now time.Time) (r Record, err error) {
	_, err = sharedstate.Get(tx, namePrefix+room, now, &r)
	return r, err
}

// Delete removes a room's PIN, if it has one.
func Delete(tx *store.Tx, room string) error {
	_, err := sharedstate.Delete(tx, namePrefix+room)
	return err
}

// Verify checks a guess, and charges a wrong one to the room's budget.
func Verify(tx *store.Tx, signer *token.Signer, room, pin string, now time.Time) (Record, Verdict, error) {
	r, err := Load(tx, room, now)
	if err != nil || r.Proof == "" {
		return Record{}, Wrong, err
	}
	debt := max(0, r.RecoversAt.Sub(now)) + guessInterval
	if debt > guessBurst*guessInterval {
		return Record{}, Limited, nil
	}
	if digest, err := r.computeDigest(signer, pin); err == nil && hmac.Equal(digest, r.Digest) {
		return r, Right, nil
	}
	r.RecoversAt = now.Add(debt)
	return Record{}, Wrong, sharedstate.Put(tx, namePrefix+room, r, r.ExpiresAt)
}

// computeDigest hashes a deterministic signature, so that a copy of the database does not allow trying
// all PINs.
func (r Record) computeDigest(signer *token.Signer, pin string) ([]byte, error) {
	signed, err := signer.Sign(token.Claims{Audience: "host-pin", ID: r.Proof, Subject: pin, Expires: r.ExpiresAt})
	digest := sha256.Sum256([]byte(signed))
	return digest[:], err
}
