package retention

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const selectHolds = `SELECT name, accounts, spaces, placed_by, placed, released_by, released FROM msg_hold WHERE domain = ? AND `

var (
	getHold        = Domain.Query(selectHolds + `name = ?`)
	listHolds      = Domain.Query(selectHolds + `name > ? ORDER BY name LIMIT ?`)
	insertHold     = Domain.Query(`INSERT INTO msg_hold (domain, name, accounts, spaces, placed_by, placed, released_by, released) VALUES (?, ?, ?, ?, ?, ?, '', 0)`)
	releaseHold    = Domain.Query(`UPDATE msg_hold SET released_by = ?, released = ? WHERE domain = ? AND name = ? AND released_by = ''`)
	insertSubject  = Domain.Query(`INSERT INTO msg_hold_subject (domain, subject, name) VALUES (?, ?, ?) ON CONFLICT DO NOTHING`)
	deleteSubjects = Domain.Query(`DELETE FROM msg_hold_subject WHERE domain = ? AND name = ?`)
	listHoldsOf    = Domain.Query(`SELECT name FROM msg_hold_subject WHERE domain = ? AND subject = ?`)
	findSpace      = Domain.Query(`SELECT id FROM msg_space WHERE domain = ? AND id = ?`)
	checkHeld      = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_hold_subject WHERE domain = ? AND subject = ?)
		OR EXISTS (SELECT 1 FROM msg_hold_subject h JOIN msg_member m ON m.account = h.subject WHERE h.domain = ? AND m.space = ?)`)
	checkUserHeld  = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_hold_subject WHERE subject = CAST(? AS TEXT) || domain OR subject = ?)`)
	listDepartures = Domain.Query(`SELECT m.space, m.accounts FROM msg_message m JOIN msg_space s ON s.id = m.space WHERE m.kind = 'left' AND s.domain = ?`)
)

// IsHeld reports whether a legal hold covers a space.
func IsHeld(tx *store.Tx, space wire.Space) (held bool, err error) {
	err = tx.One(checkHeld, []any{space.Domain, space.ID, space.Domain, space.ID}, &held)
	return held, err
}

// IsUserHeld reports whether the organization of the user with this ID has placed a legal hold on
// the user's account. For a guest, which is named USER@DOMAIN, any organization's hold counts.
func IsUserHeld(tx *store.Tx, user string) (held bool, err error) {
	err = tx.One(checkUserHeld, []any{user + "@", user}, &held)
	return held, err
}

// extendHolds keeps a space held when held accounts leave it.
func extendHolds(tx *store.Tx, space wire.Space, accounts []string) error {
	for _, account := range accounts {
		names, err := store.All(tx, listHoldsOf, []any{space.Domain, account}, scanValue[string])
		if err != nil {
			return err
		}
		for _, name := range names {
			if _, err := tx.Exec(insertSubject, space.Domain, space.ID, name); err != nil {
				return err
			}
		}
	}
	return nil
}

// Holds manages the legal holds of the officer's organization. The caller checks the officer's role.
type Holds struct {
	Database spaces.Database
}

func scanHold(row store.Row) (h wire.Hold, err error) {
	var accounts, ids string
	var placed, released int64
	err = row.Scan(&h.Name, &accounts, &ids, &h.PlacedBy, &placed, &h.ReleasedBy, &released)
	h.Accounts, h.Spaces, h.Placed = strings.Fields(accounts), strings.Fields(ids), store.Time(placed)
	if h.ReleasedBy != "" {
		h.Released = store.Time(released)
	}
	return h, err
}

func readHold(tx *store.Tx, domain, name string) (h wire.Hold, found bool, err error) {
	holds, err := store.All(tx, getHold, []any{domain, name}, scanHold)
	if len(holds) == 0 {
		return h, false, err
	}
	return holds[0], true, err
}

func normalizeScope(scope wire.HoldScope) (wire.HoldScope, error) {
	switch {
	case len(scope.Accounts)+len(scope.Spaces) == 0:
		return scope, wire.Errorf(wire.CodeBadRequest, "a hold needs an account or a space")
	case slices.ContainsFunc(scope.Accounts, func(a string) bool { return !wire.IsAccountWithID(a) }):
		return scope, wire.Errorf(wire.CodeBadRequest, "each account must have the form USER@DOMAIN, with the user ID and not an email address")
	case slices.ContainsFunc(scope.Spaces, func(id string) bool { return !wire.IsSpaceID(id) }):
		return scope, wire.Errorf(wire.CodeBadRequest, "each space must be a UUID")
	}
	return wire.HoldScope{
		Accounts: slices.Compact(slices.Sorted(slices.Values(scope.Accounts))),
		Spaces:   slices.Compact(slices.Sorted(slices.Values(scope.Spaces))),
	}, nil
}

