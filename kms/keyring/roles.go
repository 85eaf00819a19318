package keyring

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/jointicket"
	"github.com/sotto-edge/sotto/kms/wire"
)

// maxTicketModerators keeps a ticket within one response.
const maxTicketModerators = 1000

var (
	listModerators = Domain.Query(`SELECT subject, acting FROM kr_member WHERE resource = ? AND role = 'moderator' ORDER BY subject LIMIT ?`)
	// listUnmoderated omits recordings, whose mark has no subject.
	listUnmoderated = Domain.Query(`SELECT r.id FROM kr_resource r WHERE r.org = ? AND r.state = 'active' AND NOT r.fixed
		AND EXISTS (SELECT 1 FROM kr_member m WHERE m.resource = r.id)
		AND NOT EXISTS (SELECT 1 FROM kr_member m WHERE m.resource = r.id AND m.role = 'moderator')
		AND NOT EXISTS (SELECT 1 FROM kr_mark k WHERE k.resource = r.id AND k.subject = '')`)
)

func readBySeniority(tx *store.Tx, resource string) ([]membership.Member, error) {
	return store.All(tx, bySeniority, []any{resource}, func(row store.Row) (m membership.Member, err error) {
		err = row.Scan(&m.Account, &m.Moderator)
		return m, err
	})
}

// appointSuccessor promotes the longest-standing member if the resource needs a moderator.
func (k *Keyring) appointSuccessor(tx *store.Tx, who wire.Caller, r resourceRow) error {
	if recording, err := isRecording(tx, r.id); err != nil || recording {
		return err
	}
	members, err := readBySeniority(tx, r.id)
	if next := r.toSpace(k.cfg.Host).FindSuccessor(members); err == nil && next != "" {
		_, err = k.letIn(tx, who, r, []string{next}, wire.Moderator)
	}
	return err
}

// AppointMissingModerators gives a moderator to each resource that has members but none. Version 1.2.0
// stores such resources.
func (o Roster) AppointMissingModerators(ctx context.Context) error {
	k := o.Keyring
	var ids []string
	if err := k.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		ids, err = store.All(tx, listUnmoderated, []any{k.cfg.Host}, func(row store.Row) (id string, err error) {
			err = row.Scan(&id)
			return id, err
		})
		return err
	}); err != nil {
		return err
	}
	var failures error
	for _, id := range ids {
		failures = errors.Join(failures, k.update(ctx, func(tx *store.Tx) error {
			e, err := o.readElection(tx, id)
			if err != nil || e.Vacant || len(e.Acting) > 0 {
				return errors.Join(err, o.applyElection(tx, id, e))
			}
			members, err := readBySeniority(tx, id)
			if next := e.Space.FindSuccessor(members); err == nil && next != "" {
				err = o.saveRole(tx, id, RosterEntry{Account: next, Role: wire.Moderator})
			}
			return err
		}))
	}
	return failures
}

// Roles implements kms.Roles.
type Roles struct {
	Keyring *Keyring
	// IssueTicket signs the moderators of a resource.
	IssueTicket func(jointicket.Roles) ([]byte, error)
	// CatchUp applies the state of accounts to the resource that a URI belongs to. It may be nil.
	CatchUp func(context.Context, wire.URI) error
}

func (o Roles) catchUp(ctx context.Context, uri wire.URI) error {
	if o.CatchUp == nil {
		return nil
	}
	return o.CatchUp(ctx, uri)
}

// DemoteModerator makes a moderator a participant, unless it is the last one. It is idempotent.
func (o Roles) DemoteModerator(ctx context.Context, caller wire.Caller, authorization wire.URI) error {
	k := o.Keyring
	e := k.entry(caller, "member.role", authorization)
	if refused := k.mayWrite(caller, e); refused != nil {
		return k.answer(ctx, refused)
	}
	if err := o.catchUp(ctx, authorization); err != nil {
		return err
	}
	return k.answer(ctx, k.update(ctx, func(tx *store.Tx) error {
		m, err := readMember(tx, k.local(authorization))
		if errors.Is(err, store.ErrNone) {
			return refuse(e, forbidden, "no such authorization")
		} else if err != nil {
			return err
		}
		e := e
		e.Object, e.Resource = m.Subject, k.uri(wire.Resources, m.Resource).String()
		r, err := k.mayFetch(tx, caller, m.Resource, e)
		if err != nil || m.Role != wire.Moderator {
			return err
		}
		if err := r.checkChange(caller, membership.Promote, e); err != nil {
			return err
		}
		if err := r.refuseActing(tx, membership.ErrActingDemotion, e); err != nil {
			return err
		}
		entries, err := readRoster(tx, r.id)
		if err != nil {
			return err
		}
		var present membership.Election
		for _, entry := range entries {
			present.AddMember(entry.Account, entry.Role == wire.Moderator, entry.Acting)
		}
		if err := r.toSpace(k.cfg.Host).CheckDemotion(present.Members, m.Subject); err != nil {
			return refuse(e, wire.Refuse(wire.StatusConflict, err.Error()), "the last moderator")
		}
		roster := Roster{Keyring: k, Actor: e.Actor}
		if err := roster.saveRole(tx, r.id, RosterEntry{Account: m.Subject, Role: wire.Participant}); err != nil {
			return err
		}
		return roster.keepActingModerator(tx, r.id)
	}))
}

// CertifyRoles returns to a member the ticket from which the appliance copies the moderators.
func (o Roles) CertifyRoles(ctx context.Context, caller wire.Caller, resource wire.URI, challenge string) ([]byte, error) {
	k := o.Keyring
	e := k.entry(caller, "resource.read", resource)
	e.Resource = resource.String()
	if refused := k.mayWrite(caller, e); refused != nil {
		return nil, k.answer(ctx, refused)
	}
	if err := o.catchUp(ctx, resource); err != nil {
		return nil, err
	}
	roles := jointicket.Roles{Resource: resource.String(), Challenge: challenge}
	if err := k.cfg.Store.View(ctx, func(tx *store.Tx) error {
		r, err := k.mayFetch(tx, caller, k.local(resource), e)
		if err == nil {
			roles.Moderators, err = store.All(tx, listModerators, []any{r.id, maxTicketModerators + 1}, func(row store.Row) (m jointicket.Moderator, err error) {
				err = row.Scan(&m.Account, &m.Acting)
				return m, err
			})
		}
		return err
	}); err != nil {
		return nil, k.answer(ctx, err)
	}
	if len(roles.Moderators) > maxTicketModerators {
		return nil, wire.Refuse(wire.StatusConflict, "the resource has over 1000 moderators")
	}
	return o.IssueTicket(roles)
}
