package spaces

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/leaver"
	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	presentMembers = ` FROM msg_member m JOIN msg_space s ON s.id = m.space
		WHERE (s.pair IS NULL OR NOT EXISTS (SELECT 1 FROM msg_leaver l WHERE l.space = m.space AND l.account = m.account))`
	keptColumns = `space, account, joined_version, joined_sequence, last_read, mentioned, notify, seniority`
)

var (
	listPresent         = Domain.Query(`SELECT DISTINCT m.account` + presentMembers)
	listPresentIn       = Domain.Query(`SELECT m.space` + presentMembers + ` AND m.account = ?`)
	listPresentInDirect = Domain.Query(`SELECT m.space` + presentMembers + ` AND m.account = ? AND s.pair IS NOT NULL`)
	listSuspended       = Domain.Query(`SELECT DISTINCT account FROM msg_leaver`)
	listSuspendedIn     = Domain.Query(`SELECT space FROM msg_leaver WHERE account = ?`)
	getRole             = Domain.Query(`SELECT role FROM msg_member WHERE space = ? AND account = ?`)
	saveLeaver          = Domain.Query(`INSERT INTO msg_leaver (role, ` + keptColumns + `) SELECT CASE WHEN acting THEN 'participant' ELSE role END, ` + keptColumns + `
		FROM msg_member WHERE space = ? AND account = ? ON CONFLICT DO NOTHING`)
	restoreMember = Domain.Query(`INSERT INTO msg_member (role, ` + keptColumns + `) SELECT role, ` + keptColumns + `
		FROM msg_leaver WHERE space = ? AND account = ? ON CONFLICT DO NOTHING`)
	deleteLeaver = Domain.Query(`DELETE FROM msg_leaver WHERE space = ? AND account = ?`)
	assignRole   = Domain.Query(`UPDATE msg_member SET role = ?, acting = ? WHERE space = ? AND account = ?`)
	checkTrace   = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_member WHERE account = ?) OR EXISTS (SELECT 1 FROM msg_leaver WHERE account = ?)`)
	checkNotices = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_message WHERE kind = 'left' AND replace(accounts || ' ', ?, '') <> accounts || ' ')`)
)

// Leavers ends and restores the memberships of accounts that are disabled or deleted, by the same
// rules as the KMS. It implements leaver.Store, and all its changes are idempotent.
type Leavers struct{ Spaces Spaces }

func scanText(row store.Row) (text string, err error) {
	err = row.Scan(&text)
	return text, err
}

func (l Leavers) listTexts(ctx context.Context, query store.Query, args ...any) (texts []string, err error) {
	err = l.Spaces.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		texts, err = store.All(tx, query, args, scanText)
		return err
	})
	return texts, err
}

// ListAccounts returns the accounts that have a membership, and those with a suspended one.
func (l Leavers) ListAccounts(ctx context.Context) (present, suspended []string, err error) {
	if present, err = l.listTexts(ctx, listPresent); err == nil {
		suspended, err = l.listTexts(ctx, listSuspended)
	}
	return present, suspended, err
}

// HasMembership reports whether an account has a present or a suspended membership.
func (l Leavers) HasMembership(ctx context.Context, account string) (found bool, err error) {
	err = l.Spaces.cfg.Database.View(ctx, func(tx *store.Tx) error { return tx.One(checkTrace, []any{account, account}, &found) })
	return found, err
}

// HasLeft reports whether a notice says that an account has left a space.
func (l Leavers) HasLeft(ctx context.Context, account string) (found bool, err error) {
	err = l.Spaces.cfg.Database.View(ctx, func(tx *store.Tx) error { return tx.One(checkNotices, []any{account + " "}, &found) })
	return found, err
}

// SuspendAccount removes an account from its groups, and makes its direct spaces read-only.
func (l Leavers) SuspendAccount(ctx context.Context, account string) error {
	return l.changeAll(ctx, listPresentIn, account, Editor.suspendMember)
}

// ResumeAccount undoes SuspendAccount and SuspendGuest. If the account may not join some of its groups,
// it resumes the others and returns leaver.ErrDeferred.
func (l Leavers) ResumeAccount(ctx context.Context, account string) error {
	return l.changeAll(ctx, listSuspendedIn, account, Editor.resumeMember)
}

// SuspendGuest makes the direct spaces of another installation's account read-only. The account
// stays in its groups, because only a member could authorize it again at the KMS.
func (l Leavers) SuspendGuest(ctx context.Context, account string) error {
	return l.changeAll(ctx, listPresentInDirect, account, Editor.suspendMember)
}

// RemoveGuest is SuspendGuest for an account that cannot return. It also leaves its groups.
func (l Leavers) RemoveGuest(ctx context.Context, account string) error {
	return l.changeAll(ctx, listPresentIn, account, func(e Editor, account string) error {
		if e.t.space.Kind == wire.Direct {
			return e.suspendMember(account)
		}
		if removed, err := e.t.Exec(deleteMember, e.t.space.ID, account); err != nil || removed == 0 {
			return err
		}
		if _, err := e.t.Exec(insertDeparture, e.t.space.ID, account); err != nil {
			return err
		}
		if err := keepActingModerator(e.t.Tx, e.t.space.ID); err != nil {
			return err
		}
		return e.announceMember(wire.Left, account)
	})
}

