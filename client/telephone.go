package client

import (
	"context"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/internal/e2ee"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// DialOut calls a telephone into the meeting and returns the call's ID. *wire.CallChanged events
// report its progress. It requires the host role. With end-to-end encryption, the call also consents
// to giving the meeting's keys to the SIP gateway while that telephone is present.
func DialOut(ctx context.Context, c *Client, number string) (call string, err error) {
	s, err := c.liveSession(ctx)
	if err != nil {
		return "", err
	}
	call = id.New("c_")
	s.allowTelephones(e2ee.DialConsentLifetime, call)
	if _, err = requestOn[*wire.DialOK](ctx, s, &wire.Dial{Call: call, Number: number}); err != nil {
		s.allowTelephones(0, call)
		return "", err
	}
	return call, nil
}

// CancelDialOut gives up a call that has not been answered.
func CancelDialOut(ctx context.Context, c *Client, call string) error {
	_, err := request[*wire.CancelDialOK](ctx, c, &wire.CancelDial{Call: call})
	return err
}

// AdmitTelephones admits callers from the lobby, by the knock IDs of entries of Client.Waiting whose
// field Telephone or Connector is set. With end-to-end encryption it consents to giving the meeting's keys to the
// SIP gateway while those callers are present. Client.Admit gives no such consent: a caller then
// causes a fallback, or keeps waiting if the meeting allows none. It requires the host role.
func AdmitTelephones(ctx context.Context, c *Client, knocks ...string) error {
	s, err := c.liveSession(ctx)
	if err != nil {
		return err
	}
	for part := range slices.Chunk(knocks, wire.MaxTracks) {
		admissions := slices.Clone(part)
		for _, k := range s.room.waiting() {
			if i := slices.Index(part, k.Knock); i >= 0 {
				admissions[i] = e2ee.NameAdmission(k.Connector, k.Knock)
			}
		}
		s.allowTelephones(e2ee.AdmitConsentLifetime, admissions...)
		if _, err = requestOn[*wire.AdmitOK](ctx, s, &wire.Admit{Knocks: part, Connectors: true}); err != nil {
			s.allowTelephones(0, admissions...)
			return err
		}
	}
	return nil
}

// MayDecrypt reports whether the session of a stream has, or can get, the keys of an end-to-end
// encrypted meeting. It is false without encryption, and for a telephone that no host has admitted
// as a connector.
func MayDecrypt(stream *Stream) bool {
	s := stream.slot.m.session
	return s.encryption != nil && !e2ee.IsPlaintextConnector(s.room.self, s.connector)
}

func (s *session) allowTelephones(lifetime time.Duration, admissions ...string) {
	if s.encryption != nil {
		e2ee.AllowTelephones(s.encryption.group, lifetime, admissions...)
	}
}

// SendCommand implements audioport.Session.
func (p *portSession) SendCommand(ctx context.Context, command wire.TelephoneCommand) (*wire.TelephoneCommandOK, error) {
	return requestOn[*wire.TelephoneCommandOK](ctx, p.session, &command)
}