// Place places a hold. It is idempotent, and must be repeated after an error. The scope of a hold
// cannot change, and its name cannot be used again.
func (h Holds) Place(ctx context.Context, officer, name string, scope wire.HoldScope) (hold wire.Hold, err error) {
	if scope, err = normalizeScope(scope); err != nil {
		return hold, err
	}
	domain := wire.DomainOf(officer)
	apply := func(subjects []string) error {
		return h.Database.Update(ctx, func(tx *store.Tx) (err error) {
			if hold, err = ensureHold(tx, officer, name, scope); err != nil {
				return err
			}
			for _, subject := range subjects {
				if _, err := tx.Exec(insertSubject, domain, subject, name); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := apply(slices.Concat(scope.Accounts, scope.Spaces)); err != nil || len(scope.Accounts) == 0 {
		return hold, err
	}
	// This search reads all messages, so it runs outside a write transaction. The Preserver already
	// records the departures that it misses.
	former, err := h.findFormerSpaces(ctx, domain, scope.Accounts)
	if err == nil && len(former) > 0 {
		err = apply(former)
	}
	return hold, err
}

// ensureHold creates a hold, or returns the identical one that is in force.
func ensureHold(tx *store.Tx, officer, name string, scope wire.HoldScope) (wire.Hold, error) {
	domain := wire.DomainOf(officer)
	switch hold, found, err := readHold(tx, domain, name); {
	case err != nil:
		return hold, err
	case found && (hold.ReleasedBy != "" || !slices.Equal(hold.Accounts, scope.Accounts) || !slices.Equal(hold.Spaces, scope.Spaces)):
		return hold, wire.Errorf(wire.CodeConflict, "another hold has this name; choose a new one")
	case found:
		return hold, nil
	}
	for _, id := range scope.Spaces {
		if err := tx.One(findSpace, []any{domain, id}, new(string)); errors.Is(err, store.ErrNone) {
			return wire.Hold{}, wire.Errorf(wire.CodeNotFound, "your organization has no space %s", id)
		} else if err != nil {
			return wire.Hold{}, err
		}
	}
	now := store.Micros(time.Now())
	_, err := tx.Exec(insertHold, domain, name, strings.Join(scope.Accounts, " "), strings.Join(scope.Spaces, " "), officer, now)
	return wire.Hold{Name: name, HoldScope: scope, PlacedBy: officer, Placed: store.Time(now)}, err
}

// findFormerSpaces returns the spaces that one of the sorted accounts has left. A notice of
// departure expires after all messages that the account could read.
func (h Holds) findFormerSpaces(ctx context.Context, domain string, accounts []string) (ids []string, err error) {
	err = h.Database.View(ctx, func(tx *store.Tx) (err error) {
		ids, err = store.All(tx, listDepartures, []any{domain}, func(row store.Row) (id string, err error) {
			var departed string
			err = row.Scan(&id, &departed)
			for account := range strings.FieldsSeq(departed) {
				if _, held := slices.BinarySearch(accounts, account); held {
					return id, err
				}
			}
			return "", err
		})
		return err
	})
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id string) bool { return id == "" }), err
}

const heldSpaces = `(SELECT subject FROM msg_hold_subject UNION SELECT m.space FROM msg_hold_subject h JOIN msg_member m ON m.account = h.subject)`

// Each row has one or more accounts, or the ID of a space.
var listCovered = Domain.Query(`SELECT subject FROM msg_hold_subject UNION SELECT account FROM msg_member WHERE space IN ` + heldSpaces + `
	UNION SELECT sender || ' ' || accounts FROM msg_message WHERE space IN ` + heldSpaces)

// ListCoveredAccounts returns the held accounts, and all that the members and messages of held spaces
// name. It reads all those messages.
func (h Holds) ListCoveredAccounts(ctx context.Context) (accounts []string, err error) {
	err = h.Database.View(ctx, func(tx *store.Tx) error {
		rows, err := store.All(tx, listCovered, nil, scanValue[string])
		accounts = strings.Fields(strings.Join(rows, " "))
		return err
	})
	slices.Sort(accounts)
	return slices.DeleteFunc(slices.Compact(accounts), func(name string) bool { return !wire.IsAccountWithID(name) }), err
}

// Release ends a hold. The next sweep deletes what only this hold has kept.
func (h Holds) Release(ctx context.Context, officer, name string) (hold wire.Hold, err error) {
	domain := wire.DomainOf(officer)
	err = h.Database.Update(ctx, func(tx *store.Tx) (err error) {
		if _, err := tx.Exec(releaseHold, officer, store.Micros(time.Now()), domain, name); err != nil {
			return err
		}
		if _, err := tx.Exec(deleteSubjects, domain, name); err != nil {
			return err
		}
		var found bool
		if hold, found, err = readHold(tx, domain, name); err == nil && !found {
			return wire.Errorf(wire.CodeNotFound, "no such hold")
		}
		return err
	})
	return hold, err
}

// List returns the holds whose names follow after, released ones included.
func (h Holds) List(ctx context.Context, officer, after string, limit int) (out wire.Holds, err error) {
	err = h.Database.View(ctx, func(tx *store.Tx) error {
		found, err := store.All(tx, listHolds, []any{wire.DomainOf(officer), after, limit + 1}, scanHold)
		out = wire.Holds{Holds: append([]wire.Hold{}, found[:min(limit, len(found))]...), More: len(found) > limit}
		return err
	})
	return out, err
}
