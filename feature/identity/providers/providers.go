// Package providers implements single sign-on: identity providers, the round trip of a browser, and
// the links between subjects and accounts (id_provider, id_provider_domain, id_link, id_flow_part).
// The protocols are in package sso.
package providers

import (
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/feature/identity/signin"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

// Directories finds the accounts that directories have provisioned.
type Directories interface {
	// FindAccount returns the account to which a first sign-in through a provider may be linked,
	// given the value of the provider's claim, or store.ErrNone.
	FindAccount(tx *store.Tx, provider, value string) (core.Account, error)
	// IsManaged reports whether a directory manages the name and address of an account.
	IsManaged(tx *store.Tx, account string) (bool, error)
}

// Config holds the dependencies of single sign-on. All fields but Dependencies are required.
type Config struct {
	Core        *core.Core
	Secrets     secrets.Wrapper
	Flows       *flow.Store
	Sessions    *devices.Sessions
	Finisher    *signin.Finisher
	Directories Directories

	Dependencies *dependency.Set
}

// Register adds the operations of single sign-on to the API, and the SAML assertion consumer service to mux.
func Register(api huma.API, mux *http.ServeMux, cfg Config) {
	admin := &registry{core: cfg.Core, secrets: cfg.Secrets, connectors: &connectorCache{core: cfg.Core, secrets: cfg.Secrets}}
	admin.tracked = cfg.Dependencies.NewGroup()
	cfg.Dependencies.AddSource(admin.trackProviders)
	admin.register(api)
	browser := &roundTrips{
		core: cfg.Core, secrets: cfg.Secrets, flows: cfg.Flows, sessions: cfg.Sessions, finisher: cfg.Finisher, providers: admin, directories: cfg.Directories,
	}
	browser.register(api, mux)
	links := &linkAdmin{core: cfg.Core, sessions: cfg.Sessions}
	links.register(api)
}

// SignInPolicy implements signin.Providers.
type SignInPolicy struct{}

// CheckLocalSignIn refuses a password or passkey where single sign-on is required. Administrators,
// officers and operators are exempt, so that an outage of the provider cannot lock them out.
func (SignInPolicy) CheckLocalSignIn(tx *store.Tx, a core.Account, e core.Entry) error {
	if a.Roles.May(policy.Settings) || a.Roles.May(policy.Audit) {
		return nil
	}
	p, err := findProviderByDomain(tx, a.Organisation, a.Email[strings.LastIndexByte(a.Email, '@')+1:])
	switch {
	case errors.Is(err, store.ErrNone):
		return nil
	case err == nil && p.settings.Required:
		return core.Refuse(e, causeSSORequired, problem.Coded(http.StatusForbidden, wire.CodeSSORequired, "this account must sign in with "+p.settings.Name, ""))
	}
	return err
}

// AddSignInProvider tells a client which provider serves the mail domain, if any.
func (SignInPolicy) AddSignInProvider(tx *store.Tx, out *wire.Bootstrap, domain string) error {
	p, err := findProviderByDomain(tx, out.Domain, domain)
	if err == nil {
		out.SSO = new(p.describeSignIn())
		out.Methods = append(out.Methods, out.SSO.Protocol)
	} else if !errors.Is(err, store.ErrNone) {
		return err
	}
	return nil
}
