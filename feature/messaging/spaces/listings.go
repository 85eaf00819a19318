package spaces

import (
	"context"
	"crypto/rand"
	"errors"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const selectListings = `SELECT s.id, s.members, s.external, s.title_sender, s.title_key, s.title, l.challenge
	FROM msg_listing l JOIN msg_space s ON s.id = l.space WHERE s.domain = ? AND s.members > 0 AND NOT s.archived AND s.title_sender <> '' AND `

// isListed is the appliance's knowledge that the space s is open.
const isListed = `EXISTS (SELECT 1 FROM msg_listing o WHERE o.space = s.id)`

var (
	getListing    = Domain.Query(selectListings + `l.space = ?`)
	listListings  = Domain.Query(selectListings + `l.space > ? ORDER BY l.space LIMIT ?`)
	insertListing = Domain.Query(`INSERT INTO msg_listing (space, challenge) VALUES (?, ?) ON CONFLICT DO NOTHING`)
	deleteListing = Domain.Query(`DELETE FROM msg_listing WHERE space = ?`)
	setChallenge  = Domain.Query(`UPDATE msg_listing SET challenge = ? WHERE space = ?`)
)

// Listings is the directory of open spaces. A listing only offers the encrypted title to the accounts
// that the contact rules allow: the KMS decides whether the space is open, and who joins it.
type Listings struct{ Spaces Spaces }

type listingRow struct {
	wire.Listing
	external bool
}

func readListings(tx *store.Tx, query store.Query, actor string, args ...any) ([]listingRow, error) {
	if wire.IsBot(actor) {
		return nil, wire.Errorf(wire.CodeForbidden, "a bot cannot browse or join open spaces")
	}
	return store.All(tx, query, append([]any{wire.DomainOf(actor)}, args...), func(row store.Row) (l listingRow, err error) {
		title := &l.Title
		err = row.Scan(&l.ID, &l.Members, &l.external, &title.Sender, &title.Content.Key, &title.Content.Data, &l.Challenge)
		return l, err
	})
}

// keepAllowed omits the spaces with a member that the actor may not have contact with. The refusal
// itself would name that member.
func (s Listings) keepAllowed(tx *store.Tx, actor string, rows []listingRow) ([]wire.Listing, error) {
	allowed := []wire.Listing{}
	for _, row := range rows {
		space := wire.Space{ID: row.ID, Domain: wire.DomainOf(actor), Kind: wire.Group, External: row.external}
		if err := s.Spaces.cfg.CheckMember(tx, space, actor, actor); err == nil {
			allowed = append(allowed, row.Listing)
		} else if _, refused := errors.AsType[*wire.Problem](err); !refused {
			return nil, err
		}
	}
	return allowed, nil
}

func (s Listings) readListing(tx *store.Tx, actor, id string) (wire.Listing, error) {
	if wire.IsSpaceID(id) {
		rows, err := readListings(tx, getListing, actor, id)
		if err != nil {
			return wire.Listing{}, err
		}
		if allowed, err := s.keepAllowed(tx, actor, rows); err != nil {
			return wire.Listing{}, err
		} else if len(allowed) > 0 {
			return allowed[0], nil
		}
	}
	return wire.Listing{}, wire.Errorf(wire.CodeNotFound, "no such space is open to you")
}

// Get returns the listing of a space.
func (s Listings) Get(ctx context.Context, actor, id string) (out wire.Listing, err error) {
	err = s.Spaces.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		out, err = s.readListing(tx, actor, id)
		return err
	})
	return out, err
}

// List examines up to limit listings of the actor's organization whose IDs follow after.
func (s Listings) List(ctx context.Context, actor, after string, limit int) (out wire.Listings, err error) {
	if after != "" && !wire.IsSpaceID(after) {
		return out, wire.Errorf(wire.CodeBadRequest, "after must be the next of the previous page")
	}
	err = s.Spaces.cfg.Database.View(ctx, func(tx *store.Tx) error {
		rows, err := readListings(tx, listListings, actor, after, limit+1)
		if err != nil {
			return err
		}
		if out.Next = ""; len(rows) > limit {
			rows, out.Next = rows[:limit], rows[limit-1].ID
		}
		out.Spaces, err = s.keepAllowed(tx, actor, rows)
		return err
	})
	return out, err
}

// SetListed adds a group to the directory or removes it. Each call makes the members' clients ask the
// KMS whether the space is open.
func (s Listings) SetListed(ctx context.Context, actor, id string, listed bool) error {
	return s.Spaces.cfg.update(ctx, actor, id, func(t *transaction) (err error) {
		switch {
		case t.space.Kind == wire.Direct:
			err = wire.Errorf(wire.CodeBadRequest, "a direct space cannot be open")
		case t.space.Role != wire.Moderator || wire.DomainOf(actor) != t.space.Domain:
			err = wire.Errorf(wire.CodeForbidden, "only a moderator from %s can open or close this space", t.space.Domain)
		case listed:
			_, err = t.Exec(insertListing, id, rand.Text())
		default:
			_, err = t.Exec(deleteListing, id)
		}
		if err != nil {
			return err
		}
		return t.broadcast(wire.Event{Type: wire.TypeSpace})
	})
}

// Join adds the actor to a listed space. The caller must have verified the KMS's ticket for the
// challenge. It is idempotent.
func (s Listings) Join(ctx context.Context, actor, id, challenge string) error {
	return s.Spaces.Maintain(ctx, id, func(e Editor) error {
		t := e.t
		t.actor = actor
		if listing, err := s.readListing(t.Tx, actor, id); err != nil {
			return err
		} else if listing.Challenge != challenge {
			return wire.Errorf(wire.CodeStaleEpoch, "a member has been removed: fetch the listing, then a new ticket")
		}
		added, err := e.resumeAdded(wire.MemberChange{Add: []wire.Member{{Account: actor, Role: wire.Participant}}})
		if err != nil {
			return err
		}
		members, err := readMembers(t.Tx, id)
		if err != nil {
			return err
		}
		r := newRoster(t, members)
		if err := r.add(added); err != nil || !r.changed {
			return err
		}
		if err := t.cfg.Quotas.chargeActor(t, "", 0, 1); err != nil {
			return err
		}
		if err := keepActingModerator(t.Tx, id); err != nil {
			return err
		}
		if err := r.save(); err != nil {
			return err
		}
		return t.appendNotice(wire.Joined, r.joined)
	})
}

// revokeTickets keeps a removed member from returning with an earlier ticket.
func revokeTickets(tx *store.Tx, space string) error {
	_, err := tx.Exec(setChallenge, rand.Text(), space)
	return err
}
