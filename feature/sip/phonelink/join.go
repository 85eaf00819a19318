package phonelink

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Join enters the ticket's meeting as a telephone. It blocks while the caller is in the waiting
// room, which cfg.Lobby reports. The caller sets Name, Publish and the other options of cfg; Join
// sets the address, the credentials, Knock, Rejoin, E2EE and Plaintext. Media must therefore go through
// WriteFrame and ReadFrame, whatever the meeting's policy.
//
// Pass an error, and later that of Client.Err, to ReasonOf.
func (l *Link) Join(ctx context.Context, t Ticket, cfg client.Config) (*client.Client, error) {
	return l.JoinWithKey(ctx, t, nil, cfg)
}

// JoinWithKey is Join with the Ed25519 seed of the call's leaves, by which the host's client
// recognizes the call after it has moved to another gateway.
func (l *Link) JoinWithKey(ctx context.Context, t Ticket, callKey []byte, cfg client.Config) (*client.Client, error) {
	cfg.URL, cfg.TLS, cfg.Dial = l.cfg.URL, l.cfg.TLS, l.cfg.Dial
	if cfg.Dial == nil {
		cfg.Dial = l.peer.SelectTunnel(ctx)
	}
	cfg.Room, cfg.Token, cfg.Knock, cfg.Rejoin, cfg.E2EE = t.Room, t.Token, true, true, client.E2EEPreferred
	cfg.Plaintext = true // a call is never encrypted end to end, and a caller has no means to consent
	if t.Required {
		cfg.E2EE = client.E2EERequired
	}
	if l.account != nil {
		member := connectorauth.NewMember(l.account)
		member.CallKey, member.HTTP = callKey, l.http
		cfg.Connector = member
	}
	return client.Join(ctx, cfg)
}

func classifyClientError(err error) Reason {
	if refused, ok := errors.AsType[*wire.Error](err); ok {
		switch refused.Code {
		case wire.RoomLocked:
			return Locked
		case wire.RoomClosed:
			return Ended
		case wire.RoomFull:
			return Full
		case wire.NotFound:
			return Unknown
		case wire.Forbidden:
			return ZeroTrust
		}
	}
	switch {
	case errors.Is(err, client.ErrEnded), errors.Is(err, client.ErrLobbyClosed):
		return Ended
	case errors.Is(err, client.ErrTurnedAway):
		return Denied
	case errors.Is(err, client.ErrRemoved):
		return Removed
	}
	return Unavailable
}
