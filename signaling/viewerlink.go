package signaling

import (
	"context"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// linkGrace is how long a viewer link lasts without a leaf, so that a lone host can reload the page.
	linkGrace = time.Minute
	// keyWait bounds a request for the next wrapped key. It is below the idle timeouts of common proxies.
	keyWait = 10 * time.Second
)

// roomViewerLink connects the encrypted viewer link of a room's group to the room's broadcast
// (docs/reference/e2ee-protocol.md#viewer-links). The link's audience exists for as long as the link,
// with or without viewers, and its roster entry has the link's ID. The room's lock guards the state.
type roomViewerLink struct {
	room     *room
	epoch    int64         // of the newest wrapped key
	keyAdded chan struct{} // closed when there is a newer one; nil if nothing waits for it
	expiry   *time.Timer   // runs while the link has no leaf
}

// findAudience returns the audience of the link with that ID, or nil. The room's lock is held.
func (l *roomViewerLink) findAudience(id string) *audience {
	if a := l.room.broadcast.audience; a != nil && a.isEncrypted() && string(a.session.participant) == id {
		return a
	}
	return nil
}

func (l *roomViewerLink) handleRequest(ctx context.Context, op *roomgate.Operation, host *Session, q *wire.ViewerLink) (wire.Reply, *wire.Error) {
	if refusal := host.authorizeModeration(ctx, op); refusal != nil {
		return nil, refusal
	}
	if refusal := host.limitRoomEvents(); refusal != nil {
		return nil, refusal
	}
	if links := (plaintextLinks{l.room}); (q.Revoke || q.Reopen) && links.hasEntry(q.Link) {
		return links.handleRequest(ctx, op, host, q)
	}
	if !e2eeformat.IsViewerLinkID(q.Link) {
		return nil, refuse(wire.BadRequest, "field link: want the ID of a viewer link", "")
	}
	if q.Revoke {
		l.room.mu.Lock()
		l.recordRevocation(q.Link) // also of a link that no host has registered since a restart
		l.room.mu.Unlock()
		if l.revoke(q.Link) {
			host.moderated("revoke-viewer-link", nil)
		}
		_ = l.room.admission.removals.storeRecords(ctx, op) // a host must be able to revoke while the database is down
		return &wire.ViewerLinkOK{}, nil
	}
	if refusal := authorizeFeature(ctx, op, host, featureswitch.Broadcasts); refusal != nil {
		return nil, refusal
	}
	if q.Reopen {
		return l.reopen(ctx, op, host, q.Link)
	}
	l.revoke(l.findOrphan())
	if refusal := l.create(host, q); refusal != nil {
		return nil, refusal
	}
	host.moderated("create-viewer-link", nil)
	return &wire.ViewerLinkOK{}, nil
}

// reopen lets a link admit new viewers again after a removal.
func (l *roomViewerLink) reopen(ctx context.Context, op *roomgate.Operation, host *Session, id string) (wire.Reply, *wire.Error) {
	r, removals := l.room, &l.room.admission.removals
	r.mu.Lock()
	exists := l.findAudience(id) != nil
	if exists && removals.FindLink(id).IsClosed {
		removals.record(removal.NewOpeningRecord(id, removals.GetNextTime("", time.Now())))
		r.broadcast.followPolicy()
	}
	r.mu.Unlock()
	if !exists {
		return nil, refuseUnknownLink()
	}
	host.moderated("reopen-viewer-link", nil)
	_ = removals.storeRecords(ctx, op) // it keeps trying
	return &wire.ViewerLinkOK{}, nil
}

// findOrphan returns the ID of a link whose secret no participant has, or "".
func (l *roomViewerLink) findOrphan() string {
	l.room.mu.Lock()
	defer l.room.mu.Unlock()
	if link := &l.room.encryption.group.Link; link.IsOrphaned() {
		return link.ID()
	}
	return ""
}

