// Package whiprelay is the contract by which the WHIP frontend passes a publisher on to a streaming
// connector, if the meeting refuses plaintext. The connector terminates the publisher's media and
// encrypts it end to end; the appliance relays only the SDP.
package whiprelay

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/signaling/credential"
)

// SessionPrefix begins the last segment of the URL of a connector's session.
const SessionPrefix = "c_"

// ErrNoConnector means that no approved connector accepts encoders.
var ErrNoConnector = errors.New("no approved streaming connector accepts encoders")

// PlaintextError wraps the refusal of an authorized publisher whom a connector could bring in.
type PlaintextError struct {
	Refusal    error
	Room, Name string // canonical, and valid
	Credential credential.Credential
}

func (e *PlaintextError) Error() string { return e.Refusal.Error() }
func (e *PlaintextError) Unwrap() error { return e.Refusal }

// Offer is the offer of an authorized publisher.
type Offer struct {
	Token      string // the publisher's bearer token
	Room, Name string
	Screen     bool
	SDP        string
	Session    Session
	Credential credential.Credential
}

// Session names a publisher's session.
type Session struct {
	ID        string
	TokenHash []byte // of the bearer token, which every request must repeat
}

// Connector reaches the streaming connectors.
type Connector interface {
	// Publish returns the answer. A refusal is ErrNoConnector or a *wire.Error.
	Publish(ctx context.Context, o Offer) (answer string, err error)
	// FindSession reports whether a session exists, and ends it if asked to.
	FindSession(ctx context.Context, s Session, end bool) bool
}
