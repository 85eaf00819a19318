package connectorauth

import (
	"net/http"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
)

// A Member is a connector that takes part in one meeting through package client. A client with
// one in its Config presents its certificate.
type Member struct {
	*Account
	// Destination is where a stream out or the speech for captions goes, for the credential.
	Destination string
	// Captions is set by client.Join for a captions connector.
	Captions CaptionSession
	// CallKey, if not nil, is the Ed25519 seed of all leaves of one telephone call.
	CallKey []byte
	// HTTP, if not nil, fetches the trust roots, so that members can share its connections.
	HTTP  *http.Client
	inbox atomic.Pointer[connectorcert.Inbox]
}

// NewMember returns a Member for one call of client.Join.
func NewMember(account *Account) *Member { return &Member{Account: account} }

// StartSession returns the inbox of a new signaling session, which Open uses from then on.
func (m *Member) StartSession(room, participant, host string) (*connectorcert.Inbox, error) {
	inbox, err := connectorcert.NewInbox(room, participant, host)
	m.inbox.Store(inbox)
	return inbox, err
}

// Open returns a secret that the admitting host sealed for the current session. It fails until the
// client has entered the group.
func (m *Member) Open(purpose string, sealed []byte) ([]byte, error) {
	inbox := m.inbox.Load()
	if inbox == nil {
		return nil, connectorcert.ErrSecret
	}
	return inbox.Open(purpose, sealed)
}
