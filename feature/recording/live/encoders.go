package live

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/streamkey"
	"github.com/sotto-edge/sotto/signaling/streamtoken"
	"github.com/sotto-edge/sotto/signaling/whiprelay"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Encoders authorizes the encoders that publish through streaming connectors. It implements
// whiprelay.Connector.
type Encoders struct {
	connectors *Connectors
	tokens     *signaling.Tokens
	checker    credential.Checker
	rooms      *signaling.Rooms
	roomIDs    *id.Rooms
}

// ServeEncoders answers the connectors' requests for tickets.
func ServeEncoders(m *Manager, rooms *signaling.Rooms, roomIDs *id.Rooms) *Encoders {
	e := &Encoders{connectors: m.Connectors, tokens: m.cfg.Tokens, checker: m.cfg.Credentials, rooms: rooms, roomIDs: roomIDs}
	m.Hub.Handle(streamlink.EncoderPath, rpc.NewHandler(streamlink.NewServer(), e.authorize))
	return e
}

func (e *Encoders) authorize(ctx context.Context, c streamlink.Credentials) (streamlink.Encoder, error) {
	if room, ok := e.roomIDs.Resolve(c.Room); ok && streamkey.IsKey(c.Token) {
		c.Room = room
	}
	room, err := e.rooms.Lookup(ctx, c.Room)
	if err != nil {
		return streamlink.Encoder{}, err
	}
	presented, name, err := e.verifyBearer(ctx, c.Token, room)
	if err != nil {
		return streamlink.Encoder{}, err
	}
	return e.issueTicket(ctx, presented, c.Token, room, cmp.Or(strings.TrimSpace(name), strings.TrimSpace(e2eeformat.SanitizeName(c.Name)), "Live"))
}

// verifyBearer returns the credential and the display name of a stream key or token.
func (e *Encoders) verifyBearer(ctx context.Context, bearer, room string) (credential.Credential, string, error) {
	if streamkey.IsKey(bearer) {
		return streamkey.Verify(ctx, e.tokens.Signer, e.checker.Grants, bearer, room)
	}
	p, err := e.tokens.Ingest(ctx, bearer, room)
	if err != nil {
		return credential.Credential{}, "", err
	}
	return credential.FromClaims(credential.ReadClaims(e.tokens.Signer, bearer, token.Ingest, token.Host, token.Join)), p.Name, nil
}

func (e *Encoders) issueTicket(ctx context.Context, c credential.Credential, bearer, room, name string) (streamlink.Encoder, error) {
	job := streamtoken.Job{ID: id.New(""), Room: room, Ingest: true, Credential: c}
	if apptoken.IsToken(bearer) {
		t, err := apptoken.Keys{Signer: e.tokens.Signer}.Verify(bearer, time.Now())
		if err != nil {
			return streamlink.Encoder{}, &wire.Error{Code: wire.Unauthorized, Message: err.Error()}
		}
		job.Application, job.Metadata, job.Credential = t.NewSession(), t.Metadata, t.Key.NewCredential()
	}
	// Without the database, the meeting's node still checks the ticket.
	if err := e.checker.Check(ctx, room, job.Credential); err != nil && !errors.Is(err, signaling.ErrDatabaseUnavailable) {
		return streamlink.Encoder{}, err
	}
	text, err := streamtoken.Issue(e.tokens.Signer, job)
	return streamlink.Encoder{Ticket: streamlink.Ticket{Room: room, Token: text}, Name: name, KeyID: streamkey.FindGrantID(c)}, err
}

func (e *Encoders) listConnectors(ctx context.Context) []streamlink.Connector {
	return slices.DeleteFunc(e.connectors.Ask(ctx, Query{}).Connectors, func(c streamlink.Connector) bool { return !c.AcceptsEncoders })
}

// Publish implements whiprelay.Connector.
func (e *Encoders) Publish(ctx context.Context, o whiprelay.Offer) (answer string, err error) {
	encoder, err := e.issueTicket(ctx, o.Credential, o.Token, o.Room, o.Name)
	if err != nil {
		return "", err
	}
	encoder.Screen, err = o.Screen, whiprelay.ErrNoConnector
	for _, c := range e.listConnectors(ctx) {
		if !c.Certified {
			continue
		}
		failure := e.connectors.Call(ctx, c, streamlink.PublishPath, streamlink.Publish{Encoder: encoder, Offer: o.SDP, Session: o.Session}, &answer)
		if failure == nil {
			return answer, nil
		}
		busy, ok := errors.AsType[*admin.UnavailableError](failure)
		if !ok {
			return "", &wire.Error{Code: wire.BadRequest, Message: failure.Error()}
		}
		err = &wire.Error{Code: wire.Unavailable, Message: busy.Reason, Hint: "try again later", RetryAfterMs: 10_000}
	}
	return "", err
}

// FindSession implements whiprelay.Connector.
func (e *Encoders) FindSession(ctx context.Context, s whiprelay.Session, end bool) bool {
	return slices.ContainsFunc(e.listConnectors(ctx), func(c streamlink.Connector) (found bool) {
		return e.connectors.Call(ctx, c, streamlink.SessionPath, streamlink.SessionQuery{Session: s, End: end}, &found) == nil && found
	})
}
