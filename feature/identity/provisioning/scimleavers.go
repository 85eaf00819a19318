package provisioning

import (
	"context"
	"errors"
	"net/http"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/issuance"
	"github.com/sotto-edge/sotto/feature/identity/scim"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const replaceTokenHint = "an administrator must replace the directory's token"

var (
	countTokenRemoval  = core.Domain.Query(`UPDATE id_directory SET token_removals = token_removals + 1 WHERE id = ?`)
	resetTokenRemovals = core.Domain.Query(`UPDATE id_directory SET token_removals = 0 WHERE id = ?`)
	getTokenRemovals   = core.Domain.Query(`SELECT d.token_removals, (SELECT count(*) FROM id_directory_user u JOIN id_account a ON a.id = u.account
		WHERE u.directory = d.id AND a.state = 'active') FROM id_directory d WHERE d.id = ? AND d.secret = ? AND d.ended = ?`)
)

// refusingStore is a scim.Store for a token that has lost its issuer. It refuses every request.
type refusingStore[T any] struct{ client scimClient }

func (s refusingStore[T]) refuse(ctx context.Context) error {
	detail := s.client.directory.tokenEnded.Error() + ", so the token can only disable users"
	return s.client.translateError(ctx, problem.New(http.StatusForbidden, detail, replaceTokenHint))
}

// List implements scim.Store.
func (s refusingStore[T]) List(ctx context.Context, _ scim.Query) ([]T, int, error) {
	return nil, 0, s.refuse(ctx)
}

// Create implements scim.Store.
func (s refusingStore[T]) Create(ctx context.Context, resource T) (T, error) {
	return resource, s.refuse(ctx)
}

// Update implements scim.Store.
func (s refusingStore[T]) Update(ctx context.Context, _ string, _ func(*T) error) (none T, _ error) {
	return none, s.refuse(ctx)
}

// Delete implements scim.Store.
func (s refusingStore[T]) Delete(ctx context.Context, _ string) error { return s.refuse(ctx) }

// scimLeavers is the store of users for a token that has lost its issuer. The provider still reports
// leavers with that token, but the former administrator may know it too. So it can only find a user by
// an identifier and disable that user, within the removal limit.
type scimLeavers struct{ refusingStore[scim.User] }

func keepIdentifiers(u scim.User) scim.User {
	return scim.User{Meta: u.Meta, ExternalID: u.ExternalID, UserName: u.UserName, Active: u.Active}
}

// List implements scim.Store. Providers read a user before they change it.
func (s scimLeavers) List(ctx context.Context, q scim.Query) ([]scim.User, int, error) {
	if q.Filter == nil || q.Filter.PlanLookups(scim.ByID, scim.ByExternalID, scim.ByUserName, scim.ByEmail) == nil {
		return nil, 0, s.refuse(ctx)
	}
	page, total, err := scimUsers{s.client}.List(ctx, q)
	for i := range page {
		page[i] = keepIdentifiers(page[i])
	}
	return page, total, err
}

// Update implements scim.Store. It accepts a change that leaves the user inactive, and stores only that.
func (s scimLeavers) Update(ctx context.Context, account string, change func(*scim.User) error) (scim.User, error) {
	user, err := s.readUser(ctx, account)
	if err != nil {
		return scim.User{}, err
	}
	if err := change(&user); err != nil {
		return scim.User{}, err
	} else if user.Active {
		return scim.User{}, s.refuse(ctx)
	}
	return s.disableUser(ctx, account)
}

// Delete implements scim.Store. It only disables the user, because a deletion also wipes devices.
func (s scimLeavers) Delete(ctx context.Context, account string) error {
	_, err := s.disableUser(ctx, account)
	return err
}

func (s scimLeavers) readUser(ctx context.Context, account string) (user scim.User, err error) {
	err = s.client.read(ctx, func(tx *store.Tx, _ *provisioner) error {
		stored, err := scimUsers{s.client}.find(tx, account)
		if err == nil {
			user, err = decodeSCIMUser(stored)
		}
		return err
	})
	return user, err
}

func (s scimLeavers) disableUser(ctx context.Context, account string) (out scim.User, err error) {
	users, revoked := scimUsers{s.client}, false
	err = users.write(ctx, func(tx *store.Tx, p *provisioner) error {
		was, err := users.find(tx, account)
		if revoked = false; err == nil && was.account.State == core.Active {
			revoked, err = s.chargeRemoval(tx, p)
		}
		if err != nil || revoked {
			return err
		}
		update, err := planUpdate(was, func(u *scim.User) error { u.Active = false; return nil }, users.core.Now())
		if err == nil {
			out, err = users.put(tx, p, was, update.user, update.history)
		}
		return err
	})
	if err == nil && revoked {
		err = users.translateError(ctx, problem.New(http.StatusUnauthorized, "the token has reached the removal limit, and is now revoked", replaceTokenHint))
	}
	return keepIdentifiers(out), err
}

// chargeRemoval counts one removal, or revokes the token if that would exceed the limit.
func (s scimLeavers) chargeRemoval(tx *store.Tx, p *provisioner) (revoked bool, _ error) {
	d := s.client.directory
	var removed, active int
	if err := tx.One(getTokenRemovals, []any{d.id, d.secret, string(d.tokenEnded)}, &removed, &active); errors.Is(err, store.ErrNone) {
		return false, problem.New(http.StatusUnauthorized, "the token has just been replaced or revoked", "")
	} else if err != nil {
		return false, err
	}
	if !exceedsRemovalLimit(removed+1, removed+active, defaultRemovalPercent) {
		return false, p.exec(tx, countTokenRemoval, d.id)
	}
	if err := issuance.End(tx, issuance.Credential{Grant: grant.Grant{ID: d.id, Kind: grant.SCIMToken}}, grant.Revoked); err != nil {
		return false, err
	}
	return true, p.audit(tx, "grant.end", d.id+": "+string(grant.SCIMToken)+", removal limit")
}
