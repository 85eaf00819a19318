package access

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/control/adminaccess"
	"github.com/sotto-edge/sotto/internal/issuer"
	"github.com/sotto-edge/sotto/internal/store"
)

// findAccountEnd returns why the account or device of a lineage has ended it, or "". tokenRoles are
// the roles of the named admin token that the account has issued, if the lineage is that of one.
func findAccountEnd(ctx context.Context, accounts *issuer.Statuses, l grant.Lineage, tokenRoles []string) grant.Cause {
	if accounts == nil || l.Account == "" {
		return ""
	}
	if cause := accounts.FindEnd(ctx, l); cause != "" || l.Binding != grant.BindRoles {
		return cause
	}
	account := accounts.Account(l.Account)
	isLost := func(role string) bool { return account.HasLostRoleSince(role, time.UnixMilli(l.IssuedAt)) }
	if slices.ContainsFunc(adminaccess.ListIssuingRoles(tokenRoles), isLost) {
		return grant.RoleLost
	}
	return ""
}

// LookUpRecipient returns an account to which grants may be transferred: an active person of the
// organization that owns the appliance, or an operator.
func (s *Grants) LookUpRecipient(ctx context.Context, id string) (adminaccess.Principal, error) {
	if s.cfg.Accounts == nil {
		return adminaccess.Principal{}, fmt.Errorf("%w: this appliance has no accounts", grant.ErrNotTransferable)
	}
	found, err := s.cfg.Accounts.LookUp(ctx, id)
	if err != nil {
		s.cfg.Log.Warn("cannot look up the recipient of a grant", "err", err)
		return adminaccess.Principal{}, problem.Coded(http.StatusServiceUnavailable, "unavailable", "the identity service cannot confirm the account", "repeat the request")
	}
	a := found[id]
	if !a.IsActive() || a.IsBot() || a.Organization != s.cfg.Domain && !slices.Contains(a.Roles, adminaccess.Operator) {
		return adminaccess.Principal{}, fmt.Errorf("%w: %s is not an active user of %s", grant.ErrNotTransferable, id, s.cfg.Domain)
	}
	return adminaccess.NewAccountPrincipal(id, "", a.Roles, time.Time{}), nil
}

// EraseAccount removes the name of USER or USER@DOMAIN from its grants, and from the derived grants
// that have inherited it.
func EraseAccount(tx *store.Tx, account string) error {
	user, _, _ := strings.Cut(account, "@")
	_, err := tx.Exec(eraseName, user)
	return err
}

// eraseDeletedAccounts erases the names of the accounts that were deleted permanently.
func eraseDeletedAccounts(tx *store.Tx, accounts *issuer.Statuses) error {
	named, err := store.All(tx, selectNamed, nil, func(r store.Row) (account string, err error) {
		err = r.Scan(&account)
		return account, err
	})
	for _, account := range named {
		if err == nil && accounts.Account(account).State == issuer.AccountGone {
			err = EraseAccount(tx, account)
		}
	}
	return err
}
