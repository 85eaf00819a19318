package signaling

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// plaintextLinks is the viewer tokens that hosts have issued for a meeting. The room does not list them, so a host
// reopens or revokes them together, and names them by the roster entry of their broadcast.
type plaintextLinks struct{ room *room }

// isClosed reports whether a present viewer has a link that admits no new viewers. The room's lock is held.
func (l plaintextLinks) isClosed(a *audience) bool {
	restrictions := l.room.admission.getRestrictions()
	if !restrictions.list.FindLink(removal.PlaintextLinks).IsClosed {
		return false
	}
	for _, v := range a.viewers {
		if !v.ended && restrictions.closesToken(v.credential) {
			return true
		}
	}
	return false
}

// hasEntry reports whether an ID is that of the plaintext broadcast. It takes the room's lock.
func (l plaintextLinks) hasEntry(id string) bool {
	l.room.mu.Lock()
	defer l.room.mu.Unlock()
	a := l.room.broadcast.audience
	return a != nil && !a.isEncrypted() && string(a.session.participant) == id
}

// handleRequest revokes or reopens the links for an authorized host. It takes the room's lock.
func (l plaintextLinks) handleRequest(ctx context.Context, op *roomgate.Operation, host *Session, q *wire.ViewerLink) (wire.Reply, *wire.Error) {
	r, removals := l.room, &l.room.admission.removals
	if q.Revoke {
		r.mu.Lock()
		r.broadcast.restrictLinks(wire.AudienceDisconnect)
		r.mu.Unlock()
		host.moderated("revoke-viewer-link", nil)
	} else {
		if refusal := authorizeFeature(ctx, op, host, featureswitch.Broadcasts); refusal != nil {
			return nil, refusal
		}
		r.mu.Lock()
		removals.record(removal.NewOpeningRecord(removal.PlaintextLinks, removals.GetNextTime("", time.Now())))
		r.mu.Unlock()
		host.moderated("reopen-viewer-link", nil)
	}
	_ = removals.storeRecords(ctx, op) // it keeps trying
	r.admission.sweeper.sweep(ctx, op)
	return &wire.ViewerLinkOK{}, nil
}
