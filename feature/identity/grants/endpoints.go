package grants

import (
	"context"
	"crypto/hmac"
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/feature/identity/tokens"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// addEndpoints returns next with the OAuth endpoints, or next itself if there is no issuer.
func (o *oauthEndpoints) addEndpoints(next http.Handler) http.Handler {
	if o.issuerURL == "" {
		return next
	}
	mux := http.NewServeMux()
	limiter := newDeviceCodeLimiter()
	mux.Handle("/", next)
	mux.HandleFunc("GET "+oauth.AuthorizePath, o.redirectToConsent)
	mux.Handle(oauth.MetadataPath, allowAnyOrigin(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		writeOAuthJSON(w, http.StatusOK, oauth.NewMetadata(o.issuerURL))
	})))
	mux.Handle(oauth.TokenPath, o.serveForm("oauth.token", o.issueTokens))
	mux.Handle(oauth.DevicePath, o.serveForm("oauth.device", func(r *http.Request, request *tokenRequest) (any, error) {
		if !limiter.allowRequest(request.client.id, o.core.Now()) {
			return nil, refuseOAuth(request.entry, oauth.SlowDown, "too many device authorizations; try again in a few seconds")
		}
		return o.authorizeDevice(r, request)
	}))
	mux.Handle(oauth.RevocationPath, o.serveForm("oauth.revoke", o.revokeToken))
	for _, path := range []string{"/v1/me", "/v1/directory", "/v1/directory/lookup"} {
		mux.Handle(path, allowAnyOrigin(next))
	}
	return mux
}

// allowAnyOrigin lets applications in browsers call a handler. No request is authorized by a cookie.
func allowAnyOrigin(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := w.Header()
		header.Set("Access-Control-Allow-Origin", "*")
		header.Set("Access-Control-Expose-Headers", dpop.NonceHeader+", WWW-Authenticate")
		if r.Method != http.MethodOptions {
			next.ServeHTTP(w, r)
			return
		}
		header.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, "+dpop.Header)
		header.Set("Access-Control-Max-Age", "7200")
		w.WriteHeader(http.StatusNoContent)
	})
}

func writeOAuthJSON(w http.ResponseWriter, status int, response any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	route.WriteJSON(w, response)
}

// tokenRequest is a request of a client to the token, device authorization or revocation endpoint.
type tokenRequest struct {
	form       url.Values
	client     oauthClient    // authenticated
	key        token.ProofKey // of the DPoP proof
	thumbprint string         // of key
	entry      core.Entry

	scope    string // of the tokens, set by openGrant
	deferred error  // the response of a request that fails although its transaction commits
}

// oauthEndpoints is the HTTP side of the authorization server.
type oauthEndpoints struct {
	core            *core.Core
	secrets         secrets.Wrapper
	keys            *tokens.Keys
	sessions        *devices.Sessions
	issuer          *grantIssuer
	consent         *oauthConsent
	deviceCodes     *oauthDevices
	signedSignIns   *signedSignIns
	proofs          *dpop.Verifier
	anonymousProofs *dpop.Verifier
	issuerURL       string
	applianceURL    string
}

// redirectToConsent sends the browser to the appliance, whose origin has the user's session. The
// request travels in the fragment, and from there through the secure channel, which validates it.
func (o *oauthEndpoints) redirectToConsent(w http.ResponseWriter, r *http.Request) {
	form, err := oauth.ParseForm(r.URL.RawQuery)
	if err != nil {
		http.Error(w, "invalid authorization request: "+err.Error(), http.StatusBadRequest)
		return
	}
	w.Header().Set("Location", o.applianceURL+oauth.ConsentPage+"#"+form.Encode())
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Referrer-Policy", "no-referrer")
	w.WriteHeader(http.StatusSeeOther)
}

// serveForm returns the handler of an endpoint that takes a form from an authenticated client.
func (o *oauthEndpoints) serveForm(event string, serve func(*http.Request, *tokenRequest) (any, error)) http.Handler {
	return allowAnyOrigin(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request := &tokenRequest{entry: core.Entry{Event: event}}
		var response any
		err := o.readForm(w, r, request)
		if err == nil {
			err = o.authenticateClient(r, request)
		}
		if err == nil {
			response, err = serve(r, request)
		}
		if failure, failed := errors.AsType[*problem.Problem](o.core.ReportError(r.Context(), err)); failed {
			o.writeError(w, r, failure)
			return
		}
		writeOAuthJSON(w, http.StatusOK, response)
	}))
}