func (l *roomViewerLink) create(host *Session, q *wire.ViewerLink) *wire.Error {
	r := l.room
	if !r.retain() { // the reference of the roster entry
		return refuseMoved()
	}
	a, refusal := l.openAudience(host, q, r.admission.merge.noteCut())
	if refusal != nil {
		r.svc.exit(r)
		return refusal
	}
	r.svc.register(a.session)
	go r.broadcast.updateViewers(a) // stop waits for it
	return nil
}

func (l *roomViewerLink) openAudience(host *Session, q *wire.ViewerLink, cutOff bool) (*audience, *wire.Error) {
	r, id := l.room, q.Link
	r.mu.Lock()
	defer r.mu.Unlock()
	link := &r.encryption.group.Link
	switch refusal := link.CheckCreate(string(host.participant)); {
	case r.closed:
		return nil, refuseEnding()
	case r.broadcast.excludesViewer(credential.Credential{}):
		return nil, refuseViewers()
	case l.hasEnded(id, q.Restore):
		return nil, refuse(wire.Forbidden, "this viewer link was revoked, or its meeting has ended", "create a link with a new secret")
	case refusal != nil:
		return nil, refusal
	case r.broadcast.audience != nil || r.members[sfu.ParticipantID(id)] != nil:
		return nil, refuse(wire.Conflict, "the previous broadcast is ending", "try again")
	}
	sess := r.broadcast.newRosterEntry()
	sess.participant = sfu.ParticipantID(id)
	sess.principal.credential = r.admission.access.bind(host.principal.credential)
	sess.principal.credential.Admission = r.admission.rejoins.renewAdmission(host.principal.credential.Admission, cutOff)
	l.recordCreation(id)
	sess.principal.credential.Meeting.Locked = r.admission.removals.WasCreatedInLock(id, r.admission.policy.Locked)
	r.broadcast.startAudience(sess)
	link.Create(id, string(host.participant), time.Now())
	r.encryption.schedule()
	return sess.broadcast, nil
}

// revoke disconnects the viewers of a link, and reports whether the link existed.
func (l *roomViewerLink) revoke(id string) bool {
	l.room.mu.Lock()
	a := l.findAudience(id)
	l.room.mu.Unlock()
	if a != nil {
		a.session.end(ending{reason: wire.LeftRemoved, final: &wire.Removed{Reason: wire.RemovedByHost}})
	}
	return a != nil
}

// noteEnd removes the link from the group when its roster entry ends. The room's lock is held.
func (l *roomViewerLink) noteEnd(a *audience, removed bool) {
	a.revoked = removed && !l.room.closed
	if a.revoked && !l.room.departed.Load() && l.recordRevocation(string(a.session.participant)) {
		l.room.admission.removals.saveLater()
	}
	l.room.encryption.group.Link.Revoke(time.Now())
	l.room.encryption.schedule()
}

// followGroup is called after every change of the group. The room's lock is held.
func (l *roomViewerLink) followGroup() {
	link := &l.room.encryption.group.Link
	var epoch int64
	if keys := link.Keys(); len(keys) > 0 {
		epoch = keys[len(keys)-1].Epoch
	}
	if l.keyAdded != nil && (epoch != l.epoch || link.ID() == "") {
		close(l.keyAdded)
		l.keyAdded = nil
	}
	l.epoch = epoch
	switch a := l.findAudience(link.ID()); {
	case a != nil && !link.IsLive():
		if l.expiry == nil {
			l.expiry = time.AfterFunc(linkGrace, func() { a.session.end(ending{reason: wire.LeftLeave}) })
		}
	case l.expiry != nil:
		l.expiry.Stop()
		l.expiry = nil
	}
}

func declaresViewersV2(join *wire.Join) bool {
	return slices.Contains(join.Features, e2eeformat.FeatureViewersV2)
}

