package contacts

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// learnedLifetime equals the lifetime of a token, so the later of an answer and a token expires later.
	learnedLifetime = 5 * time.Minute
	// renewalMargin is the remaining lifetime below which Refresh renews groups.
	renewalMargin = 3 * time.Minute
	// RefreshInterval lets Refresh fail several times before any groups expire.
	RefreshInterval = 30 * time.Second
	// learnBatchSize bounds a write transaction.
	learnBatchSize = 100
)

var (
	extendGroups       = Domain.Query(`UPDATE msg_account_groups SET expires = ? WHERE account = ?`)
	listExpiring       = Domain.Query(`SELECT account FROM msg_account_groups WHERE expires < ? OR expires > ? ORDER BY expires`)
	listUnknownMembers = Domain.Query(`SELECT account FROM msg_member UNION SELECT account FROM msg_leaver EXCEPT SELECT account FROM msg_account_groups`)
	// listUnknownPeers returns the accounts without valid groups that share a space with an account.
	listUnknownPeers = Domain.Query(`SELECT DISTINCT peer.account FROM msg_member own JOIN msg_member peer ON peer.space = own.space
		LEFT JOIN msg_account_groups g ON g.account = peer.account WHERE own.account = ? AND coalesce(g.expires, 0) <= ?`)
)

// Learner asks the identity service for the groups of accounts whose organization has contact rules.
// After an error, the rules refuse the contact that depends on groups that are missing or have expired.
type Learner struct {
	Database spaces.Database
	// LookUp is issuer.Statuses.LookUpGroups.
	LookUp func(ctx context.Context, ids ...string) (map[string]issuer.AccountStatus, error)
}

// Renew records the present groups of accounts. Call it for those who are about to join a space.
func (l Learner) Renew(ctx context.Context, accounts ...string) error {
	if len(accounts) == 0 {
		return nil
	}
	_, err := l.learnSelected(ctx, func(*store.Tx) ([]string, error) { return slices.Clone(accounts), nil })
	return err
}

// Learn records the groups of those accounts whose groups are missing or have expired.
func (l Learner) Learn(ctx context.Context, accounts ...string) error {
	if len(accounts) == 0 {
		return nil
	}
	_, err := l.learnSelected(ctx, func(tx *store.Tx) (unknown []string, _ error) {
		for _, account := range accounts {
			if p, err := readParty(tx, account); err != nil {
				return nil, err
			} else if !p.known {
				unknown = append(unknown, account)
			}
		}
		return unknown, nil
	})
	return err
}

// Refresh learns the groups of all members of spaces, and renews all groups that expire soon.
func (l Learner) Refresh(ctx context.Context) error { return l.renewExpiring(ctx, renewalMargin) }

// RenewAll is Refresh for all recorded groups.
func (l Learner) RenewAll(ctx context.Context) error { return l.renewExpiring(ctx, maxLifetime) }

func (l Learner) renewExpiring(ctx context.Context, margin time.Duration) error {
	_, err := l.learnSelected(ctx, func(tx *store.Tx) ([]string, error) {
		unknown, err := store.All(tx, listUnknownMembers, nil, scanText)
		if err != nil {
			return nil, err
		}
		now := time.Now()
		expiring, err := store.All(tx, listExpiring, []any{store.Micros(now.Add(margin)), store.Micros(now.Add(maxLifetime))}, scanText)
		return append(unknown, expiring...), err
	})
	return err
}

func scanText(row store.Row) (text string, err error) {
	err = row.Scan(&text)
	return text, err
}

