package keyring

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/wire"
)

const (
	presentMembers = ` FROM kr_member m JOIN kr_resource r ON r.id = m.resource WHERE r.org = ? AND r.state <> 'destroyed'
		AND NOT (r.fixed AND EXISTS (SELECT 1 FROM kr_leaver l WHERE l.subject = m.subject AND l.resource = m.resource))`
	suspendedMembers = ` FROM kr_leaver m JOIN kr_resource r ON r.id = m.resource WHERE r.org = ? AND r.state <> 'destroyed'`
	memberColumns    = `m.id, m.resource, m.subject, m.authid, m.role, m.created`

	// rosterBatch bounds the resources that one transaction changes, and so the delay of key releases.
	rosterBatch = 50
)

var (
	listPresent     = newRosterQuery(`SELECT DISTINCT m.subject`+presentMembers, ``)
	listSuspended   = newRosterQuery(`SELECT DISTINCT m.subject`+suspendedMembers, ``)
	listPresentOf   = newRosterQuery(`SELECT `+memberColumns+presentMembers, ` AND m.subject = ? LIMIT ?`)
	listSuspendedOf = newRosterQuery(`SELECT `+memberColumns+suspendedMembers, ` AND m.subject = ? LIMIT ?`)
	getRotationRow  = Domain.Query(`SELECT bound, fixed FROM kr_resource WHERE id = ?`)
	saveLeaver      = Domain.Query(`INSERT INTO kr_leaver (id, resource, subject, authid, role, created)
		SELECT id, resource, subject, authid, CASE WHEN acting THEN 'participant' ELSE role END, created FROM kr_member WHERE id = ? ON CONFLICT DO NOTHING`)
	dropLeaver    = Domain.Query(`DELETE FROM kr_leaver WHERE subject = ? AND resource = ?`)
	restoreMember = Domain.Query(`INSERT INTO kr_member (id, resource, subject, authid, role, created) VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING`)
	listRoster    = Domain.Query(`SELECT subject, role, acting FROM kr_member WHERE resource = ?`)
	assignRole    = Domain.Query(`UPDATE kr_member SET role = ?, acting = ? WHERE resource = ? AND subject = ?`)
)

// Roster changes the members of resources on behalf of the organization. It gives keys only to an
// account that has had them: it adds no new member. The caller authenticates the actor.
type Roster struct {
	Keyring *Keyring
	Actor   string // in the audit log

	// Scope, if set, restricts ListAccounts, SuspendAccount and ResumeAccount to one resource. It is the
	// URI of the resource or of one of its authorizations.
	Scope wire.URI
}

// rosterQuery selects authorizations of all resources, or of one.
type rosterQuery struct{ all, scoped store.Query }

func newRosterQuery(head, tail string) rosterQuery {
	return rosterQuery{Domain.Query(head + tail), Domain.Query(head + ` AND m.resource = ?` + tail)}
}

func queryRoster[T any](tx *store.Tx, o Roster, query rosterQuery, scan func(store.Row) (T, error), args ...any) ([]T, error) {
	k := o.Keyring
	if o.Scope == (wire.URI{}) {
		return store.All(tx, query.all, append([]any{k.cfg.Host}, args...), scan)
	}
	id := k.local(o.Scope)
	if o.Scope.Kind == wire.Authorizations {
		m, _, err := findAuthorization(tx, id)
		if err != nil && !errors.Is(err, store.ErrNone) {
			return nil, err
		}
		id = m.Resource
	}
	return store.All(tx, query.scoped, append([]any{k.cfg.Host, id}, args...), scan)
}

// RosterEntry is a member of a resource.
type RosterEntry struct {
	Account string    `json:"account"`
	Role    wire.Role `json:"role"`
	Acting  bool      `json:"acting,omitempty"` // it is a moderator until a suspended one returns
}

func readRoster(tx *store.Tx, resource string) ([]RosterEntry, error) {
	return store.All(tx, listRoster, []any{resource}, func(row store.Row) (m RosterEntry, err error) {
		err = row.Scan(&m.Account, &m.Role, &m.Acting)
		return m, err
	})
}

func (o Roster) newEntry(event, resource, subject, reason string) audit.Entry {
	e := o.Keyring.official(o.Actor, event, subject, reason)
	e.Resource = o.Keyring.uri(wire.Resources, resource).String()
	return e
}

// ListAccounts returns the accounts that have an authorization, and those with a suspended one.
func (o Roster) ListAccounts(ctx context.Context) (present, suspended []string, err error) {
	k := o.Keyring
	scanSubject := func(row store.Row) (subject string, err error) {
		err = row.Scan(&subject)
		return subject, err
	}
	err = k.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		if present, err = queryRoster(tx, o, listPresent, scanSubject); err == nil {
			suspended, err = queryRoster(tx, o, listSuspended, scanSubject)
		}
		return err
	})
	return present, suspended, k.answer(ctx, err)
}

