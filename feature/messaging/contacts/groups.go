package contacts

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	getGroups = Domain.Query(`SELECT group_ids, expires FROM msg_account_groups WHERE account = ?`)
	putGroups = Domain.Query(`INSERT INTO msg_account_groups (account, group_ids, expires) VALUES (?, ?, ?) ON CONFLICT (account)
		DO UPDATE SET group_ids = excluded.group_ids, expires = excluded.expires WHERE excluded.expires >= msg_account_groups.expires OR msg_account_groups.expires > ?`)
	deleteGroups = Domain.Query(`DELETE FROM msg_account_groups WHERE account = ?`)
)

const (
	maxCachedAccounts = 100_000
	// maxLifetime is the remaining lifetime above which a record must come from a wrong clock.
	maxLifetime = 24 * time.Hour
)

// newParty returns an account with its recorded groups. Groups that have expired count as unknown.
func newParty(account string, recorded snapshot) party {
	return party{account, strings.Fields(recorded.groups), recorded.expires > store.Micros(time.Now())}
}

func readParty(tx *store.Tx, account string) (party, error) {
	var recorded snapshot
	err := tx.One(getGroups, []any{account}, &recorded.groups, &recorded.expires)
	if errors.Is(err, store.ErrNone) {
		err = nil
	}
	return newParty(account, recorded), err
}

// Groups remembers the groups that each account's newest token names, because rules also apply to
// accounts other than the caller. It is safe for concurrent use.
type Groups struct {
	Database spaces.Database

	mu     sync.Mutex
	latest map[string]snapshot // by account
}

type snapshot struct {
	groups  string
	expires int64
}

// formatMemberships returns the groups of a token, separated by spaces. A bot's owner follows as the
// selector of that account, because rules treat it like one more group of the bot.
func formatMemberships(claims token.Claims) string {
	if claims.Owner == "" {
		return claims.Groups
	}
	return strings.TrimSpace(claims.Groups + " account:" + wire.AccountName(claims.Owner, claims.Domain))
}

// Record takes note of the groups of a verified token, and of a bot's owner. It reads the database
// once for each token, and writes only a change. A [Learner] renews unchanged groups where rules need them.
func (g *Groups) Record(ctx context.Context, claims token.Claims) error {
	account, groups := wire.AccountName(claims.Subject, claims.Domain), formatMemberships(claims)
	next := snapshot{groups, store.Micros(claims.Expires)}
	horizon := store.Micros(time.Now().Add(maxLifetime))
	g.mu.Lock()
	latest := g.latest[account]
	g.mu.Unlock()
	if next == latest || next.expires < latest.expires && latest.expires <= horizon {
		return nil
	}
	var stored snapshot
	err := g.Database.View(ctx, func(tx *store.Tx) error { return tx.One(getGroups, []any{account}, &stored.groups, &stored.expires) })
	if errors.Is(err, store.ErrNone) || err == nil && stored.groups != groups {
		err = g.Database.Update(ctx, func(tx *store.Tx) error {
			_, err := tx.Exec(putGroups, account, groups, next.expires, horizon)
			return err
		})
	}
	if err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.latest == nil || len(g.latest) >= maxCachedAccounts {
		g.latest = map[string]snapshot{}
	}
	g.latest[account] = next
	return nil
}

// Forget deletes the groups of an erased account. Its next token records them again.
func (g *Groups) Forget(tx *store.Tx, account string) error {
	g.mu.Lock()
	delete(g.latest, account)
	g.mu.Unlock()
	_, err := tx.Exec(deleteGroups, account)
	return err
}
