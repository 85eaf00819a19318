package cascade

import (
	"context"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/roomgate"
)

// localEndpoint is an endpoint on the owner. It announces its changes to the meeting's edges.
type localEndpoint struct {
	signaling.Endpoint
	media *Media
	room  string
	id    sfu.ParticipantID
}

func (m *Media) wrapLocal(room string, id sfu.ParticipantID, e signaling.Endpoint) *localEndpoint {
	l := &localEndpoint{Endpoint: e, media: m, room: room, id: id}
	l.announce()
	return l
}

func (l *localEndpoint) announce() {
	if mt := l.media.findMeeting(l.room); mt != nil {
		mt.announceLocal(l.id)
	}
}

func (l *localEndpoint) Publish(ctx context.Context, op *roomgate.Operation, p sfu.Publish) (sfu.TrackID, error) {
	defer l.announce()
	return l.Endpoint.Publish(ctx, op, p)
}

func (l *localEndpoint) Unpublish(ctx context.Context, op *roomgate.Operation, t sfu.TrackID) error {
	defer l.announce()
	return l.Endpoint.Unpublish(ctx, op, t)
}

func (l *localEndpoint) SetCircle(ctx context.Context, op *roomgate.Operation, name string) error {
	defer l.announce()
	return l.Endpoint.SetCircle(ctx, op, name)
}

func (l *localEndpoint) SetMuted(ctx context.Context, op *roomgate.Operation, t sfu.TrackID, muted bool) error {
	defer l.announce()
	return l.Endpoint.SetMuted(ctx, op, t, muted)
}

func (l *localEndpoint) Answer(ctx context.Context, op *roomgate.Operation, number int, a sfu.Answer) error {
	defer l.announce()
	return l.Endpoint.Answer(ctx, op, number, a)
}

func (l *localEndpoint) Close() error {
	defer l.announce()
	return l.Endpoint.Close()
}
