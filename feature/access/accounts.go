package access

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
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
	return findRoleEnd(accounts.Account(l.Account), l, tokenRoles)
}

func findRoleEnd(account issuer.AccountStatus, l grant.Lineage, tokenRoles []string) grant.Cause {
	isLost := func(role string) bool { return account.HasLostRoleSince(role, time.UnixMilli(l.IssuedAt)) }
	if slices.ContainsFunc(adminaccess.ListIssuingRoles(tokenRoles), isLost) {
		return grant.RoleLost
	}
	return ""
}

// lookUpIssuerEnd asks the identity service whether the issuer's account has ended a transferable
// grant. This node's status list may lag, and a transfer would then make the secret valid again.
func (s *Grants) lookUpIssuerEnd(ctx context.Context, id string) (grant.Cause, error) {
	var r row
	if err := s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		r, err = readRow(tx, id)
		return err
	}); err != nil || r.Issuer.Account == "" || s.cfg.Accounts == nil {
		return "", err
	}
	account, err := s.lookUpAccount(ctx, r.Issuer.Account)
	switch issued := time.UnixMilli(r.issuedAt); {
	case err != nil:
		return "", err
	case account.Revoked.After(issued):
		return grant.Revoked, nil
	case account.WasDisabledSince(issued):
		return grant.AccountEnded, nil
	}
	return findRoleEnd(account, r.getIssuerLineage(), r.listTokenRoles()), nil
}

func (s *Grants) lookUpAccount(ctx context.Context, id string) (issuer.AccountStatus, error) {
	found, err := s.cfg.Accounts.LookUp(ctx, id)
	if err != nil {
		s.cfg.Log.Warn("cannot look up an account for the transfer of a grant", "err", err)
		return issuer.AccountStatus{}, problem.Coded(http.StatusServiceUnavailable, "unavailable", "the identity service cannot confirm the account", "repeat the request")
	}
	return found[id], nil
}

// LookUpRecipient returns an account to which grants may be transferred: an active person of the
// organization that owns the appliance, or an operator.
func (s *Grants) LookUpRecipient(ctx context.Context, id string) (adminaccess.Principal, error) {
	if s.cfg.Accounts == nil {
		return adminaccess.Principal{}, fmt.Errorf("%w: this appliance has no accounts", grant.ErrNotTransferable)
	}
	a, err := s.lookUpAccount(ctx, id)
	if err != nil {
		return adminaccess.Principal{}, err
	}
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