func (l Leavers) changeAll(ctx context.Context, query store.Query, account string, change func(Editor, string) error) error {
	ids, err := l.listTexts(ctx, query, account)
	for _, id := range ids {
		if failure := l.Spaces.Maintain(ctx, id, func(e Editor) error { return change(e, account) }); errors.Is(failure, leaver.ErrDeferred) {
			err = failure
		} else if failure != nil {
			return failure
		}
	}
	return err
}

func (e Editor) suspendMember(account string) error {
	t, role := e.t, ""
	if err := t.One(getRole, []any{t.space.ID, account}, &role); errors.Is(err, store.ErrNone) {
		return nil // another node has removed it
	} else if err != nil {
		return err
	}
	if _, err := t.Exec(saveLeaver, t.space.ID, account); err != nil {
		return err
	}
	if t.space.Kind == wire.Direct {
		return e.startEpoch()
	}
	if _, err := t.Exec(deleteMember, t.space.ID, account); err != nil {
		return err
	}
	if err := electActingModerator(t.Tx, t.space.ID); err != nil {
		return err
	}
	return e.announceMember(wire.Left, account)
}

func (e Editor) resumeMember(account string) error {
	t := e.t
	if t.space.Kind == wire.Group {
		err := t.cfg.CheckMember(t.Tx, t.space, account, account)
		if refusal, ok := errors.AsType[*wire.Problem](err); ok {
			return fmt.Errorf("%w: space %s: %w", leaver.ErrDeferred, t.space.ID, refusal)
		} else if err != nil {
			return err
		}
	}
	added, err := t.Exec(restoreMember, t.space.ID, account)
	if err != nil {
		return err
	}
	if found, err := t.Exec(deleteLeaver, t.space.ID, account); err != nil || found == 0 {
		return err
	}
	if added == 0 { // a direct space
		return e.startEpoch()
	}
	space, err := ReadSpace(t.Tx, account, t.space.ID)
	if err == nil {
		err = electActingModerator(t.Tx, t.space.ID)
	}
	if err == nil {
		err = e.announceMember(wire.Joined, account)
	}
	if err == nil { // the notice has marked everything as read for its sender
		_, err = t.Exec(setRead, space.Read, space.ID, account)
	}
	return err
}

// resumeAdded restores the suspended memberships of the active accounts that a change adds. It returns
// the additions, from which a repair omits the accounts that may still not join.
func (e Editor) resumeAdded(in wire.MemberChange) (added []wire.Member, err error) {
	suspended, err := store.All(e.t.Tx, listSuspendedOf, []any{e.t.space.ID}, scanText)
	for _, m := range in.Add {
		if slices.Contains(suspended, m.Account) {
			err := e.resumeMember(m.Account)
			if deferred := errors.Is(err, leaver.ErrDeferred); deferred && in.IsRepair() {
				continue
			} else if err != nil && !deferred { // roster.add reports the refusal
				return nil, err
			}
		}
		added = append(added, m)
	}
	return added, err
}

// startEpoch starts a new epoch with the stored members, and tells them and those who have left.
func (e Editor) startEpoch(left ...string) error {
	members, err := readMembers(e.t.Tx, e.t.space.ID)
	if err != nil {
		return err
	}
	r := newRoster(e.t, members)
	r.left = left
	return r.save()
}

// announceMember starts a new epoch with a notice in the account's own name, because no member has
// made the change.
func (e Editor) announceMember(kind, account string) error {
	var left []string
	if kind == wire.Left {
		left = []string{account}
	}
	if err := e.startEpoch(left...); err != nil {
		return err
	}
	return e.t.appendNoticeFrom(account, kind, []string{account})
}

func (t *transaction) appendNoticeFrom(sender, kind string, accounts []string) error {
	defer func(actor string) { t.actor = actor }(t.actor)
	t.actor = sender
	return t.appendNotice(kind, accounts)
}

var checkActingFor = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_leaver l JOIN msg_member m ON m.space = l.space JOIN msg_space s ON s.id = l.space
	WHERE l.space = ? AND l.account = ? AND l.role = 'moderator' AND m.account = ? AND m.acting AND (s.moderated OR ` + isListed + `))`)

// removeSuspended makes an account's suspension final, if it has one.
func (r *roster) removeSuspended(account string) error {
	t, acting := r.t, false
	if err := t.One(checkActingFor, []any{t.space.ID, account, t.actor}, &acting); err != nil {
		return err
	} else if acting {
		return wire.Errorf(wire.CodeForbidden, "%v", membership.ErrActing)
	}
	if found, err := t.Exec(deleteLeaver, t.space.ID, account); err != nil || found == 0 {
		return err
	}
	r.removedLeavers, r.changed = append(r.removedLeavers, account), true
	_, err := t.Exec(insertDeparture, t.space.ID, account)
	return err
}