// learnSelected returns the accounts whose groups it has recorded. Without any rule, it selects none.
func (l Learner) learnSelected(ctx context.Context, selectAccounts func(*store.Tx) ([]string, error)) (learned []string, _ error) {
	var accounts []string
	err := l.Database.View(ctx, func(tx *store.Tx) error {
		ruled, err := listRuledDomains(tx)
		if accounts = nil; err == nil && len(ruled) > 0 {
			accounts, err = selectAccounts(tx)
		}
		accounts = slices.DeleteFunc(accounts, func(account string) bool {
			return !slices.Contains(ruled, wire.DomainOf(account)) && !wire.IsBot(account) // any organization's rule can name its owner
		})
		return err
	})
	if err != nil {
		return nil, err
	}
	for batch := range slices.Chunk(accounts, learnBatchSize) {
		recorded, err := l.learnBatch(ctx, batch)
		if err != nil {
			return learned, err
		}
		learned = append(learned, recorded...)
	}
	return learned, nil
}

func (l Learner) learnBatch(ctx context.Context, accounts []string) (learned []string, _ error) {
	ids := make([]string, len(accounts))
	for i, account := range accounts {
		ids[i], _, _ = strings.Cut(account, "@")
	}
	asked := time.Now().Truncate(time.Second) // the precision of a token
	expires, horizon := store.Micros(asked.Add(learnedLifetime)), store.Micros(asked.Add(maxLifetime))
	statuses, err := l.LookUp(ctx, ids...)
	if err != nil {
		return nil, err
	}
	err = l.Database.Update(ctx, func(tx *store.Tx) error {
		learned = nil
		for i, account := range accounts {
			var changed int64
			var err error
			switch status := statuses[ids[i]]; {
			case !status.IsActive(): // the identity service names no groups, so the last ones stay
				changed, err = tx.Exec(extendGroups, expires, account)
			case status.Groups != nil && wire.AccountName(status.ID, status.Organization) == account:
				groups := formatMemberships(token.Claims{Groups: *status.Groups, Owner: status.Owner, Domain: status.Organization})
				_, err = tx.Exec(putGroups, account, groups, expires, horizon)
				changed = 1 // or a newer answer has been recorded
			}
			if err != nil {
				return err
			} else if changed > 0 {
				learned = append(learned, account)
			}
		}
		return nil
	})
	return learned, err
}

func listRuledDomains(tx *store.Tx) (ruled []string, _ error) {
	domains, err := store.All(tx, listPolicyDomains, []any{Settings.Name}, scanText)
	if err != nil {
		return nil, err
	}
	for _, domain := range domains {
		if policy, err := Settings.Read(tx, domain); err != nil {
			return nil, err
		} else if len(policy.Rules) > 0 {
			ruled = append(ruled, domain)
		}
	}
	return ruled, nil
}

// WrapDatabase returns the Learner's database. If a transaction fails because groups are not known, it
// learns them and repeats the transaction.
func (l Learner) WrapDatabase() spaces.Database { return learningDatabase{l.Database, l} }

type learningDatabase struct {
	spaces.Database
	learner Learner
}

// View implements spaces.Database.
func (d learningDatabase) View(ctx context.Context, read func(*store.Tx) error) error {
	return d.repeatAfterLearning(ctx, func() error { return d.Database.View(ctx, read) })
}

// Update implements spaces.Database.
func (d learningDatabase) Update(ctx context.Context, write func(*store.Tx) error) error {
	return d.repeatAfterLearning(ctx, func() error { return d.Database.Update(ctx, write) })
}

func (d learningDatabase) repeatAfterLearning(ctx context.Context, transact func() error) error {
	for asked := []string(nil); ; {
		err := transact()
		refusal, ok := errors.AsType[*wire.Problem](err)
		if !ok || refusal.Cause != causes.GroupsUnknown || slices.Contains(asked, refusal.Subject) {
			return err
		}
		// A new rule finds many members unknown, and each refusal names only one.
		asked = append(asked, refusal.Subject)
		learned, failure := d.learner.learnSelected(ctx, func(tx *store.Tx) ([]string, error) {
			peers, err := store.All(tx, listUnknownPeers, []any{refusal.Subject, store.Micros(time.Now())}, scanText)
			return append(peers, refusal.Subject), err
		})
		if failure != nil || !slices.Contains(learned, refusal.Subject) {
			return err
		}
	}
}
