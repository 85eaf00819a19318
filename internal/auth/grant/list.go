package grant

import (
	"context"
	"errors"
)

// Errors of the administration of grants.
var (
	ErrNotFound        = errors.New("no such grant")
	ErrNotTransferable = errors.New("cannot transfer the grant")
)

// Filter selects one page of the grants that have neither expired nor been revoked, newest first.
type Filter struct {
	Account string `query:"account" pattern:"^[A-Za-z0-9_-]{0,64}$" doc:"Only the grants that this account has issued."`
	Kind    Kind   `query:"kind" pattern:"^[a-z-]{0,32}$" doc:"Only this kind; see docs/reference/grants.md."`
	Cursor  string `query:"cursor" pattern:"^([0-9]{1,18}[.][a-z0-9_]{1,64})?$" doc:"The value of next in the previous page."`
	Limit   int    `query:"limit" minimum:"1" maximum:"1000" default:"200"`
}

// GrantPage is one page of a list of grants.
type GrantPage struct {
	Grants []Grant `json:"grants" nullable:"false"`
	Next   string  `json:"next,omitempty" doc:"Cursor of the next page; absent on the last."`
}

// Source is a feature that stores the grants of one kind in its own table.
type Source interface {
	// ListGrants returns the valid grants of an account, or of all accounts if it is empty.
	ListGrants(ctx context.Context, account string) ([]Grant, error)
	// GetGrant returns a grant or ErrNotFound.
	GetGrant(ctx context.Context, id string) (Grant, error)
	RevokeGrant(ctx context.Context, id string) error
}