// checkClient refuses a client that could neither show the link to its user nor wrap keys for it.
func (l *roomViewerLink) checkClient(join *wire.Join) *wire.Error {
	if join.E2EE != wire.E2EEVersion || slices.Contains(join.Features, wire.FeatureViewers) {
		return nil
	}
	l.room.mu.Lock()
	defer l.room.mu.Unlock()
	if l.room.encryption.group.Link.ID() == "" {
		return nil
	}
	return refuse(wire.UnsupportedVersion, "this meeting has an encrypted viewer link, which this client cannot show",
		"reload the page or update the client, or ask a host to revoke the link")
}

// awaitKeys returns the wrapped keys of the epochs after the given one, or none after keyWait.
func (l *roomViewerLink) awaitKeys(ctx context.Context, a *audience, after int64) ([]string, *wire.Error) {
	timeout := time.NewTimer(keyWait)
	defer timeout.Stop()
	for {
		keys, changed, refusal := l.listKeys(a, after)
		if changed == nil {
			return keys, refusal
		}
		select {
		case <-changed:
		case <-timeout.C:
			return keys, nil
		case <-ctx.Done():
			return keys, nil
		case <-l.room.svc.idle:
			return nil, refuseMoved()
		}
	}
}

// listKeys returns a refusal, keys, or a channel that is closed when there may be either.
func (l *roomViewerLink) listKeys(a *audience, after int64) (keys []string, changed <-chan struct{}, refusal *wire.Error) {
	r := l.room
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.departed.Load():
		return nil, nil, refuseMoved()
	case a.revoked && r.broadcast.excludesViewer(credential.Credential{}):
		return nil, nil, refuseViewers()
	case a.revoked:
		return nil, nil, refuse(wire.Forbidden, "a host has revoked the viewer link", "")
	case a != r.broadcast.audience:
		return nil, nil, refuse(wire.RoomClosed, "the meeting has ended", "")
	}
	keys = []string{}
	for _, key := range r.encryption.group.Link.Keys() {
		if key.Epoch > after {
			keys = append(keys, key.Wrapped)
		}
	}
	if len(keys) > 0 {
		return keys, nil, nil
	}
	if l.keyAdded == nil {
		l.keyAdded = make(chan struct{})
	}
	return keys, l.keyAdded, nil
}

// LinkViewer is a bearer of the token of an encrypted viewer link.
type LinkViewer struct {
	room     *room
	audience *audience
}

// Find verifies a token. It fails with wire.NotFound unless the room's running meeting has that link.
// The room is a room ID or a room reference.
func (v *LinkViewer) Find(s *Service, room, token string) error {
	if r := s.room(s.cfg.resolveReference(room)); r != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		if a := r.broadcast.link.findAudience(e2eeformat.HashViewerToken(token)); a != nil {
			v.room, v.audience = r, a
			return nil
		}
	}
	return refuseUnknownLink()
}

// AwaitKeys returns the wrapped keys of the epochs after the given one. If there is none yet, it
// waits for up to 10 seconds and may return none.
func (v *LinkViewer) AwaitKeys(ctx context.Context, after int64) (wire.ViewerKeys, error) {
	keys, refusal := v.room.broadcast.link.awaitKeys(ctx, v.audience, after)
	if refusal != nil {
		return wire.ViewerKeys{}, refusal
	}
	if len(keys) > 0 { // or a standby could accept another commit for an epoch that viewers have entered
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		if v.room.output.awaitCommit(ctx) != nil {
			return wire.ViewerKeys{}, refuseMoved()
		}
	}
	return wire.ViewerKeys{Keys: keys}, nil
}

// CountAlarm counts an alarm that the viewer reports.
func (v *LinkViewer) CountAlarm(kind string) {
	v.room.svc.counters.alarms.countReport(&wire.E2EEAlarm{Alarm: kind})
}

func refuseUnknownLink() *wire.Error {
	return refuse(wire.NotFound, "the viewer link was revoked, or its meeting has ended", "ask a host for a new link")
}
