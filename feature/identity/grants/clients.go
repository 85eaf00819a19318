package grants

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/bots"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/issuance"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	model "github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	selectOAuthClient = core.Domain.Query(`SELECT i.name, i.organisation, i.allowed, i.owner, coalesce(o.email, ''), c.secret_salt, c.grant_types, c.scope, c.redirect_uris, c.bot, c.ended
		FROM id_oauth_client c JOIN id_integration i ON i.id = c.integration LEFT JOIN id_account o ON o.id = i.owner WHERE c.integration = ?`)
	listOAuthClients = core.Domain.Query(`SELECT i.id FROM id_integration i JOIN id_oauth_client c ON c.integration = i.id
		WHERE i.organisation = ? AND i.id > ? ORDER BY i.id LIMIT ?`)
	insertOAuthClient = core.Domain.Query(`INSERT INTO id_oauth_client (integration, secret_salt, grant_types, scope, redirect_uris, bot) VALUES (?, ?, ?, ?, ?, ?)`)
	updateOAuthClient = core.Domain.Query(`UPDATE id_oauth_client SET scope = ?, redirect_uris = ? WHERE integration = ?`)
	updateOAuthSecret = core.Domain.Query(`UPDATE id_oauth_client SET secret_salt = ? WHERE integration = ?`)
	renameIntegration = core.Domain.Query(`UPDATE id_integration SET name = ? WHERE id = ?`)
)

// oauthClient is an integration with an OAuth registration.
type oauthClient struct {
	id, name, organisation string
	allowed                bool
	owner, ownerEmail      string
	secretSalt             string // empty: a public client
	secretEnded            model.Cause
	scope, bot             string
	grantTypes, redirects  []string
}

func readOAuthClient(tx *store.Tx, clientID string) (oauthClient, error) {
	c := oauthClient{id: clientID}
	var grantTypes, redirects string
	if err := tx.One(selectOAuthClient, []any{clientID}, &c.name, &c.organisation, &c.allowed, &c.owner, &c.ownerEmail, &c.secretSalt, &grantTypes, &c.scope, &redirects, &c.bot, &c.secretEnded); err != nil {
		return oauthClient{}, err
	}
	c.grantTypes, c.redirects = strings.Fields(grantTypes), strings.Fields(redirects)
	return c, nil
}

// deriveSecret returns the client secret, which is therefore never stored.
func (c oauthClient) deriveSecret(secrets secrets.Wrapper) string {
	if c.secretSalt == "" {
		return ""
	}
	return secrets.Digest("oauth client secret", c.id+" "+c.secretSalt)
}

// checkSecretValidity refuses a client whose secret has ended.
func (c oauthClient) checkSecretValidity(e core.Entry) error {
	if c.secretEnded != "" {
		return refuseOAuth(e, oauth.InvalidClient, "the client secret has ended: "+c.secretEnded.Error())
	}
	return nil
}

// checkGrantType refuses a denied client, an ended secret, and a grant type that it is not registered for.
func (c oauthClient) checkGrantType(grantType string, e core.Entry) error {
	switch {
	case !c.allowed:
		return refuseOAuth(e, oauth.UnauthorizedClient, "the organisation does not allow this client")
	case !slices.Contains(c.grantTypes, grantType):
		return refuseOAuth(e, oauth.UnauthorizedClient, "the client is not registered for "+grantType)
	}
	return c.checkSecretValidity(e)
}

// oauthClients manages the registrations. The routes of integrations allow and deny a client, and
// list its users.
type oauthClients struct {
	core         *core.Core
	secrets      secrets.Wrapper
	sessions     *devices.Sessions
	bots         *bots.Service
	integrations *integrations
	issuerURL    string
}

func (o *oauthClients) register(api huma.API) {
	member, withSecret := route.Needs{Level: route.SignedInOrOperator}, route.Needs{Level: route.SignedInOrOperator, Secret: true}
	huma.Register(api, route.Describe("list-oauth-clients", http.MethodGet, "/v1/oauth/clients", "List the OAuth clients of your organisation", member, 200, 404),
		func(ctx context.Context, in *route.IDPage) (*route.Body[wire.OAuthClients], error) {
			return route.Respond(o.list(ctx, core.CallerOf(ctx), in))
		})
	huma.Register(api, route.Describe("create-oauth-client", http.MethodPost, "/v1/oauth/clients", "Register an OAuth client", withSecret, 201, 400, 403, 404, 409),
		func(ctx context.Context, in *struct {
			Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For the operator socket, if there is no owner."`
			Key          string `header:"Idempotency-Key" maxLength:"64"`
			Body         wire.NewOAuthClient
		},
		) (*route.Body[wire.OAuthClient], error) {
			return route.Respond(o.create(ctx, core.CallerOf(ctx), in.Organisation, in.Body, in.Key))
		})
	huma.Register(api, route.Describe("get-oauth-client", http.MethodGet, "/v1/oauth/clients/{id}", "Get an OAuth client", member, 200, 404),
		func(ctx context.Context, in *route.IDPath) (*httpapi.Versioned[wire.OAuthClient], error) {
			return httpapi.AddVersion(core.Read(ctx, o.core, func(tx *store.Tx) (wire.OAuthClient, error) { return o.describe(tx, core.CallerOf(ctx), in.ID) }))
		})
	huma.Register(api, route.Describe("change-oauth-client", http.MethodPut, "/v1/oauth/clients/{id}", "Replace the name, scopes and redirect URIs of an OAuth client", member, 200, 400, 403, 404, 412),
		func(ctx context.Context, in *route.IDChange[wire.OAuthClientSettings]) (*route.Body[wire.OAuthClient], error) {
			return route.Respond(o.change(ctx, core.CallerOf(ctx), in.ID, in.Body, in.Precondition))
		})
	huma.Register(api, route.Describe("replace-oauth-client-secret", http.MethodPost, "/v1/oauth/clients/{id}/secret", "Replace the secret of an OAuth client", withSecret, 200, 403, 404, 409),
		func(ctx context.Context, in *route.IDPath) (*route.Body[wire.OAuthClient], error) {
			return route.Respond(o.replaceSecret(ctx, core.CallerOf(ctx), in.ID))
		})
	huma.Register(api, route.Describe("delete-oauth-client", http.MethodDelete, "/v1/oauth/clients/{id}", "Delete an OAuth client and its grants", member, 204, 403, 404),
		func(ctx context.Context, in *route.IDPath) (*route.Empty, error) {
			return nil, o.integrations.delete(ctx, core.CallerOf(ctx), in.ID)
		})
}