func (o *oauthEndpoints) writeError(w http.ResponseWriter, r *http.Request, failure *problem.Problem) {
	status, response := http.StatusBadRequest, oauth.ErrorResponse{Error: failure.Code, Description: failure.Detail}
	switch {
	case failure.Status >= http.StatusInternalServerError:
		status, response.Error = http.StatusServiceUnavailable, "temporarily_unavailable"
	case failure.Code == wire.CodeNonce:
		w.Header().Set(dpop.NonceHeader, o.proofs.Nonce())
	case failure.Code == oauth.InvalidClient && r.Header.Get("Authorization") != "":
		status = http.StatusUnauthorized
		w.Header().Set("WWW-Authenticate", `Basic realm="sotto"`)
	case failure.Code == wire.CodeFeatureDisabled:
		response.Error = oauth.InvalidGrant
	case failure.Status != http.StatusBadRequest: // a refusal of the session code
		response = oauth.ErrorResponse{Error: oauth.InvalidGrant, Description: "the grant is invalid, expired or revoked"}
	}
	writeOAuthJSON(w, status, response)
}

func (o *oauthEndpoints) readForm(w http.ResponseWriter, r *http.Request, request *tokenRequest) error {
	if mediaType, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); r.Method != http.MethodPost || mediaType != "application/x-www-form-urlencoded" {
		return problem.Coded(http.StatusBadRequest, oauth.InvalidRequest, "send a POST request with the type application/x-www-form-urlencoded", "")
	}
	text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, oauth.MaxFormBytes))
	if err != nil {
		return problem.Coded(http.StatusBadRequest, oauth.InvalidRequest, "the body is incomplete or exceeds 8 KiB", "")
	}
	if request.form, err = oauth.ParseForm(string(text)); err != nil {
		return problem.Coded(http.StatusBadRequest, oauth.InvalidRequest, err.Error(), "")
	}
	return nil
}

// authenticateClient implements RFC 6749 §2.3.1. The secret of a public client is empty.
func (o *oauthEndpoints) authenticateClient(r *http.Request, request *tokenRequest) error {
	clientID, secret := request.form.Get("client_id"), request.form.Get("client_secret")
	if user, password, ok := r.BasicAuth(); ok {
		user, _ = url.QueryUnescape(user) // empty if malformed, which matches no client
		if secret != "" || clientID != "" && clientID != user || !input.IsStorable(user) {
			return refuseOAuth(request.entry, oauth.InvalidRequest, "the Authorization header conflicts with client_id or client_secret")
		}
		clientID = user
		secret, _ = url.QueryUnescape(password)
	}
	return o.core.View(r.Context(), func(tx *store.Tx) error {
		client, err := readOAuthClient(tx, clientID)
		request.client, request.entry.Organisation, request.entry.Object = client, client.organisation, client.id
		if errors.Is(err, store.ErrNone) || err == nil && !hmac.Equal([]byte(secret), []byte(client.deriveSecret(o.secrets))) {
			return refuseOAuth(request.entry, oauth.InvalidClient, "the client is unknown, or its secret is wrong")
		} else if err != nil {
			return err
		}
		return client.checkSecretValidity(request.entry)
	})
}

// verifyProof records the key that the tokens are bound to (RFC 9449 §5).
func (o *oauthEndpoints) verifyProof(r *http.Request, request *tokenRequest) error {
	if len(r.Header.Values(dpop.Header)) != 1 {
		return refuseOAuth(request.entry, oauth.InvalidProof, "one DPoP header is required; bearer tokens are not issued")
	}
	key, err := o.anonymousProofs.Verify(r.Header.Get(dpop.Header), dpop.Request{Method: r.Method, URL: o.issuerURL + oauth.TokenPath})
	switch {
	case errors.Is(err, dpop.ErrNonce):
		return problem.Coded(http.StatusBadRequest, wire.CodeNonce, "repeat the request with the nonce from the header "+dpop.NonceHeader, "")
	case errors.Is(err, dpop.ErrUnavailable):
		return core.Unavailable()
	case err != nil:
		return refuseOAuth(request.entry, oauth.InvalidProof, err.Error())
	}
	request.key, request.thumbprint = key, key.Thumbprint()
	return nil
}

func (o *oauthEndpoints) issueTokens(r *http.Request, request *tokenRequest) (any, error) {
	if err := o.verifyProof(r, request); err != nil {
		return nil, err
	}
	session, err := o.redeemGrant(r.Context(), request)
	if err != nil {
		return nil, err
	}
	response := oauth.TokenResponse{
		AccessToken: session.CloudToken, TokenType: dpop.Scheme, ExpiresIn: session.ExpiresIn, RefreshToken: session.RefreshToken,
		Scope: request.scope, Account: session.User.ID + "@" + session.Domain, KMSToken: session.KMSToken,
	}
	if request.form.Get("grant_type") == oauth.GrantClientCredentials { // RFC 6749 §4.4.3
		response.RefreshToken = ""
	}
	return response, nil
}

