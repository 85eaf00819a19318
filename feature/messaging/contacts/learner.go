package contacts

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// A row that comes from the identity service has no expiry, so that any token replaces it.
var (
	putLearned = Domain.Query(`INSERT INTO msg_account_groups (account, group_ids, expires) VALUES (?, ?, 0) ON CONFLICT (account)
		DO UPDATE SET group_ids = excluded.group_ids WHERE msg_account_groups.expires = 0 AND msg_account_groups.group_ids <> excluded.group_ids`)
	listLearned        = Domain.Query(`SELECT account FROM msg_account_groups WHERE expires = 0`)
	listUnknownMembers = Domain.Query(`SELECT account FROM msg_member UNION SELECT account FROM msg_leaver EXCEPT SELECT account FROM msg_account_groups`)
)

// Learner asks the identity service for the groups of accounts that have presented no token, if their
// organization has contact rules.
type Learner struct {
	Database spaces.Database
	// LookUp is issuer.Statuses.LookUpGroups.
	LookUp func(ctx context.Context, ids ...string) (map[string]issuer.AccountStatus, error)
}

// Learn records the groups of those accounts whose groups are not known. After an error, the rules refuse
// the contact that depends on them.
func (l Learner) Learn(ctx context.Context, accounts ...string) error {
	if len(accounts) == 0 {
		return nil
	}
	_, err := l.learnSelected(ctx, func(tx *store.Tx, isRuled func(string) bool) (unknown []string, _ error) {
		for _, account := range accounts {
			if !isRuled(account) {
				continue
			}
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

// Refresh learns the groups of all members of spaces, and renews those that no token has replaced.
func (l Learner) Refresh(ctx context.Context) error {
	_, err := l.learnListed(ctx, nil, listUnknownMembers, listLearned)
	return err
}

func (l Learner) learnListed(ctx context.Context, accounts []string, queries ...store.Query) (learned []string, _ error) {
	return l.learnSelected(ctx, func(tx *store.Tx, isRuled func(string) bool) ([]string, error) {
		listed := slices.Clone(accounts)
		for _, query := range queries {
			found, err := store.All(tx, query, nil, scanText)
			if err != nil {
				return nil, err
			}
			listed = append(listed, found...)
		}
		return slices.DeleteFunc(listed, func(account string) bool { return !isRuled(account) }), nil
	})
}

func scanText(row store.Row) (text string, err error) {
	err = row.Scan(&text)
	return text, err
}

// learnSelected returns the accounts whose groups it has recorded. Without any rule, it selects none.
func (l Learner) learnSelected(ctx context.Context, selectAccounts func(tx *store.Tx, isRuled func(account string) bool) ([]string, error)) (learned []string, _ error) {
	var accounts []string
	err := l.Database.View(ctx, func(tx *store.Tx) error {
		ruled, err := listRuledDomains(tx)
		if accounts = nil; err == nil && len(ruled) > 0 {
			accounts, err = selectAccounts(tx, func(account string) bool { return slices.Contains(ruled, wire.DomainOf(account)) })
		}
		return err
	})
	if err != nil || len(accounts) == 0 {
		return nil, err
	}
	ids := make([]string, len(accounts))
	for i, account := range accounts {
		ids[i], _, _ = strings.Cut(account, "@")
	}
	statuses, err := l.LookUp(ctx, ids...)
	if err != nil {
		return nil, err
	}
	err = l.Database.Update(ctx, func(tx *store.Tx) error {
		learned = nil
		for i, account := range accounts {
			status := statuses[ids[i]]
			if status.Groups == nil || wire.AccountName(status.ID, status.Organization) != account {
				continue
			}
			groups := formatMemberships(token.Claims{Groups: *status.Groups, Owner: status.Owner, Domain: status.Organization})
			if _, err := tx.Exec(putLearned, account, groups); err != nil {
				return err
			}
			learned = append(learned, account)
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

// WrapDatabase returns the Learner's database. If a write fails because groups are not known, it learns them
// and repeats the write.
func (l Learner) WrapDatabase() spaces.Database { return learningDatabase{l.Database, l} }

type learningDatabase struct {
	spaces.Database
	learner Learner
}

// Update implements spaces.Database.
func (d learningDatabase) Update(ctx context.Context, write func(*store.Tx) error) error {
	for last := ""; ; {
		err := d.Database.Update(ctx, write)
		refusal, ok := errors.AsType[*wire.Problem](err)
		if !ok || refusal.Cause != causes.GroupsUnknown || refusal.Subject == last {
			return err
		}
		// A new rule finds many members unknown, and each refusal names only one.
		last = refusal.Subject
		if learned, failure := d.learner.learnListed(ctx, []string{last}, listUnknownMembers); failure != nil || !slices.Contains(learned, last) {
			return err
		}
	}
}
