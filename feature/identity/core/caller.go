package core

import (
	"context"
	"errors"
	"net/http"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Caller is the authenticated sender of a request. Its methods make the authorization decisions.
type Caller struct {
	Operator  bool // the request came through the operator socket, without a token
	Transport Transport
	Key       token.ProofKey // set if the operation requires only a device key
	Account   Account        // set if the operation requires a session
	Device    Device

	serviceName string // the operator's default organisation
}

// NewOperator returns the caller of a request through the operator socket of the named service.
func NewOperator(serviceName string) *Caller {
	return &Caller{Operator: true, serviceName: serviceName}
}

// Transport says how a request has arrived. The zero value is the secure channel.
type Transport struct {
	OperatorSocket bool
	Appliance      bool // the sender may use the routes that are only for the appliance
	OmitRoles      bool // the status routes leave out present and lost roles
	// Unprotected means that others can read and change the request and its response. The proof must
	// then cover Body, and operations with secrets are refused.
	Unprotected bool
	Body        []byte
}

type (
	transportKey struct{}
	callerKey    struct{}
)

// MarkTransport returns a copy of a request with a changed Transport.
func MarkTransport(r *http.Request, change func(*Transport)) *http.Request {
	t := GetTransport(r.Context())
	change(&t)
	return r.WithContext(context.WithValue(r.Context(), transportKey{}, t))
}

// GetTransport is for the middleware that authenticates a request. Operations use Caller.Transport.
func GetTransport(ctx context.Context) Transport {
	t, _ := ctx.Value(transportKey{}).(Transport)
	return t
}

// WithCaller returns a context from which CallerOf returns c.
func WithCaller(ctx context.Context, c *Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerOf returns the caller of a request. Only handlers use it: other functions take a parameter.
func CallerOf(ctx context.Context) *Caller {
	c, _ := ctx.Value(callerKey{}).(*Caller)
	return c
}

// Actor returns the name of the caller in the audit log.
func (c *Caller) Actor() string {
	if c.Operator {
		return "operator"
	}
	return c.Account.ID
}

// Roles returns the roles of the caller.
func (c *Caller) Roles() policy.Roles {
	if c.Operator {
		return policy.Roles{policy.Operator}
	}
	return c.Account.Roles
}

// NewEntry returns the audit entry of an action of the caller.
func (c *Caller) NewEntry(event, organisation, object string) Entry {
	return Entry{Organisation: organisation, Event: event, Actor: c.Actor(), Device: c.Device.ID, Object: object}
}

// ResolveScope returns the organisation that a request concerns: the caller's own, or the one that
// an operator names.
func (c *Caller) ResolveScope(named string) (string, error) {
	own := c.Account.Organisation
	if c.Operator {
		own = c.serviceName
	}
	if named == "" || named == own {
		return own, nil
	}
	if !c.Roles().May(policy.Organisations) {
		return "", NotFound("organisation")
	}
	return named, nil
}

// ResolveOrganisation is ResolveScope, and also checks that the organisation exists.
func (c *Caller) ResolveOrganisation(tx *store.Tx, named string) (string, error) {
	organisation, err := c.ResolveScope(named)
	if err == nil {
		_, err = FindOrganisation(tx, organisation)
	}
	if errors.Is(err, store.ErrNone) {
		err = NotFound("organisation")
	}
	return organisation, err
}

// FindAccount returns an account of an organisation that the caller may see.
func (c *Caller) FindAccount(tx *store.Tx, account string) (Account, error) {
	a, err := FindAccount(tx, account)
	if err == nil {
		_, err = c.ResolveScope(a.Organisation)
	}
	if errors.Is(err, store.ErrNone) {
		err = NotFound("user")
	}
	return a, err
}

// Reauthorize checks, in the transaction of a change, that the caller is still signed in and has a
// right.
func (c *Caller) Reauthorize(tx *store.Tx, right policy.Right) error {
	if c.Operator {
		return nil
	}
	e := c.NewEntry("change", c.Account.Organisation, "")
	_, a, _, err := VerifySession(tx, c.Device.ID, &e)
	if err != nil {
		return err
	}
	if !a.Roles.May(right) {
		return Refuse(e, CauseRight+Cause(" "+string(right)), Forbidden())
	}
	c.Account = a // its roles may have changed
	return nil
}

// RequireRight refuses a caller that lacks a right.
func (c *Caller) RequireRight(right policy.Right, e Entry) error {
	if c.Roles().May(right) {
		return nil
	}
	return Refuse(e, CauseRight+Cause(" "+string(right)), Forbidden())
}

// CheckAuthority refuses control over an account that has a role which the caller cannot grant.
func (c *Caller) CheckAuthority(a Account, e Entry) error {
	if role := c.Roles().MayGive(a.Roles, nil); role != "" {
		refusal := Forbidden()
		refusal.Detail, refusal.Hint = "the account has the role "+string(role)+", which your roles cannot grant", "ask someone who can grant that role"
		return Refuse(e, CauseRight+Cause(" change who is "+string(role)), refusal)
	}
	return nil
}

// CheckSuspension lets officers sign out or disable any account, and others only the accounts that
// pass CheckAuthority.
func (c *Caller) CheckSuspension(a Account, e Entry) error {
	if c.Roles().May(policy.Audit) {
		return nil
	}
	return c.CheckAuthority(a, e)
}