// describe returns a client of an organisation that the caller may see, without its secret.
func (o *oauthClients) describe(tx *store.Tx, c *core.Caller, clientID string) (wire.OAuthClient, error) {
	integration, err := findIntegration(tx, c, clientID)
	if err != nil {
		return wire.OAuthClient{}, err
	}
	client, err := readOAuthClient(tx, clientID)
	if errors.Is(err, store.ErrNone) {
		err = core.NotFound("OAuth client")
	}
	var code string
	if err == nil {
		code, err = provenance.ReadClientCode(tx, clientID)
	}
	return wire.OAuthClient{
		Integration: integration.Integration, Confidential: client.secretSalt != "", GrantTypes: client.grantTypes,
		Scopes: strings.Fields(client.scope), RedirectURIs: client.redirects, Bot: client.bot, ConfirmationCode: code,
	}, err
}

func (o *oauthClients) list(ctx context.Context, c *core.Caller, in *route.IDPage) (wire.OAuthClients, error) {
	return core.Read(ctx, o.core, func(tx *store.Tx) (out wire.OAuthClients, err error) {
		organisation, err := c.ResolveOrganisation(tx, in.Organisation)
		if err != nil {
			return out, err
		}
		ids, err := store.All(tx, listOAuthClients, []any{organisation, in.After, in.Limit}, core.ScanText)
		out = wire.OAuthClients{Clients: make([]wire.OAuthClient, len(ids)), Issuer: o.issuerURL}
		for i := 0; i < len(ids) && err == nil; i++ {
			out.Clients[i], err = o.describe(tx, c, ids[i])
		}
		return out, err
	})
}

// applySettings validates the settings against the grant types of the client, and copies them.
func (c *oauthClient) applySettings(in wire.OAuthClientSettings) (err error) {
	if c.name, err = input.ParseName(in.Name); err != nil {
		return core.BadRequest(fmt.Errorf("name: %w", err))
	}
	if c.scope, err = oauth.ResolveScope(strings.Join(in.Scopes, " "), strings.Join(token.ListScopes(), " ")); err != nil {
		return core.BadRequest(fmt.Errorf("scopes: %w", err))
	}
	if slices.Contains(c.grantTypes, wire.GrantAuthorizationCode) != (len(in.RedirectURIs) > 0) {
		return core.BadRequest(errors.New("redirectUris: required with the grant type authorization_code, and not allowed without it"))
	}
	for i, uri := range in.RedirectURIs {
		if err := oauth.ValidateRedirectURI(uri); err != nil {
			return core.BadRequest(fmt.Errorf("redirectUris[%d]: %w", i, err))
		}
	}
	c.redirects = in.RedirectURIs
	return nil
}

