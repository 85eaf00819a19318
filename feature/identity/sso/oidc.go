package sso

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/presets"
)

const (
	discoveryPath = "/.well-known/openid-configuration"
	secretBasic   = "client_secret_basic"
	secretPost    = "client_secret_post"
	// userInfoTimeout leaves a client time to receive its session when the endpoint hangs.
	userInfoTimeout = 4 * time.Second
)

// OIDCConfig configures a relying party.
type OIDCConfig struct {
	wire.OIDCSettings
	Rules
	Preset     string
	NeedGroups bool // ask the UserInfo endpoint if the ID token has none
	HTTP       *http.Client
	Now        func() time.Time
}

// NewOIDC returns a connector for the authorization code flow with PKCE. It sends no request.
func NewOIDC(cfg OIDCConfig) Connector { return &relyingParty{cfg: cfg} }

type relyingParty struct {
	cfg         OIDCConfig
	discovery   cached[discovery]
	otherMethod atomic.Bool // the provider accepts the secret only by the method that is not preferred
}

// discovery is the provider metadata (OpenID Connect Discovery §3).
type discovery struct {
	Issuer        string   `json:"issuer"`
	Authorization string   `json:"authorization_endpoint"`
	Token         string   `json:"token_endpoint"`
	UserInfo      string   `json:"userinfo_endpoint"`
	JWKS          string   `json:"jwks_uri"`
	ResponseModes []string `json:"response_modes_supported"`
	AuthMethods   []string `json:"token_endpoint_auth_methods_supported"`
	SendsIssuer   bool     `json:"authorization_response_iss_parameter_supported"`

	keys *oidc.RemoteKeySet
}

// decodeLeniently leaves out the members of a JSON object that have an unexpected type.
func decodeLeniently(document []byte, into any) error {
	if err := json.Unmarshal(document, into); !errors.As(err, new(*json.UnmarshalTypeError)) {
		return err
	}
	return nil
}

func (p *relyingParty) fetchDiscovery(ctx context.Context) (*discovery, error) {
	got, err := getDocument(ctx, p.cfg.HTTP, strings.TrimSuffix(p.cfg.Issuer, "/")+discoveryPath, "")
	if err != nil {
		return nil, err
	}
	d := new(discovery)
	switch err := decodeLeniently(got.body, d); {
	case err != nil, d.Token == "", d.JWKS == "", CheckBrowserURL(d.Authorization) != nil:
		return nil, newError(Malformed, "check the issuer URL", "the discovery document is not JSON with HTTPS endpoints for authorization, tokens and keys")
	case d.Issuer != p.cfg.Issuer:
		return nil, newError(Issuer, "enter the issuer exactly as the provider names it; for Entra ID, use the URL with the tenant ID",
			"the provider calls itself %q, not %q", d.Issuer, p.cfg.Issuer)
	}
	d.keys = oidc.NewRemoteKeySet(oidc.ClientContext(context.Background(), p.cfg.HTTP), d.JWKS)
	return d, nil
}

// AuthorizationURL implements Connector.
func (p *relyingParty) AuthorizationURL(ctx context.Context, r Request) (string, error) {
	d, err := p.discovery.get(ctx, p.cfg.Now, refreshInterval, p.fetchDiscovery)
	if err != nil {
		return "", err
	}
	challenge := sha256.Sum256([]byte(r.Verifier))
	query := url.Values{
		"response_type": {"code"}, "client_id": {p.cfg.ClientID}, "redirect_uri": {r.ReturnURL}, "state": {r.State}, "nonce": {r.Nonce},
		"scope":          {strings.Join(append([]string{"openid", "email", "profile"}, p.cfg.Scopes...), " ")},
		"code_challenge": {base64.RawURLEncoding.EncodeToString(challenge[:])}, "code_challenge_method": {"S256"},
	}
	if slices.Contains(d.ResponseModes, "fragment") { // keeps the code from the appliance
		query.Set("response_mode", "fragment")
	}
	if r.LoginHint != "" {
		query.Set("login_hint", r.LoginHint)
	}
	if strings.Contains(d.Authorization, "?") {
		return d.Authorization + "&" + query.Encode(), nil
	}
	return d.Authorization + "?" + query.Encode(), nil
}

