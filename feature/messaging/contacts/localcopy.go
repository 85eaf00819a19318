package contacts

import (
	"context"
	"io/fs"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	copyName     = "contact rules"
	copyInterval = time.Minute
)

var (
	listPolicyDomains = Domain.Query(`SELECT domain FROM msg_setting WHERE name = ?`)
	listAllGroups     = Domain.Query(`SELECT account, group_ids FROM msg_account_groups`)
)

// LocalCopy applies the last known contact rules to the telephone calls of a site that is cut off.
type LocalCopy struct {
	copies *localcopy.Dir
	rules  atomic.Pointer[savedRules]
}

type savedRules struct {
	Policies map[string]Policy // by domain; only those with rules
	Members  map[string]member // by user ID; empty without policies
	at       time.Time
}

type member struct{ Domain, Groups string }

// OpenLocalCopy reads the copy. The directory reports one that is unusable.
func OpenLocalCopy(copies *localcopy.Dir) *LocalCopy {
	c, saved := &LocalCopy{copies: copies}, new(savedRules)
	var err error
	if saved.at, err = copies.Read(copyName, saved); err == nil {
		c.rules.Store(saved)
	}
	return c
}

// Run renews the copy until the context ends.
func (c *LocalCopy) Run(ctx context.Context, database *store.Monitor) error {
	for ctx.Err() == nil {
		if database.View(ctx, c.Renew) != nil && !database.Available() {
			run.Sleep(ctx, time.Second)
		} else {
			run.Sleep(ctx, copyInterval)
		}
	}
	return nil
}

// Renew replaces the copy with the rules that a transaction sees.
func (c *LocalCopy) Renew(tx *store.Tx) error {
	saved := &savedRules{map[string]Policy{}, map[string]member{}, time.Now()}
	domains, err := store.All(tx, listPolicyDomains, []any{Settings.Name}, func(r store.Row) (domain string, err error) {
		err = r.Scan(&domain)
		return domain, err
	})
	if err != nil {
		return err
	}
	for _, domain := range domains {
		if policy, err := Settings.Read(tx, domain); err != nil {
			return err
		} else if len(policy.Rules) > 0 {
			saved.Policies[domain] = policy
		}
	}
	if len(saved.Policies) > 0 {
		if _, err := store.All(tx, listAllGroups, nil, saved.scanMember); err != nil {
			return err
		}
	}
	c.rules.Store(saved)
	return c.copies.Write(copyName, saved.at, saved)
}

func (s *savedRules) scanMember(r store.Row) (struct{}, error) {
	var account, groups string
	err := r.Scan(&account, &groups)
	user, domain, _ := strings.Cut(account, "@")
	s.Members[user] = member{domain, groups}
	return struct{}{}, err
}

// IsSeparated is FindSeparated for two user IDs. A called user who has never opened messaging has no known
// organization, so the rules of all apply.
func (c *LocalCopy) IsSeparated(called, caller string) (bool, error) {
	saved := c.rules.Load()
	if saved == nil {
		return false, fs.ErrNotExist
	}
	if err := c.copies.CheckAge(copyName, saved.at); err != nil {
		return false, err
	}
	for domain, policy := range saved.Policies {
		if m, known := saved.Members[called]; known && m.Domain != domain {
			continue
		}
		if policy.matchDenial(domain, saved.findParty(called, domain), saved.findParty(caller, domain)) != never {
			return true, nil
		}
	}
	return false, nil
}

func (s *savedRules) findParty(user, domain string) party {
	m := s.Members[user]
	return party{wire.AccountName(user, domain), strings.Fields(m.Groups), m.Domain == domain}
}
