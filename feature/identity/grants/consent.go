package grants

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	authorizationCodeFlow = "oauth code"
	// authorizationCodeLifetime is shorter than that of the flow, which detects a replay.
	authorizationCodeLifetime = time.Minute
)

// authorizationCode is the state of a flow from the user's approval until after its redemption.
type authorizationCode struct {
	Client      string    `json:"client"`
	Scope       string    `json:"scope"`
	RedirectURI string    `json:"redirectUri"`
	Challenge   string    `json:"challenge"`
	Thumbprint  string    `json:"thumbprint,omitempty"` // dpop_jkt
	Expires     time.Time `json:"expires"`
	Device      string    `json:"device,omitempty"` // that it was redeemed for

	Basis confirmation.Basis `json:"basis,omitzero"` // of the sign-in that has approved it
}

// authorizationRequest has a valid client and redirect URI, so a response can be sent to it.
type authorizationRequest struct {
	client oauthClient
	code   authorizationCode
	state  string
	// errorCode and errorDescription are set if the request is otherwise invalid.
	errorCode, errorDescription string
}

// oauthConsent serves the consent page and the device page. An authorization request is stored only
// once a user approves it, and no browser is redirected to a client before its user has signed in
// and decided (RFC 9700 §4.11.2).
type oauthConsent struct {
	core        *core.Core
	flows       *flow.Store
	sessions    *devices.Sessions
	issuer      *grantIssuer
	deviceCodes *oauthDevices
	issuerURL   string
}

func (o *oauthConsent) register(api huma.API) {
	user := route.Needs{Level: route.SignedIn, Secret: true}
	huma.Register(api, route.Describe("describe-oauth-request", http.MethodPost, "/v1/oauth/consent/prompt", "Describe an authorization request to its user", user, 200, 400, 404, 429),
		func(ctx context.Context, in *route.Body[wire.ConsentRequest]) (*route.Body[wire.ConsentPrompt], error) {
			c := core.CallerOf(ctx)
			if in.Body.Query == "" {
				return route.Respond(o.deviceCodes.describe(ctx, c, in.Body.UserCode))
			}
			return route.Respond(o.describe(ctx, c, in.Body.Query))
		})
	huma.Register(api, route.Describe("decide-oauth-request", http.MethodPost, "/v1/oauth/consent", "Approve or deny an authorization request", user, 200, 400, 404, 429),
		func(ctx context.Context, in *route.Body[wire.ConsentDecision]) (*route.Body[wire.ConsentResult], error) {
			c := core.CallerOf(ctx)
			if in.Body.Query == "" {
				return route.Respond(wire.ConsentResult{}, o.deviceCodes.decide(ctx, c, in.Body.UserCode, in.Body.Approve))
			}
			return route.Respond(o.decide(ctx, c, in.Body.Query, in.Body.Approve))
		})
}

// findConsentClient returns a client that the caller's organisation allows.
func findConsentClient(tx *store.Tx, c *core.Caller, clientID string) (oauthClient, error) {
	client, err := readOAuthClient(tx, clientID)
	if errors.Is(err, store.ErrNone) || err == nil && (!client.allowed || client.organisation != c.Account.Organisation) {
		err = core.Refuse(c.NewEntry("oauth.consent", c.Account.Organisation, client.id), "client is unknown, denied, or of another organisation",
			problem.Coded(http.StatusNotFound, wire.CodeUnknownClient, "the application is not registered or not allowed in your organisation", "ask an administrator"))
	}
	if err == nil {
		err = switches.Require(tx, c.Account, featureswitch.Bots, c.NewEntry("oauth.consent", client.organisation, client.id))
	}
	return client, err
}

// newConsentEntry returns the audit entry of a decision.
func newConsentEntry(c *core.Caller, client oauthClient, scope string, approve bool) core.Entry {
	if approve {
		return c.NewEntry("oauth.consent", client.organisation, client.id+": "+scope)
	}
	return c.NewEntry("oauth.consent.deny", client.organisation, client.id+": "+scope)
}

func (o *oauthConsent) parseRequest(tx *store.Tx, c *core.Caller, query string) (r authorizationRequest, err error) {
	form, err := oauth.ParseForm(query)
	if err != nil {
		return r, core.BadRequest(err)
	}
	if o.issuerURL == "" {
		return r, problem.Coded(http.StatusNotFound, wire.CodeUnknownClient, "the OAuth endpoints are not enabled", "set identity.url")
	}
	if r.client, err = findConsentClient(tx, c, form.Get("client_id")); err != nil {
		return r, err
	}
	r.state = form.Get("state")
	r.code = authorizationCode{Client: r.client.id, RedirectURI: form.Get("redirect_uri"), Challenge: form.Get("code_challenge"), Thumbprint: form.Get("dpop_jkt")}
	if !slices.Contains(r.client.grantTypes, wire.GrantAuthorizationCode) || !oauth.MatchRedirectURI(r.client.redirects, r.code.RedirectURI) {
		return r, core.Refuse(c.NewEntry("oauth.consent", r.client.organisation, r.client.id), "redirect URI is not registered",
			problem.Coded(http.StatusBadRequest, wire.CodeRedirectURI, "redirect_uri is missing or not registered for the application", ""))
	}
	r.code.Scope, err = oauth.ResolveScope(form.Get("scope"), r.client.scope)
	switch mode := form.Get("response_mode"); {
	case form.Get("response_type") != "code":
		r.errorCode, r.errorDescription = oauth.UnsupportedResponseType, "response_type must be code"
	case mode != "" && mode != "query":
		r.errorCode, r.errorDescription = oauth.InvalidRequest, "response_mode must be query"
	case form.Get("code_challenge_method") != "S256" || !oauth.IsDigest(r.code.Challenge):
		r.errorCode, r.errorDescription = oauth.InvalidRequest, "code_challenge with code_challenge_method S256 is required"
	case r.code.Thumbprint != "" && !oauth.IsDigest(r.code.Thumbprint):
		r.errorCode, r.errorDescription = oauth.InvalidRequest, "dpop_jkt is not a SHA-256 thumbprint"
	case err != nil:
		r.errorCode, r.errorDescription = oauth.InvalidScope, err.Error()
	}
	return r, nil
}