// readAuthorizationError returns the error of an authorization response (RFC 6749 §4.1.2.1), if any.
func readAuthorizationError(response url.Values) error {
	if !response.Has("error") {
		return nil
	}
	return newError(Denied, "check the scopes, and that the user is assigned to the application", "%s: %s", response.Get("error"), response.Get("error_description"))
}

// Verify implements Connector.
func (p *relyingParty) Verify(ctx context.Context, r Request, response url.Values) (User, error) {
	if response.Get("state") != r.State {
		return User{}, newError(Unsolicited, "", "the state differs from that of the request")
	}
	if err := readAuthorizationError(response); err != nil {
		return User{}, err
	}
	d, err := p.discovery.get(ctx, p.cfg.Now, refreshInterval, p.fetchDiscovery)
	if err != nil {
		return User{}, err
	}
	if (d.SendsIssuer || response.Has("iss")) && response.Get("iss") != d.Issuer { // RFC 9207 §2.4
		return User{}, newError(Issuer, "", "the iss parameter is %q", response.Get("iss"))
	}
	tokens, err := p.redeemCode(ctx, d, r, response.Get("code"))
	if err != nil {
		return User{}, err
	}
	claims, err := p.checkIDToken(ctx, d, r, tokens.IDToken)
	if err != nil {
		return User{}, err
	}
	if err := p.checkOrganization(claims); err != nil {
		return User{Claims: claims}, err
	}
	warning := validityCheck{p.cfg.Now(), p.cfg.ClockTolerance}.checkIssueTime(claims.readTime("iat"))
	u, err := p.readUser(ctx, d, r, tokens.AccessToken, claims)
	u.ClockWarning = warning
	return u, err
}

// readUser completes the claims of an ID token from UserInfo, whose failure matters only if the subject is missing.
func (p *relyingParty) readUser(ctx context.Context, d *discovery, r Request, accessToken string, claims ClaimSet) (User, error) {
	lacksLinkClaim := slices.ContainsFunc(r.LinkClaims, func(name string) bool { return name != "" && len(claims[name]) == 0 })
	hasGroupsClaim, tokenGroups := claims.hasGroupsClaim(p.cfg.Claims.Groups), claims.lookUpAll(p.cfg.Claims.Groups, groupClaims...)
	var failure *Error
	if skip := p.cfg.SkipUserInfo; d.UserInfo != "" && (skip == nil || !*skip) && (lacksLinkClaim || p.lacksClaims(claims)) {
		if errors.As(p.addUserInfo(ctx, d, accessToken, claims), &failure) {
			failure.Hint = "repair the provider's UserInfo endpoint, or put the claims into the ID token and set --skip-userinfo (oidc.skipUserInfo)"
		}
	}
	u, err := claims.readUser(p.cfg.Rules, "sub")
	if err != nil && failure != nil {
		return u, newError(Claims, failure.Hint, "the ID token has no usable subject claim, and UserInfo failed: %s", failure.Detail)
	}
	u.UserInfoFailure, u.LacksLinkClaim = failure, lacksLinkClaim || u.DirectoryID == ""
	switch {
	case len(tokenGroups) > 0:
		u.GroupSource = GroupsFromToken
	case len(u.Groups) > 0:
		u.GroupSource = GroupsFromUserInfo
	case failure != nil && !hasGroupsClaim && !u.GroupsOmitted:
		u.GroupSource = GroupsUnknown
	}
	p.verifyAddress(&u)
	return u, err
}