func (o *oauthClients) create(ctx context.Context, c *core.Caller, organisation string, in wire.NewOAuthClient, key string) (wire.OAuthClient, error) {
	client := oauthClient{id: id.New("i_"), grantTypes: slices.Compact(slices.Sorted(slices.Values(in.GrantTypes)))}
	if err := client.applySettings(in.OAuthClientSettings); err != nil {
		return wire.OAuthClient{}, err
	}
	hasBot, signs := slices.Contains(in.GrantTypes, wire.GrantClientCredentials), slices.Contains(in.GrantTypes, wire.GrantSignedSignIn)
	switch operator := c.Operator; {
	case (hasBot || signs) && !in.Confidential:
		return wire.OAuthClient{}, core.BadRequest(errors.New("confidential: required by client_credentials and signed_sign_in"))
	case !operator && in.Owner != "":
		return wire.OAuthClient{}, core.BadRequest(errors.New("owner: allowed on the operator socket only"))
	case operator && hasBot && in.Owner == "":
		return wire.OAuthClient{}, core.BadRequest(errors.New("owner: required by client_credentials, whose bot belongs to a user"))
	case in.Confidential:
		client.secretSalt = rand.Text()
	}
	out, err := core.Write(ctx, o.core, c, key, in, func(tx *store.Tx) (out wire.OAuthClient, e core.Entry, err error) {
		owner, err := o.resolveOwner(tx, c, in.Owner, organisation)
		if err != nil {
			return out, e, err
		}
		e = c.NewEntry("oauth.client.create", owner.Organisation, client.id+": "+strings.Join(client.grantTypes, " ")+"; "+client.scope)
		if signs { // it creates accounts
			err = c.RequireRight(policy.Accounts, e)
		}
		if err == nil && owner.ID != "" {
			err = switches.Require(tx, owner, featureswitch.Bots, e)
		}
		if err == nil {
			err = o.insert(tx, client, owner)
		}
		if err == nil {
			err = o.recordIssuer(tx, c, client.id, owner.ID)
		}
		if err == nil {
			out, err = o.describe(tx, c, client.id)
		}
		return out, e, err
	})
	if err != nil || !out.Confidential {
		return out, err
	}
	// The secret is added last, because the response to an Idempotency-Key is stored.
	return core.Read(ctx, o.core, func(tx *store.Tx) (wire.OAuthClient, error) {
		// A repeated request skips the checks of the transaction.
		if err := c.RequireUnrestricted(tx, c.NewEntry("oauth.client.create", c.Account.Organisation, out.ID)); err != nil {
			return wire.OAuthClient{}, err
		}
		stored, err := o.findManaged(tx, c, out.ID, &core.Entry{Event: "oauth.client.create"})
		out.Secret = stored.deriveSecret(o.secrets)
		return out, err
	})
}

// recordIssuer records the issuer of a new secret. One from the operator ends with the client's owner,
// if that account could have issued it.
func (o *oauthClients) recordIssuer(tx *store.Tx, c *core.Caller, clientID, owner string) error {
	secret, err := issuance.Find(tx, clientID)
	var a core.Account
	if err == nil {
		a, err = core.FindAccount(tx, owner)
	}
	if err != nil && !errors.Is(err, store.ErrNone) {
		return err
	}
	if a.State != core.Active || !secret.IsAllowedFor(a) {
		owner = ""
	}
	return issuance.Record(tx, model.ClientSecret, clientID, c, owner, o.core.Now())
}

// resolveOwner returns the caller or, for the operator, the named account. An operator's client may
// have no owner; the result then has only an organisation.
func (o *oauthClients) resolveOwner(tx *store.Tx, c *core.Caller, named, organisation string) (owner core.Account, err error) {
	switch {
	case !c.Operator:
		owner = c.Account
	case named != "":
		owner, err = c.FindAccount(tx, named)
	default:
		owner.Organisation, err = c.ResolveOrganisation(tx, organisation)
	}
	if core.IsBot(owner.ID) {
		err = problem.New(http.StatusForbidden, "a bot cannot own an OAuth client", "")
	}
	return owner, err
}

