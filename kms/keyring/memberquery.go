package keyring

import (
	"context"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/wire"
)

const selectAuthorizations = `SELECT ` + memberColumns + `, m.suspended FROM (SELECT ` + memberColumns + `, FALSE AS suspended FROM kr_member m
	UNION ALL SELECT ` + memberColumns + `, TRUE FROM kr_leaver m WHERE m.role <> '` + roleRemovedModerator + `'
	AND NOT EXISTS (SELECT 1 FROM kr_member p WHERE p.resource = m.resource AND p.subject = m.subject)) m WHERE m.resource = ? `

var (
	pageAuthorizations = Domain.Query(selectAuthorizations + `ORDER BY m.suspended, m.role, m.subject LIKE ?, m.created, m.id LIMIT ? OFFSET ?`)
	getAuthorization   = Domain.Query(selectAuthorizations + `AND m.subject = ?`)
	countByDomain      = Domain.Query(`SELECT count(*), count(CASE WHEN subject NOT LIKE ? THEN 1 END) FROM kr_member WHERE resource = ?`)
	listRoles          = Domain.Query(`SELECT subject, role = 'moderator' FROM kr_member WHERE resource = ?`)
	getAdder           = Domain.Query(`SELECT actor FROM kr_change WHERE resource = ? AND subject = ? AND NOT removed AND actor NOT IN ('', subject) ORDER BY seq DESC LIMIT 1`)
	listLatestChanges  = Domain.Query(`SELECT subject, actor, removed, at FROM kr_change WHERE resource = ? AND subject = ? ORDER BY seq DESC LIMIT ?`)
)

// describeResource returns a resource without its keys and authorizations.
func (m *Memberships) describeResource(tx *store.Tx, r resourceRow) (out wire.Resource, err error) {
	k := m.ring
	out = wire.Resource{URI: k.uri(wire.Resources, r.id), Moderated: r.moderated, Fixed: r.fixed, Open: r.open, Current: k.uri(wire.Keys, r.current)}
	if out.SingleAdministrator, err = hasSingleAdministrator(tx, k.cfg.Host); err != nil {
		return out, err
	}
	if out.Recovery, err = readRecovery(tx, r.id); err != nil {
		return out, err
	}
	if out.Services, err = listReadingServices(tx, k.cfg.Host); err != nil {
		return out, err
	}
	out.Services = r.adjustXMPPService(out.Services)
	if r.reservedFor != "" {
		out.ReservedFor, out.Services = r.reservedFor, nil
	}
	link, err := groupTable.ReadLink(tx, r.id)
	out.Group = wire.FollowedGroup{ID: link.Group, Name: link.Name, State: link.State}
	return out, err
}

// QueryMembers describes a resource, with selected authorizations, to a caller who may fetch its keys.
func (m *Memberships) QueryMembers(ctx context.Context, caller wire.Caller, uri wire.URI, query wire.MemberQuery) (out wire.Resource, changes []wire.MemberChange, err error) {
	if max(len(query.AuthIDs), query.Count) > wire.MaxKeys {
		return out, nil, wire.Refuse(wire.StatusBadRequest, "too many users")
	}
	k := m.ring
	e := k.entry(caller, "resource.read", uri)
	e.Resource = uri.String()
	err = m.store.View(ctx, func(tx *store.Tx) error {
		r, err := k.mayFetch(tx, caller, k.local(uri), e)
		if err != nil {
			return err
		}
		if out, err = m.describeResource(tx, r); err != nil {
			return err
		}
		if err := tx.One(countByDomain, []any{"%@" + k.cfg.Host, r.id}, &out.MemberCount, &out.ForeignCount); err != nil {
			return err
		}
		if query.Digest || out.MemberCount <= membership.MaxDigested {
			if out.MemberDigest, err = readMemberDigest(tx, r.id); err != nil {
				return err
			}
		}
		if out.Authorizations, err = m.selectAuthorizations(tx, r.id, query); err == nil && len(query.AuthIDs) <= wire.MaxChangeSubjects {
			changes, err = m.readLatestChanges(tx, r.id, query.AuthIDs)
		}
		return err
	})
	return out, changes, k.answer(ctx, err)
}

func readMemberDigest(tx *store.Tx, resource string) (string, error) {
	members, err := store.All(tx, listRoles, []any{resource}, func(row store.Row) (m membership.Member, err error) {
		err = row.Scan(&m.Account, &m.Moderator)
		return m, err
	})
	return membership.ComputeDigest(members), err
}

func (m *Memberships) scanAuthorization(row store.Row) (wire.Authorization, error) {
	var stored member
	var suspended bool
	err := row.Scan(&stored.ID, &stored.Resource, &stored.Subject, &stored.AuthID, &stored.Role, &stored.Created, &suspended)
	a := m.ring.authorization(stored)
	a.Suspended = suspended
	return a, err
}

func (m *Memberships) selectAuthorizations(tx *store.Tx, resource string, query wire.MemberQuery) (selected []wire.Authorization, err error) {
	k := m.ring
	if len(query.AuthIDs) == 0 && query.Count > 0 {
		if selected, err = store.All(tx, pageAuthorizations, []any{resource, "%@" + k.cfg.Host, query.Count, query.Offset}, m.scanAuthorization); err != nil {
			return nil, err
		}
	}
	for _, id := range query.AuthIDs {
		found, err := store.All(tx, getAuthorization, []any{resource, k.named(id)}, m.scanAuthorization)
		if err != nil {
			return nil, err
		}
		selected = append(selected, found...)
	}
	for i, a := range selected {
		if err := tx.One(getAdder, []any{resource, k.named(a.AuthID)}, &selected[i].AddedBy); err != nil && !errors.Is(err, store.ErrNone) {
			return nil, err
		}
	}
	return selected, nil
}

// readLatestChanges divides a full response among the users. The changes of each are oldest first.
func (m *Memberships) readLatestChanges(tx *store.Tx, resource string, authIDs []string) (changes []wire.MemberChange, err error) {
	for _, id := range authIDs {
		args := []any{resource, m.ring.named(id), wire.MaxChanges / len(authIDs)}
		latest, err := store.All(tx, listLatestChanges, args, func(row store.Row) (c wire.MemberChange, err error) {
			var at int64
			err = row.Scan(&c.AuthID, &c.Actor, &c.Removed, &at)
			c.Time = store.Time(at)
			return c, err
		})
		if err != nil {
			return nil, err
		}
		slices.Reverse(latest)
		changes = append(changes, latest...)
	}
	return changes, nil
}
