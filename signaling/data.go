package signaling

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// allowsData reports whether a participant may open data channels. A refusal does not prevent the join.
func (c *Config) allowsData(ctx context.Context, p Principal) (bool, error) {
	if c.DataBytes == 0 || p.application != nil && !p.application.Permissions.Data {
		return false, nil
	}
	err := c.Policy.Data(ctx, p)
	var refusal *wire.Error
	if errors.As(err, &refusal) {
		return false, nil
	}
	return err == nil, err
}

// openData gives the client data channels after it has joined.
func (m *mediaSession) openData(ctx context.Context, op *roomgate.Operation) (wire.Reply, *wire.Error) {
	if !m.dataAllowed {
		return nil, refuse(wire.Forbidden, "data channels are not available to this participant", "check limits.dataBytes in join.ok")
	}
	endpoint, unlock, refusal := m.lockEndpoint(ctx, op) // they may be muted, from the moment on at which they are there
	if refusal != nil {
		return nil, refusal
	}
	defer unlock()
	if err := endpoint.OpenData(ctx); err != nil {
		return nil, m.room.svc.public(err, "open data channels")
	}
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	if !m.session.ended && m.data == "" {
		m.data = wire.DataOpen
		m.room.broadcast.refreshProgram()
		m.session.report(&wire.Updated{Participant: m.session.describe()})
	}
	return &wire.DataOK{}, nil
}

// muteData lets nothing of what the session sends on data channels through, or everything again, until a host says otherwise.
func (m *mediaSession) muteData(ctx context.Context, op *roomgate.Operation, muted bool) *wire.Error {
	endpoint, unlock, refusal := m.lockEndpoint(ctx, op)
	if refusal != nil {
		return refusal
	}
	defer unlock()
	if err := endpoint.MuteData(ctx, muted); err != nil {
		return m.room.svc.public(err, "mute data")
	}
	state := wire.DataOpen
	if muted {
		state = wire.DataMuted
	}
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	if !m.session.ended && m.data != state {
		m.data = state
		m.session.report(&wire.Updated{Participant: m.session.describe()})
	}
	return nil
}

// dataClosed tells the client that the media side has closed a channel. The room's lock is held.
func (m *mediaSession) dataClosed(c *sfu.DataClosed) {
	e := &wire.DataClosed{Label: c.Label, From: c.From, Reason: wire.DataReason(c.Reason), Restarted: c.Restarted}
	m.session.sendEvent(e)
	if (e.Reason == wire.DataEvicted || e.Reason == wire.DataMoved && !e.Restarted) && m.data != "" {
		m.data = ""
		m.session.report(&wire.Updated{Participant: m.session.describe()})
	}
}