func (o *oauthClients) insert(tx *store.Tx, client oauthClient, owner core.Account) error {
	var owned int
	if err := tx.One(countIntegrations, []any{owner.Organisation, owner.ID}, &owned); err != nil {
		return err
	} else if owner.ID != "" && owned >= bots.MaxOwned {
		return bots.ErrTooMany("integrations")
	}
	rules, err := bots.ReadPolicy(tx, owner.Organisation)
	if err != nil {
		return err
	}
	if slices.Contains(client.grantTypes, wire.GrantClientCredentials) {
		if client.bot, err = o.bots.Insert(tx, owner, client.name, ""); err != nil { // no key can sign in as it
			return err
		}
	}
	if _, err := tx.Exec(addIntegration, client.id, owner.Organisation, client.name, owner.ID, rules.AllowNew, store.Micros(o.core.Now())); err != nil {
		return err
	}
	_, err = tx.Exec(insertOAuthClient, client.id, client.secretSalt, strings.Join(client.grantTypes, " "), client.scope, strings.Join(client.redirects, " "), client.bot)
	if err != nil {
		return err
	}
	return provenance.RecordFirstOwner(tx, client.id, owner.ID)
}

// findManaged returns a client that the caller may change, and completes the audit entry. An
// administrator may not change another user's client with a bot, and so gain the spaces of that bot.
func (o *oauthClients) findManaged(tx *store.Tx, c *core.Caller, clientID string, e *core.Entry) (oauthClient, error) {
	if _, err := o.describe(tx, c, clientID); err != nil {
		return oauthClient{}, err
	}
	client, err := readOAuthClient(tx, clientID)
	*e = c.NewEntry(e.Event, client.organisation, clientID)
	switch {
	case err != nil || c.Operator:
	case client.owner != c.Account.ID && client.bot != "":
		err = core.Refuse(*e, core.CauseRight+" change the client of a bot", core.Forbidden())
	case client.owner != c.Account.ID || slices.Contains(client.grantTypes, wire.GrantSignedSignIn):
		err = c.RequireRight(policy.Accounts, *e)
	}
	if err != nil {
		return oauthClient{}, err
	}
	return client, nil
}

func (o *oauthClients) change(ctx context.Context, c *core.Caller, clientID string, in wire.OAuthClientSettings, condition httpapi.Precondition) (wire.OAuthClient, error) {
	return core.Write(ctx, o.core, c, "", nil, func(tx *store.Tx) (out wire.OAuthClient, e core.Entry, err error) {
		e.Event = "oauth.client.change"
		client, err := o.findManaged(tx, c, clientID, &e)
		if err != nil {
			return out, e, err
		}
		if err := httpapi.CheckRead(condition, func() (wire.OAuthClient, error) { return o.describe(tx, c, clientID) }); err != nil {
			return out, e, err
		}
		before := client.scope
		if err := client.applySettings(in); err != nil {
			return out, e, err
		}
		e.Object += ": " + client.scope
		if _, err = tx.Exec(renameIntegration, client.name, clientID); err == nil {
			_, err = tx.Exec(updateOAuthClient, client.scope, strings.Join(client.redirects, " "), clientID)
		}
		if _, narrowed := oauth.ResolveScope(before, client.scope); err == nil && narrowed != nil {
			err = o.integrations.closeDevices(tx, clientID)
		}
		if err == nil {
			out, err = o.describe(tx, c, clientID)
		}
		return out, e, err
	})
}

func (o *oauthClients) replaceSecret(ctx context.Context, c *core.Caller, clientID string) (wire.OAuthClient, error) {
	return core.Write(ctx, o.core, c, "", nil, func(tx *store.Tx) (out wire.OAuthClient, e core.Entry, err error) {
		e.Event = "oauth.client.secret"
		client, err := o.findManaged(tx, c, clientID, &e)
		if err != nil {
			return out, e, err
		}
		if client.secretSalt == "" {
			return out, e, problem.New(http.StatusConflict, "a public client has no secret", "register a confidential client")
		}
		client.secretSalt = rand.Text()
		if err := o.recordIssuer(tx, c, clientID, client.owner); err != nil {
			return out, e, err
		}
		if _, err := tx.Exec(updateOAuthSecret, client.secretSalt, clientID); err != nil {
			return out, e, err
		}
		if err := provenance.RecordClientSecret(tx, c, clientID, o.core.Now()); err != nil {
			return out, e, err
		}
		devices, err := issuance.ListSessions(tx, model.ClientSecret, clientID)
		for i := 0; i < len(devices) && err == nil; i++ {
			err = o.sessions.SignOut(tx, devices[i])
		}
		if err == nil {
			out, err = o.describe(tx, c, clientID)
			out.Secret = client.deriveSecret(o.secrets)
		}
		return out, e, err
	})
}