// SuspendAccount removes an account from its resources, rotates their keys and appoints acting
// moderators. A fixed resource keeps its members. It is idempotent.
func (o Roster) SuspendAccount(ctx context.Context, account string) error {
	return o.changeAll(ctx, listPresentOf, account, o.suspendMember)
}

// ResumeAccount restores the authorizations that SuspendAccount has removed. It is idempotent.
func (o Roster) ResumeAccount(ctx context.Context, account string) error {
	return o.changeAll(ctx, listSuspendedOf, account, o.resumeMember)
}

// changeAll applies a change to the authorizations that a query finds, until it finds no more. It
// includes resources that await deletion, which can be cancelled.
func (o Roster) changeAll(ctx context.Context, query rosterQuery, account string, change func(*store.Tx, resourceRow, member) error) error {
	for k := o.Keyring; ; {
		var batch []member
		err := k.do(ctx, &job{again: true, run: func(tx *store.Tx) (err error) {
			batch, err = queryRoster(tx, o, query, scanMember, account, rosterBatch)
			for _, m := range batch {
				r := resourceRow{id: m.Resource}
				if err := tx.One(getRotationRow, []any{r.id}, &r.bound, &r.fixed); err != nil {
					return err
				}
				if err := change(tx, r, m); err != nil {
					return err
				}
			}
			return err
		}})
		for _, m := range batch {
			k.cache.Drop(k.uri(wire.Resources, m.Resource))
		}
		k.withdrawn.Ring()
		if err != nil || len(batch) < rosterBatch {
			return k.answer(ctx, err)
		}
	}
}

func (o Roster) suspendMember(tx *store.Tx, r resourceRow, m member) error {
	k := o.Keyring
	if _, err := tx.Exec(saveLeaver, m.ID); err != nil {
		return err
	}
	caller := wire.Caller{User: o.Actor, Domain: k.cfg.Host, Service: "identity"}
	if r.fixed {
		return k.renew(tx, caller, &r)
	}
	if err := k.putOut(tx, caller, &r, m, o.newEntry("member.remove", r.id, m.Subject, "account not active")); err != nil {
		return err
	}
	return o.electActingModerator(tx, r.id)
}

func (o Roster) resumeMember(tx *store.Tx, r resourceRow, m member) error {
	k := o.Keyring
	if _, err := tx.Exec(dropLeaver, m.Subject, r.id); err != nil || m.Role == roleRemovedModerator {
		return err
	}
	if added, err := tx.Exec(restoreMember, m.ID, r.id, m.Subject, m.AuthID, string(m.Role), m.Created); err != nil || added == 0 {
		return err
	}
	if err := recordChange(tx, r.id, m.Subject, "", false, store.Micros(k.now())); err != nil {
		return err
	}
	if _, err := k.log.Append(tx, o.newEntry("member.add", r.id, m.Subject, "account active again")); err != nil {
		return err
	}
	return o.electActingModerator(tx, r.id)
}

func (o Roster) saveRole(tx *store.Tx, resource string, m RosterEntry) error {
	e := o.newEntry("member.role", resource, m.Account, string(m.Role))
	if m.Acting {
		e.Reason = "acting moderator"
	}
	switch changed, err := tx.Exec(assignRole, string(m.Role), m.Acting, resource, m.Account); {
	case err != nil:
		return err
	case changed == 0:
		return refuse(e, wire.Refuse(wire.StatusBadRequest, "not_found: the account is not a member of the resource"), "not a member")
	}
	_, err := o.Keyring.log.Append(tx, e)
	return err
}

// AppointModerator makes a member, who must be a person of the organization, a permanent moderator.
func (o Roster) AppointModerator(ctx context.Context, resource wire.URI, account string) error {
	k := o.Keyring
	e := o.newEntry("member.role", k.local(resource), account, "")
	return k.answer(ctx, k.update(ctx, func(tx *store.Tx) error {
		r, err := k.resource(tx, k.local(resource), "", e)
		if err != nil {
			return err
		}
		if err := r.toSpace(k.cfg.Host).CheckAppointment(account); err != nil {
			return refuse(e, wire.Refuse(wire.StatusBadRequest, "bad_request: "+err.Error()), err.Error())
		}
		if err := o.saveRole(tx, r.id, RosterEntry{Account: account, Role: wire.Moderator}); err != nil {
			return err
		}
		return o.keepActingModerator(tx, r.id)
	}))
}

// ListMembers returns the members of a resource, ordered by account, and audits the request.
func (o Roster) ListMembers(ctx context.Context, resource wire.URI) (members []RosterEntry, err error) {
	k := o.Keyring
	e := o.newEntry("resource.look", k.local(resource), resource.String(), "members")
	err = k.update(ctx, func(tx *store.Tx) error {
		r, err := k.resource(tx, k.local(resource), "", e)
		if err != nil {
			return err
		}
		if members, err = readRoster(tx, r.id); err != nil {
			return err
		}
		_, err = k.log.Append(tx, e)
		return err
	})
	slices.SortFunc(members, func(a, b RosterEntry) int { return strings.Compare(a.Account, b.Account) })
	return members, k.answer(ctx, err)
}
