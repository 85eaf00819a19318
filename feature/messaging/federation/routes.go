package federation

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the table of this package. Its queries also read those of spaces.Domain.
var Domain = store.NewDomain("messaging_federation", migrations)

const (
	maxRoutesPerPeer = 100_000
	// routeGrace keeps a route that was announced while a list without it was in transit.
	routeGrace = time.Minute
)

// A local space hides a foreign one with the same ID, so that a peer cannot take it over.
const selectRoutes = `SELECT f.space, f.domain, f.state FROM msg_foreign_space f
	WHERE f.account = ? AND f.state <> '` + departedState + `' AND NOT EXISTS (SELECT 1 FROM msg_space s WHERE s.id = f.space)`

var (
	listRoutes  = Domain.Query(selectRoutes)
	getRoute    = Domain.Query(selectRoutes + ` AND f.space = ?`)
	countRoutes = Domain.Query(`SELECT count(*) FROM msg_foreign_space WHERE domain = ?`)
	touchRoute  = Domain.Query(`UPDATE msg_foreign_space SET noted = ? WHERE account = ? AND space = ? AND domain = ?`)
	findRoute   = Domain.Query(`SELECT domain FROM msg_foreign_space WHERE account = ? AND space = ?`)
	insertRoute = Domain.Query(`INSERT INTO msg_foreign_space (account, space, domain, state, noted) VALUES (?, ?, ?, '', ?)`)
	setState    = Domain.Query(`UPDATE msg_foreign_space SET state = ? WHERE account = ? AND space = ? AND domain = ? AND state <> '` + departedState + `'`)
	deleteRoute = Domain.Query(`DELETE FROM msg_foreign_space WHERE account = ? AND space = ? AND domain = ? AND noted < ? AND state = ''`)
	eraseRoutes = Domain.Query(`DELETE FROM msg_foreign_space WHERE account = ?`)
	listGuests  = Domain.Query(`SELECT account, space FROM msg_member WHERE account LIKE ? AND (account, space) > (?, ?) ORDER BY account, space LIMIT ?`)
	listMembers = Domain.Query(`SELECT account FROM msg_member WHERE space = ?`)

	listRoutedAccounts = Domain.Query(`SELECT DISTINCT account FROM msg_foreign_space WHERE domain = ?`)
)

// membership is an account in a space.
type membership struct {
	Account string `json:"account"`
	Space   string `json:"space"`
}

func scanMembership(row store.Row) (m membership, err error) {
	err = row.Scan(&m.Account, &m.Space)
	return m, err
}

func scanAccount(row store.Row) (account string, err error) {
	err = row.Scan(&account)
	return account, err
}

// route says which peer hosts a space of a local account.
type route struct{ space, domain, state string }

func scanRoute(row store.Row) (r route, err error) {
	err = row.Scan(&r.space, &r.domain, &r.state)
	return r, err
}

// routes stores the foreign spaces of the local accounts.
type routes struct{ database spaces.Database }

// EraseAccount deletes what is stored about the foreign spaces of an account.
func EraseAccount(tx *store.Tx, account string) error {
	_, err := tx.Exec(eraseRoutes, account)
	return err
}

// readRoute returns the zero route if the space is not a foreign space of the account.
func readRoute(tx *store.Tx, m membership) (route, error) {
	found, err := store.All(tx, getRoute, []any{m.Account, m.Space}, scanRoute)
	if err != nil || len(found) == 0 {
		return route{}, err
	}
	return found[0], nil
}

func (r routes) find(ctx context.Context, m membership) (found route, err error) {
	err = r.database.View(ctx, func(tx *store.Tx) (err error) {
		found, err = readRoute(tx, m)
		return err
	})
	return found, err
}

func (r routes) list(ctx context.Context, account string) (found []route, err error) {
	err = r.database.View(ctx, func(tx *store.Tx) (err error) {
		found, err = store.All(tx, listRoutes, []any{account}, scanRoute)
		return err
	})
	return found, err
}

// add records memberships that a peer has announced. It skips those that another peer announced
// first, and those beyond the peer's limit.
func (r routes) add(ctx context.Context, domain string, memberships []membership) error {
	if len(memberships) == 0 {
		return nil
	}
	return r.database.Update(ctx, func(tx *store.Tx) error {
		now, count := store.Micros(time.Now()), 0
		if err := tx.One(countRoutes, []any{domain}, &count); err != nil {
			return err
		}
		for _, m := range memberships {
			var known string
			err := tx.One(findRoute, []any{m.Account, m.Space}, &known)
			switch absent := errors.Is(err, store.ErrNone); {
			case err == nil:
				_, err = tx.Exec(touchRoute, now, m.Account, m.Space, domain)
			case absent && count < maxRoutesPerPeer:
				count++
				_, err = tx.Exec(insertRoute, m.Account, m.Space, domain, now)
			case absent:
				err = nil
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// saveStates stores the states that a peer reported for some routes of an account. A route without
// a state is one of a space that the account has left.
func (r routes) saveStates(ctx context.Context, account string, known []route, states map[string]wire.Space) error {
	var changed []route
	for _, before := range known {
		after := route{space: before.space, domain: before.domain}
		if state, present := states[before.space]; present {
			text, err := json.Marshal(state)
			if err != nil {
				return err
			}
			after.state = string(text)
		}
		if after != before || after.state == "" {
			changed = append(changed, after)
		}
	}
	if len(changed) == 0 {
		return nil
	}
	return r.database.Update(ctx, func(tx *store.Tx) error {
		for _, c := range changed {
			_, err := tx.Exec(setState, c.state, account, c.space, c.domain)
			if err == nil && c.state == "" {
				_, err = tx.Exec(deleteRoute, account, c.space, c.domain, store.Micros(time.Now().Add(-routeGrace)))
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// listGuests returns a page of the memberships of a peer's accounts in local spaces.
func (r routes) listGuests(ctx context.Context, domain string, after membership) (page []membership, err error) {
	err = r.database.View(ctx, func(tx *store.Tx) (err error) {
		page, err = store.All(tx, listGuests, []any{"%@" + domain, after.Account, after.Space, membershipsPage}, scanMembership)
		return err
	})
	return page, err
}

// listAccounts returns the local accounts that have a route to a peer.
func (r routes) listAccounts(ctx context.Context, domain string) (accounts []string, err error) {
	err = r.database.View(ctx, func(tx *store.Tx) (err error) {
		accounts, err = store.All(tx, listRoutedAccounts, []any{domain}, scanAccount)
		return err
	})
	return accounts, err
}