func (o *oauthConsent) describe(ctx context.Context, c *core.Caller, query string) (wire.ConsentPrompt, error) {
	return core.Read(ctx, o.core, func(tx *store.Tx) (wire.ConsentPrompt, error) {
		r, err := o.parseRequest(tx, c, query)
		return wire.ConsentPrompt{
			Name: r.client.name, OwnerEmail: r.client.ownerEmail, Scopes: strings.Fields(r.code.Scope),
			RedirectHost: oauth.DescribeRedirectURI(r.code.RedirectURI), Error: r.errorDescription,
		}, err
	})
}

func (o *oauthConsent) decide(ctx context.Context, c *core.Caller, query string, approve bool) (wire.ConsentResult, error) {
	return core.Write(ctx, o.core, c, "", nil, func(tx *store.Tx) (out wire.ConsentResult, e core.Entry, err error) {
		r, err := o.parseRequest(tx, c, query)
		if err != nil {
			return out, e, err
		}
		e = newConsentEntry(c, r.client, r.code.Scope, approve)
		response := url.Values{"iss": {o.issuerURL}} // RFC 9207 §2
		if r.state != "" {
			response.Set("state", r.state)
		}
		switch {
		case r.errorCode != "":
			e.Event, e.Reason = "oauth.consent", core.Cause(r.errorDescription)
			response.Set("error", r.errorCode)
			response.Set("error_description", r.errorDescription)
		case !approve:
			response.Set("error", oauth.AccessDenied)
		default:
			if err := c.RequireUnrestricted(tx, e); err != nil {
				return out, e, err
			}
			if r.code.Basis, err = provenance.ReadDevice(tx, c.Device); err != nil {
				return out, e, err
			}
			code := rand.Text()
			response.Set("code", code)
			r.code.Expires = o.core.Now().Add(authorizationCodeLifetime)
			_, err = o.flows.Begin(tx, flow.Flow{ID: code, Kind: authorizationCodeFlow, Organisation: r.client.organisation, Account: c.Account.ID}, r.code)
		}
		return wire.ConsentResult{Redirect: oauth.AppendQuery(r.code.RedirectURI, response)}, e, err
	})
}

// redeemCode implements the authorization code grant (RFC 6749 §4.1.3).
func (o *oauthConsent) redeemCode(tx *store.Tx, r *tokenRequest) (*wire.Session, error) {
	var code authorizationCode
	f, err := o.flows.Load(tx, authorizationCodeFlow, r.form.Get("code"), "", &code, &r.entry)
	switch {
	case errors.As(err, new(*core.Refusal)):
		return nil, refuseOAuth(r.entry, oauth.InvalidGrant, "the authorization code is unknown or has expired")
	case err != nil:
		return nil, err
	case code.Client != r.client.id:
		return nil, refuseOAuth(r.entry, oauth.InvalidGrant, "the authorization code belongs to another client")
	case !oauth.VerifyChallenge(code.Challenge, r.form.Get("code_verifier")):
		return nil, refuseOAuth(r.entry, oauth.InvalidGrant, "code_verifier does not match code_challenge")
	case code.Device != "": // after the verifier, so that a leaked code alone cannot revoke the grant
		r.entry.Device = code.Device
		replay := refuseOAuth(r.entry, oauth.InvalidGrant, "the authorization code was already used; its grant is revoked")
		d, err := core.FindDevice(tx, code.Device)
		if errors.Is(err, store.ErrNone) || err == nil && d.Closed != 0 {
			return nil, replay
		}
		if r.deferred = replay.Problem; err == nil {
			err = o.sessions.SignOut(tx, d)
		}
		if err == nil {
			err = o.core.Record(tx, replay.Entry)
		}
		return nil, err
	case !o.core.Now().Before(code.Expires):
		return nil, refuseOAuth(r.entry, oauth.InvalidGrant, "the authorization code has expired")
	case code.RedirectURI != r.form.Get("redirect_uri"):
		return nil, refuseOAuth(r.entry, oauth.InvalidGrant, "redirect_uri differs from that of the authorization request")
	case code.Thumbprint != "" && code.Thumbprint != r.thumbprint:
		return nil, refuseOAuth(r.entry, oauth.InvalidGrant, "the DPoP key differs from dpop_jkt")
	}
	session, err := o.issuer.openGrant(tx, r, wire.GrantAuthorizationCode, f.Account, code.Scope, code.Basis)
	if err != nil {
		return nil, err
	}
	code.Device = session.Device.ID
	return session, o.flows.Save(tx, f, code)
}
