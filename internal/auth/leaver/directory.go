package leaver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// Errors of a Directory. The first two are wrapped with the account.
var (
	ErrUnknown     = errors.New("no such account")
	ErrInactive    = errors.New("the account is disabled or deleted")
	ErrUnavailable = errors.New("the identity service cannot confirm the accounts")
)

var generatedID = lazyregexp.New(`^[ub]_[a-z0-9]{16}@`)

// HasGeneratedID reports whether the user of USER@DOMAIN has the form of the identity service's IDs,
// which tells an account from an email address.
func HasGeneratedID(account string) bool { return generatedID().MatchString(account) }

// Statuses is implemented by *issuer.Statuses.
type Statuses interface {
	Account(id string) issuer.AccountStatus
	ListLeavers() (leavers []issuer.AccountStatus, current bool)
	LeaversChanged() <-chan struct{}
	CatchUp(ctx context.Context) error
	LookUp(ctx context.Context, ids ...string) (map[string]issuer.AccountStatus, error)
}

// Directory finds the status of accounts that are named USER@DOMAIN. It is safe for concurrent use.
type Directory struct {
	Statuses Statuses
	// IsHosted reports whether the identity service has an organization.
	IsHosted func(domain string) bool

	existing sync.Map // accounts that a lookup has found; they can be added during an outage
	owners   sync.Map // the owner's account by bot, as of the last lookup
	// unresponsive is set from a timeout until Reconciler.Run gets an answer. Requests do not ask meanwhile.
	unresponsive atomic.Bool
}

// NewDirectory returns the Directory of the identity service that a follower tracks.
func NewDirectory(follower *issuer.Follower) *Directory {
	return &Directory{Statuses: follower.Statuses(), IsHosted: func(domain string) bool {
		_, hosted := follower.Policy(domain)
		return hosted
	}}
}

// SplitAccount returns the parts of USER@DOMAIN.
func SplitAccount(account string) (user, domain string) {
	i := strings.LastIndexByte(account, '@')
	return account[:max(i, 0)], account[i+1:]
}

// LookUp asks the identity service for the status of accounts. It omits those of other
// installations, and all if the service is of a release that publishes no status.
func (d *Directory) LookUp(ctx context.Context, accounts []string) (map[string]issuer.AccountStatus, error) {
	var hosted, ids []string
	for _, account := range accounts {
		if user, domain := SplitAccount(account); d.IsHosted(domain) {
			hosted, ids = append(hosted, account), append(ids, user)
		}
	}
	byID, err := d.Statuses.LookUp(ctx, ids...)
	if errors.Is(err, issuer.ErrNoStatus) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	found := map[string]issuer.AccountStatus{}
	for i, account := range hosted {
		if status := byID[ids[i]]; status.State != issuer.AccountUnknown && status.ID+"@"+status.Organization == account {
			found[account] = status
			d.existing.Store(account, nil)
			d.rememberOwner(account, status)
		} else {
			found[account] = issuer.AccountStatus{State: issuer.AccountUnknown}
			d.existing.Delete(account)
			if strings.HasPrefix(account, "b_") {
				d.owners.Store(account, "")
			}
		}
	}
	return found, nil
}

// CheckActive refuses an account of a hosted organization that does not exist or is not active.
func (d *Directory) CheckActive(ctx context.Context, accounts []string) error {
	statuses, err := d.LookUp(ctx, slices.DeleteFunc(slices.Clone(accounts), func(account string) bool {
		user, _ := SplitAccount(account)
		_, exists := d.existing.Load(account)
		return exists && d.Statuses.Account(user).IsActive()
	}))
	for _, account := range accounts {
		switch status, found := statuses[account]; {
		case status.State == issuer.AccountUnknown:
			return fmt.Errorf("%w: %s", ErrUnknown, account)
		case found && !status.IsActive():
			return fmt.Errorf("%w: %s", ErrInactive, account)
		}
	}
	return err
}
