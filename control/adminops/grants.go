package adminops

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/internal/auth/grant"
)

// Grants administers the appliance's grants.
type Grants interface {
	adminaccess.Grants
	// LookUpRecipient returns an account to which grants may be transferred.
	LookUpRecipient(ctx context.Context, account string) (adminaccess.Principal, error)
	Transfer(ctx context.Context, id, account string) error
}

// GrantRecipient is the body of transfer-grant and transfer-account-grants.
type GrantRecipient struct {
	To string `json:"to" pattern:"^[A-Za-z0-9_-]{1,64}$" patternDescription:"an account ID" doc:"ID of an account that could issue the grant."`
}

// GrantTransferResult is the response of transfer-account-grants.
type GrantTransferResult struct {
	Transferred int `json:"transferred"`
	Skipped     int `json:"skipped" doc:"Transferable grants for which the caller or the recipient lacks a role."`
}

type (
	grantPath struct {
		ID string `path:"id" pattern:"^[a-z0-9_]{1,64}$"`
	}
	grantTransfer struct {
		ID   string `path:"id" pattern:"^[a-z0-9_]{1,64}$"`
		Body GrantRecipient
	}
	accountGrantsTransfer struct {
		Account string `path:"account" pattern:"^[A-Za-z0-9_-]{1,64}$"`
		Body    GrantRecipient
	}
)

// grantHandlers implements the operations on grants.
type grantHandlers struct{ grants Grants }

func (h handlers) registerGrants() {
	g, available := grantHandlers{h.Grants}, h.Grants != nil
	register(h, available, describe(adminaccess.TokensRead, "list-grants", http.MethodGet, "/grants", "List the appliance's grants, newest first"), g.listGrants)
	register(h, available, describe(adminaccess.TokensRevoke, "revoke-grant", http.MethodDelete, "/grants/{id}", "Revoke a grant and all that derive from it"), g.revokeGrant)
	register(h, available, describe(adminaccess.TokensCreate, "transfer-grant", http.MethodPost, "/grants/{id}/transfer", "Make another account the issuer of a grant"), g.transferGrant)
	register(h, available, describe(adminaccess.TokensCreate, "transfer-account-grants", http.MethodPost, "/accounts/{account}/grants/transfer", "Transfer all transferable grants of an account"), g.transferAll)
}

func (h grantHandlers) listGrants(ctx context.Context, filter *grant.Filter) (*body[grant.GrantPage], error) {
	page, err := h.grants.List(ctx, *filter)
	return &body[grant.GrantPage]{page}, err
}

func (h grantHandlers) revokeGrant(ctx context.Context, in *grantPath) (*struct{}, error) {
	g, err := h.grants.Get(ctx, in.ID)
	if err != nil {
		return nil, err
	}
	adminaccess.SetObject(ctx, g.ID+" "+string(g.Kind))
	return nil, h.grants.Revoke(ctx, g.ID)
}

func (h grantHandlers) transferGrant(ctx context.Context, in *grantTransfer) (*struct{}, error) {
	adminaccess.SetObject(ctx, in.ID+" "+in.Body.To)
	g, err := h.grants.Get(ctx, in.ID)
	if err != nil {
		return nil, err
	}
	recipient, err := h.grants.LookUpRecipient(ctx, in.Body.To)
	if err != nil {
		return nil, err
	}
	return nil, h.transferTo(ctx, adminaccess.GetPrincipal(ctx), g, recipient)
}

func (h grantHandlers) transferTo(ctx context.Context, caller adminaccess.Principal, g grant.Grant, recipient adminaccess.Principal) error {
	if err := caller.CheckIssuer(g); err != nil {
		return err
	}
	if recipient.CheckIssuer(g) != nil {
		return fmt.Errorf("%w: %s lacks the roles to issue it", grant.ErrNotTransferable, recipient.Actor)
	}
	return h.grants.Transfer(ctx, g.ID, recipient.Actor)
}

func (h grantHandlers) transferAll(ctx context.Context, in *accountGrantsTransfer) (*body[GrantTransferResult], error) {
	adminaccess.SetObject(ctx, in.Account+" "+in.Body.To)
	recipient, err := h.grants.LookUpRecipient(ctx, in.Body.To)
	if err != nil {
		return nil, err
	}
	var result GrantTransferResult
	for filter := (grant.Filter{Account: in.Account, Limit: 1000}); ; {
		page, err := h.grants.List(ctx, filter)
		if err != nil {
			return nil, err
		}
		for _, g := range page.Grants {
			if !g.Transferable {
				continue
			}
			switch err := h.transferTo(ctx, adminaccess.GetPrincipal(ctx), g, recipient); {
			case err == nil:
				result.Transferred++
			case errors.Is(err, adminaccess.ErrEscalation), errors.Is(err, grant.ErrNotTransferable):
				result.Skipped++
			default:
				return nil, err
			}
		}
		if filter.Cursor = page.Next; page.Next == "" {
			return &body[GrantTransferResult]{result}, nil
		}
	}
}