// lacksClaims reports whether to ask the UserInfo endpoint, where OpenID Connect Core §5.4 puts the profile.
func (p *relyingParty) lacksClaims(claims ClaimSet) bool {
	// An ID token may have the address without its status.
	if (p.cfg.Preset == presets.Okta || p.cfg.Preset == presets.Keycloak) && claims["email_verified"] == nil {
		return true
	}
	u, err := claims.readUser(p.cfg.Rules, "sub")
	return err != nil || u.Email == "" || u.Name == "" || u.DirectoryID == "" || p.cfg.NeedGroups && len(u.Groups) == 0 && !u.GroupsOmitted
}

type tokenResponse struct {
	IDToken     string `json:"id_token"`
	AccessToken string `json:"access_token"`
	Error       string `json:"error"`
	Description string `json:"error_description"`
}

func hasReason(err error, reason Reason) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Reason == reason
}

// redeemCode tries both methods of client authentication unless one is configured, because some
// providers do not decode a secret in the Authorization header. It remembers which one works, because
// a refused request may use up the code.
func (p *relyingParty) redeemCode(ctx context.Context, d *discovery, r Request, code string) (tokenResponse, error) {
	if method := p.cfg.ClientAuthentication; p.cfg.ClientSecret == "" || method == secretBasic || method == secretPost {
		return p.requestTokens(ctx, d, r, code, p.cfg.ClientSecret != "" && method == secretBasic)
	}
	other := p.otherMethod.Load()
	basic := (len(d.AuthMethods) == 0 || slices.Contains(d.AuthMethods, secretBasic)) != other
	first, firstErr := p.requestTokens(ctx, d, r, code, basic)
	if hasReason(firstErr, ClientRefused) {
		if second, err := p.requestTokens(ctx, d, r, code, !basic); err == nil || second.Error == "invalid_grant" {
			p.otherMethod.Store(!other)
			return second, err
		}
	}
	return first, firstErr
}

