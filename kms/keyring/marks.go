package keyring

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/wire"
)

// The KMS cannot tell a direct space from a moderated group of two, so each of the two members states
// which it is. The members are fixed while one says direct and neither says group. The mark direct
// is final, and its author keeps the keys of the history even if the other member contradicts it and
// removes the author. So neither can take the history, and neither can freeze a group.
var (
	setPeer     = Domain.Query(`UPDATE kr_resource SET peer = ? WHERE id = ?`)
	setFixed    = Domain.Query(`UPDATE kr_resource SET fixed = ? WHERE id = ?`)
	setMark     = Domain.Query(`INSERT INTO kr_mark (resource, subject, mark, retained) VALUES (?, ?, ?, 0) ON CONFLICT (resource, subject) DO UPDATE SET mark = excluded.mark`)
	getMarks    = Domain.Query(`SELECT coalesce(max(CASE WHEN subject = ? THEN mark END), ''), coalesce(max(CASE WHEN subject <> ? THEN mark END), '') FROM kr_mark WHERE resource = ? AND subject <> ''`)
	countOthers = Domain.Query(`SELECT count(*) FROM kr_member WHERE resource = ? AND subject NOT IN (?, ?)`)
	retainKeys  = Domain.Query(`UPDATE kr_mark SET retained = ? WHERE resource = ? AND subject = ? AND mark = 'direct'`)
	getRetained = Domain.Query(`SELECT count(*) FROM kr_key k JOIN kr_mark m ON m.resource = k.resource WHERE k.id = ? AND m.subject = ? AND k.place <= m.retained`)

	// inferPeer does what the migration does, for a resource that an earlier release stored
	// after the migration had run. Such a resource has no record of its creation.
	inferPeer = Domain.Query(`SELECT CASE WHEN count(*) = 1 THEN min(m.subject) ELSE '' END
		FROM kr_resource r JOIN kr_member m ON m.resource = r.id JOIN (SELECT resource, bound FROM kr_key WHERE place = 1 AND ` + isMemberKey + `) k ON k.resource = r.id
		WHERE r.id = ? AND r.moderated AND m.subject <> r.creator AND m.created <= k.bound
		AND NOT EXISTS (SELECT 1 FROM kr_change c WHERE c.resource = r.id AND c.seq = 1 AND c.at <= k.bound)`)
)

// reasonNoAuthorization is the audit log's reason for refusing a user who is not a member.
const reasonNoAuthorization = "not authorised"

// Memberships implements kms.Memberships.
type Memberships struct {
	store *store.Store // for reads, which need not wait in the keyring's queue of audited transactions
	ring  *Keyring
}

// MarkResource records a member's statement that a resource is a direct space, a group or a
// recording, or opens or closes a group. It is idempotent.
func (m *Memberships) MarkResource(ctx context.Context, who wire.Caller, uri wire.URI, mark wire.Mark) error {
	k := m.ring
	if mark == wire.MarkOpen || mark == wire.MarkClosed {
		return m.markOpen(ctx, who, uri, mark)
	}
	if mark == wire.MarkConfirmed {
		return m.markConfirmed(ctx, who, uri)
	}
	if mark != wire.MarkDirect && mark != wire.MarkGroup && mark != wire.MarkRecording {
		return wire.Refuse(wire.StatusBadRequest, "mark: want direct, group, recording, open, closed or confirmed")
	}
	e := k.entry(who, "resource.mark", uri)
	e.Resource, e.Reason = uri.String(), string(mark)
	if who.Service != "" {
		return k.answer(ctx, refuse(e, forbidden, "a service cannot mark a resource"))
	}
	if mark == wire.MarkRecording {
		return k.answer(ctx, k.update(ctx, func(tx *store.Tx) error { return m.markRecording(tx, who, uri, e) }))
	}
	var own, other wire.Mark
	var r resourceRow
	read := func(tx *store.Tx) (err error) {
		if r, err = k.mayFetch(tx, who, k.local(uri), e); err != nil {
			return err
		}
		return tx.One(getMarks, []any{e.Actor, e.Actor, r.id}, &own, &other)
	}
	if err := m.store.View(ctx, read); err != nil || own == mark { // clients repeat their marks at each start
		return k.answer(ctx, err)
	}
	return k.answer(ctx, k.update(ctx, func(tx *store.Tx) error {
		if err := read(tx); err != nil || own == mark {
			return err
		}
		if own == wire.MarkDirect {
			return refuse(e, wire.Refuse(wire.StatusConflict, membership.ErrFixed.Error()), "already marked as direct")
		}
		if err := r.applyMark(tx, mark, other, e); err != nil {
			return err
		}
		_, err := k.log.Append(tx, e)
		return err
	}))
}

