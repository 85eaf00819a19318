package grants

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const usedAssertionFlow = "oauth assertion"

var (
	selectSubject = core.Domain.Query(`SELECT account FROM id_oauth_subject WHERE client = ? AND subject = ?`)
	insertSubject = core.Domain.Query(`INSERT INTO id_oauth_subject (client, subject, account) VALUES (?, ?, ?)`)
)

// signedSignIns signs in the users of embedding applications. An account is found only by the
// client and its own user ID, so a client reaches no account that it has not created.
type signedSignIns struct {
	core      *core.Core
	secrets   secrets.Wrapper
	flows     *flow.Store
	issuer    *grantIssuer
	issuerURL string
}

func (o *signedSignIns) register(api huma.API) {
	huma.Register(api, route.Describe("sign-in-with-assertion", http.MethodPost, "/v1/session/signed", "Sign in a user of an embedding application", route.Needs{Level: route.DeviceKey, Secret: true}, 200, 400, 401),
		func(ctx context.Context, in *route.Body[wire.SignedSignIn]) (*route.Body[wire.SignInStep], error) {
			var session *wire.Session
			err := o.core.Update(ctx, func(tx *store.Tx) (err error) {
				session, err = o.redeem(tx, &tokenRequest{thumbprint: core.CallerOf(ctx).Key.Thumbprint(), entry: core.Entry{Event: "oauth.token"}}, in.Body.Assertion)
				return err
			})
			return route.Respond(wire.SignInStep{Session: session}, o.core.ReportError(ctx, err))
		})
}

// redeem verifies an assertion and opens its grant. If r has no client yet, the signature authenticates it.
func (o *signedSignIns) redeem(tx *store.Tx, r *tokenRequest, text string) (*wire.Session, error) {
	assertion, err := oauth.ParseAssertion(text)
	if err != nil {
		return nil, refuseOAuth(r.entry, oauth.InvalidGrant, err.Error())
	}
	if r.client.id == "" {
		if r.client, err = readOAuthClient(tx, assertion.Client); err != nil && !errors.Is(err, store.ErrNone) {
			return nil, err
		}
		r.entry.Organisation, r.entry.Object = r.client.organisation, r.client.id
	}
	if r.client.id != assertion.Client || r.client.secretSalt == "" {
		return nil, refuseOAuth(r.entry, oauth.InvalidGrant, "iss of the assertion is not the ID of this confidential client")
	}
	audiences := []string{o.core.FormatURL("")}
	if o.issuerURL != "" {
		audiences = append(audiences, o.issuerURL, o.issuerURL+oauth.TokenPath)
	}
	subject, err := assertion.Verify(r.client.deriveSecret(o.secrets), audiences, o.core.Now())
	if err != nil {
		return nil, refuseOAuth(r.entry, oauth.InvalidGrant, err.Error())
	}
	if err := r.client.checkGrantType(wire.GrantSignedSignIn, r.entry); err != nil {
		return nil, err
	}
	scope, err := oauth.ResolveScope(subject.Scope, r.client.scope)
	if err == nil {
		scope, err = oauth.ResolveScope(r.form.Get("scope"), scope)
	}
	if err != nil {
		return nil, refuseOAuth(r.entry, oauth.InvalidScope, err.Error())
	}
	if err := o.recordUse(tx, r, subject); err != nil {
		return nil, err
	}
	account, err := o.ensureAccount(tx, r, subject)
	if err != nil {
		return nil, err
	}
	return o.issuer.openSecretGrant(tx, r, wire.GrantSignedSignIn, account, scope)
}

// recordUse refuses an assertion whose ID was seen before. The flow names the client as its account,
// so that it is neither evicted nor deleted when the user signs out.
func (o *signedSignIns) recordUse(tx *store.Tx, r *tokenRequest, subject oauth.Subject) error {
	used := flow.Flow{
		ID: usedAssertionFlow + " " + r.client.id + " " + subject.AssertionID, Kind: usedAssertionFlow,
		Organisation: r.client.organisation, Account: r.client.id, Expires: subject.ReplayUntil,
	}
	if _, err := o.flows.Load(tx, used.Kind, used.ID, "", &route.Empty{}, new(core.Entry)); err == nil {
		return refuseOAuth(r.entry, oauth.InvalidGrant, "the assertion was already used")
	} else if !errors.As(err, new(*core.Refusal)) {
		return err
	}
	if err := o.flows.Delete(tx, used.ID); err != nil { // an expired one
		return err
	}
	_, err := o.flows.Begin(tx, used, route.Empty{})
	return err
}

// ensureAccount returns the account of a subject. It creates the account, or updates its name.
func (o *signedSignIns) ensureAccount(tx *store.Tx, r *tokenRequest, subject oauth.Subject) (string, error) {
	name, err := input.ParseName(subject.Name)
	if err != nil {
		return "", refuseOAuth(r.entry, oauth.InvalidGrant, "name of the assertion: "+err.Error())
	}
	account, err := core.QueryOne(tx, selectSubject, core.ScanText, r.client.id, subject.ID)
	if errors.Is(err, store.ErrNone) {
		return o.createAccount(tx, r.client, subject.ID, name)
	} else if err != nil {
		return "", err
	}
	a, err := core.FindAccount(tx, account)
	if err != nil {
		return "", err
	}
	r.entry.Actor = account
	if slices.ContainsFunc(a.Roles, func(role policy.Role) bool { return role != policy.Member && role != policy.Moderator }) {
		return "", refuseOAuth(r.entry, oauth.InvalidGrant, "the account has been given an administrative role")
	}
	if a.Name != name {
		a.Name = name
		if err = o.core.PublishRename(tx, a); err == nil {
			err = accounts.Update(tx, a)
		}
	}
	return account, err
}

func (o *signedSignIns) createAccount(tx *store.Tx, client oauthClient, subject, name string) (string, error) {
	account, now := id.New("u_"), store.Micros(o.core.Now())
	email := account + "@" + client.organisation + core.ApplicationMailSuffix
	if err := accounts.Insert(tx, core.Account{
		ID: account, Organisation: client.organisation, Email: email, Name: name, Roles: policy.Roles{policy.Member}, State: core.Active, Created: now,
	}); err != nil {
		return "", err
	}
	if _, err := tx.Exec(insertSubject, client.id, subject, account); err != nil {
		return "", err
	}
	return account, o.core.Record(tx, core.Entry{Organisation: client.organisation, Event: "account.create", Actor: client.id, Object: account})
}