func (p *relyingParty) requestTokens(ctx context.Context, d *discovery, r Request, code string, basic bool) (out tokenResponse, err error) {
	form := url.Values{"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {r.ReturnURL}, "code_verifier": {r.Verifier}}
	if !basic {
		form.Set("client_id", p.cfg.ClientID)
		if p.cfg.ClientSecret != "" {
			form.Set("client_secret", p.cfg.ClientSecret)
		}
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, d.Token, strings.NewReader(form.Encode()))
	if err != nil {
		return out, newError(Malformed, "", "the token endpoint %q is not a URL", d.Token)
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if basic {
		request.SetBasicAuth(url.QueryEscape(p.cfg.ClientID), url.QueryEscape(p.cfg.ClientSecret)) // RFC 6749 §2.3.1
	}
	got, err := send(p.cfg.HTTP, request)
	if err != nil {
		return out, err
	}
	switch err := decodeLeniently(got.body, &out); {
	case out.Error == "invalid_client", out.Error == "unauthorized_client", got.status == http.StatusUnauthorized && out.Error != "invalid_grant":
		return out, newError(ClientRefused, "check the client ID and secret, whether the secret has expired, and --client-authentication; allow the authorization code grant",
			"status %d: %s %s", got.status, out.Error, out.Description)
	case err != nil, got.status >= 500, got.status == http.StatusTooManyRequests:
		return out, newError(Unavailable, "check the state of the provider", "the token endpoint returned status %d without a token response", got.status)
	case got.status != http.StatusOK:
		return out, newError(CodeRefused, "the code may have expired; if this recurs, check the redirect URI and read the provider's log", "%s: %s", out.Error, out.Description)
	}
	return out, nil
}

// addUserInfo adds the claims that the ID token lacks.
func (p *relyingParty) addUserInfo(ctx context.Context, d *discovery, accessToken string, claims ClaimSet) error {
	ctx, cancel := context.WithTimeout(ctx, userInfoTimeout)
	defer cancel()
	got, err := getDocument(ctx, p.cfg.HTTP, d.UserInfo, accessToken)
	if err != nil {
		return err
	}
	more, err := parseClaims(got.body)
	if strings.HasPrefix(got.header.Get("Content-Type"), "application/jwt") {
		more, err = d.verifySignature(ctx, strings.TrimSpace(string(got.body)))
	}
	if err != nil {
		return err
	}
	if !slices.Equal(more["sub"], claims["sub"]) { // OpenID Connect Core §5.3.2
		return newError(Claims, "", "the UserInfo response is about another subject than the ID token")
	}
	for name, values := range more {
		if claims.lookUp(name) == "" {
			claims[name] = values
		}
	}
	return nil
}

// parseClaims flattens a JSON object. A member of a nested object is named like realm_access.roles.
func parseClaims(document []byte) (ClaimSet, error) {
	var object map[string]any
	decoder := json.NewDecoder(strings.NewReader(string(document)))
	decoder.UseNumber()
	if err := decoder.Decode(&object); err != nil {
		return nil, newError(Malformed, "", "the claims are not a JSON object")
	}
	claims := ClaimSet{}
	for name, value := range object {
		claims.addJSON(name, value, 4)
	}
	return claims, nil
}

func (c ClaimSet) addJSON(name string, value any, depth int) {
	if depth == 0 || len(name) > 256 {
		return
	}
	switch value := value.(type) {
	case string:
		c[name] = append(c[name], value)
	case json.Number:
		c[name] = append(c[name], value.String())
	case bool:
		c[name] = append(c[name], strconv.FormatBool(value))
	case []any:
		if len(value) == 0 && c[name] == nil {
			c[name] = []string{}
		}
		for _, element := range value {
			c.addJSON(name, element, depth-1)
		}
	case map[string]any:
		for key, member := range value {
			c.addJSON(name+"."+key, member, depth-1)
		}
	}
}

// Diagnose implements Connector.
func (p *relyingParty) Diagnose(ctx context.Context, requests []Request) []wire.ProviderCheck {
	d, err := p.discovery.get(ctx, p.cfg.Now, refreshInterval, p.fetchDiscovery)
	if err != nil {
		return []wire.ProviderCheck{Failed("discovery", err)}
	}
	checks := []wire.ProviderCheck{Passed("discovery", "found the issuer %s", d.Issuer), p.checkKeys(ctx, d), p.checkClient(ctx, d, requests[0])}
	return append(checks, probeAuthorization(ctx, p, p.cfg.HTTP, p.cfg.Now, requests, "check the client ID, and register this redirect URI at the provider")...)
}

func (p *relyingParty) checkKeys(ctx context.Context, d *discovery) wire.ProviderCheck {
	got, err := getDocument(ctx, p.cfg.HTTP, d.JWKS, "")
	if err != nil {
		return Failed("keys", err)
	}
	var set struct{ Keys []json.RawMessage }
	_ = json.Unmarshal(got.body, &set) // reported as no keys
	usable := 0
	for _, raw := range set.Keys {
		if key := new(jose.JSONWebKey); key.UnmarshalJSON(raw) == nil && key.IsPublic() && key.Use != "enc" {
			usable++
		}
	}
	if usable == 0 {
		return Failed("keys", newError(Signature, "configure an RSA, ECDSA or EdDSA signing key at the provider", "%s has no public signing key", d.JWKS))
	}
	return Passed("keys", "signing keys published: %d", usable)
}

// checkClient redeems a code that does not exist. The error tells whether the client was
// authenticated (RFC 6749 §5.2).
func (p *relyingParty) checkClient(ctx context.Context, d *discovery, r Request) wire.ProviderCheck {
	switch response, err := p.redeemCode(ctx, d, r, r.Nonce); {
	case response.Error == "invalid_grant":
		return Passed("client", "the token endpoint did not object to the client ID and secret")
	case hasReason(err, ClientRefused):
		return Failed("client", err)
	default:
		if err == nil {
			err = errors.New("the token endpoint returned status 200 for a code that does not exist")
		}
		return Warning("client", "confirm with a test sign-in", "cannot tell whether the client ID and secret are right: %v", err)
	}
}