// applyMark stores the mark of e.Actor, given that of the other member.
func (r resourceRow) applyMark(tx *store.Tx, mark, other wire.Mark, e audit.Entry) error {
	if r.peer == "" {
		if err := tx.One(inferPeer, []any{r.id}, &r.peer); err != nil {
			return err
		}
		if _, err := tx.Exec(setPeer, r.peer, r.id); err != nil {
			return err
		}
	}
	var others int
	if err := tx.One(countOthers, []any{r.id, r.creator, r.peer}, &others); err != nil {
		return err
	}
	inPair := r.peer != "" && r.peer != r.creator && (e.Actor == r.creator || e.Actor == r.peer)
	switch {
	case mark == wire.MarkDirect && (!inPair || others > 0 || r.open):
		return refuse(e, wire.Refuse(wire.StatusConflict, "the resource is not a direct space"), "not a direct space")
	case !inPair:
		return nil
	case mark == wire.MarkGroup && other == "" && e.Actor == r.creator: // settled before anyone relied on it
		_, err := tx.Exec(setPeer, r.creator, r.id)
		return err
	}
	if _, err := tx.Exec(setMark, r.id, e.Actor, string(mark)); err != nil {
		return err
	}
	_, err := tx.Exec(setFixed, mark == wire.MarkDirect && other != wire.MarkGroup, r.id)
	return err
}

// allowRetainedKey returns nil if a key was refused only because the user was removed, and the user
// keeps it as the history of a direct space. Otherwise it returns the refusal.
func allowRetainedKey(tx *store.Tx, key string, refused error) error {
	r, ok := errors.AsType[*refusal](refused)
	if !ok || r.entry.Reason != reasonNoAuthorization {
		return refused
	}
	var retained int
	if err := tx.One(getRetained, []any{key, r.entry.Actor}, &retained); err != nil || retained > 0 {
		return err
	}
	return refused
}

// The mark of a recording outlasts a change of owner, so its row has no subject.
var checkRecording = Domain.Query(`SELECT EXISTS (SELECT 1 FROM kr_mark WHERE resource = ? AND subject = '')`)

func isRecording(tx *store.Tx, resource string) (marked bool, err error) {
	err = tx.One(checkRecording, []any{resource}, &marked)
	return marked, err
}

func (m *Memberships) markRecording(tx *store.Tx, who wire.Caller, uri wire.URI, e audit.Entry) error {
	k := m.ring
	r, err := k.mayFetch(tx, who, k.local(uri), e)
	if err != nil {
		return err
	}
	if marked, err := isRecording(tx, r.id); err != nil || marked {
		return err
	}
	if err := r.checkChange(who, membership.Promote, e); err != nil {
		return err
	}
	if !r.moderated || r.open {
		return refuse(e, wire.Refuse(wire.StatusConflict, "the resource is not a recording"), "not a recording")
	}
	if _, err := tx.Exec(setMark, r.id, "", string(wire.MarkRecording)); err != nil {
		return err
	}
	_, err = k.log.Append(tx, e)
	return err
}