func (o *oauthEndpoints) redeemGrant(ctx context.Context, r *tokenRequest) (session *wire.Session, err error) {
	var grantType string
	var redeem func(*store.Tx, *tokenRequest) (*wire.Session, error)
	switch r.form.Get("grant_type") {
	case oauth.GrantRefresh:
		refresh := &refreshRequest{client: r.client.id, scope: r.form.Get("scope")}
		session, err = o.sessions.Refresh(ctx, r.key, r.form.Get("refresh_token"), 0, refresh.authorize)
		r.scope = refresh.granted
		return session, err
	case oauth.GrantCode:
		grantType, redeem = wire.GrantAuthorizationCode, o.consent.redeemCode
	case oauth.GrantDevice:
		grantType, redeem = wire.GrantDeviceCode, o.deviceCodes.redeem
	case oauth.GrantClientCredentials:
		grantType, redeem = wire.GrantClientCredentials, o.redeemClientCredentials
	case oauth.GrantAssertion:
		grantType, redeem = wire.GrantSignedSignIn, func(tx *store.Tx, r *tokenRequest) (*wire.Session, error) {
			return o.signedSignIns.redeem(tx, r, r.form.Get("assertion"))
		}
	default:
		return nil, refuseOAuth(r.entry, oauth.UnsupportedGrantType, "see grant_types_supported in the metadata")
	}
	err = o.core.Update(ctx, func(tx *store.Tx) error {
		r.deferred = nil
		// The client may have been denied, changed or given a new secret since it authenticated.
		current, err := readOAuthClient(tx, r.client.id)
		if errors.Is(err, store.ErrNone) || err == nil && current.secretSalt != r.client.secretSalt {
			return refuseOAuth(r.entry, oauth.InvalidClient, "the client is unknown, or its secret is wrong")
		} else if err != nil {
			return err
		}
		r.client = current
		if err := current.checkGrantType(grantType, r.entry); err != nil {
			return err
		}
		session, err = redeem(tx, r)
		return err
	})
	if err == nil {
		err = r.deferred
	}
	return session, err
}

func (o *oauthEndpoints) redeemClientCredentials(tx *store.Tx, r *tokenRequest) (*wire.Session, error) {
	scope, err := oauth.ResolveScope(r.form.Get("scope"), r.client.scope)
	if err != nil {
		return nil, refuseOAuth(r.entry, oauth.InvalidScope, err.Error())
	}
	return o.issuer.openSecretGrant(tx, r, wire.GrantClientCredentials, r.client.bot, scope)
}

func (o *oauthEndpoints) authorizeDevice(r *http.Request, request *tokenRequest) (any, error) {
	var response oauth.DeviceResponse
	err := o.core.Update(r.Context(), func(tx *store.Tx) (err error) {
		response, err = o.deviceCodes.begin(tx, request)
		return err
	})
	return response, err
}

// revokeToken ends the grant of a refresh, access or KMS token. An invalid token is no error (RFC 7009 §2.2).
func (o *oauthEndpoints) revokeToken(r *http.Request, request *tokenRequest) (any, error) {
	text, e := request.form.Get("token"), request.entry
	if text == "" {
		return nil, refuseOAuth(e, oauth.InvalidRequest, "token is required")
	}
	return route.Empty{}, o.core.Update(r.Context(), func(tx *store.Tx) error {
		device, err := o.findTokenDevice(tx, text)
		if err != nil {
			return err
		}
		d, err := core.FindDevice(tx, device)
		if errors.Is(err, store.ErrNone) || err == nil && d.Closed != 0 {
			return nil
		} else if err != nil {
			return err
		}
		e.Actor, e.Device = d.Account, d.ID
		approval, err := core.QueryOne(tx, findApproval, scanApproval, d.Account, d.Thumbprint)
		switch {
		case errors.Is(err, store.ErrNone) && d.IsApplication(): // expired
			return nil
		case err != nil && !errors.Is(err, store.ErrNone):
			return err
		case approval.Integration != request.client.id:
			return refuseOAuth(e, oauth.InvalidGrant, "the token belongs to another client")
		}
		if err := o.sessions.SignOut(tx, d); err != nil {
			return err
		}
		return o.core.Record(tx, e)
	})
}

// findTokenDevice returns the device of an authentic token, even an expired one, or else the empty string.
func (o *oauthEndpoints) findTokenDevice(tx *store.Tx, text string) (string, error) {
	if device, _, ok := o.sessions.ParseRefreshToken(text); ok {
		return device, nil
	}
	keys, err := o.keys.Load(tx)
	if err != nil {
		return "", err
	}
	for _, audience := range []token.Audience{token.Application, token.ApplicationKMS} {
		if claims, _ := token.NewVerifier(keys.Valid...).Verify(text, audience, o.core.Now()); claims.Device != "" {
			return claims.Device, nil
		}
	}
	return "", nil
}
