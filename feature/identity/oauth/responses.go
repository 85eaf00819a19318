package oauth

import "github.com/sotto-edge/sotto/internal/auth/token"

// Paths below the issuer.
const (
	MetadataPath   = "/.well-known/oauth-authorization-server"
	AuthorizePath  = "/oauth/authorize"
	TokenPath      = "/oauth/token"
	DevicePath     = "/oauth/device"
	RevocationPath = "/oauth/revoke"
)

// Paths of the pages on the appliance.
const (
	ConsentPage = "/authorize"
	DevicePage  = "/device"
)

// NewMetadata returns the authorization server metadata (RFC 8414 §2).
func NewMetadata(issuer string) map[string]any {
	authentication := []string{"client_secret_basic", "client_secret_post", "none"}
	return map[string]any{
		"issuer":                                         issuer,
		"authorization_endpoint":                         issuer + AuthorizePath,
		"token_endpoint":                                 issuer + TokenPath,
		"device_authorization_endpoint":                  issuer + DevicePath,
		"revocation_endpoint":                            issuer + RevocationPath,
		"scopes_supported":                               token.ListScopes(),
		"response_types_supported":                       []string{"code"},
		"response_modes_supported":                       []string{"query"},
		"grant_types_supported":                          []string{GrantCode, GrantRefresh, GrantClientCredentials, GrantDevice, GrantAssertion},
		"token_endpoint_auth_methods_supported":          authentication,
		"revocation_endpoint_auth_methods_supported":     authentication,
		"code_challenge_methods_supported":               []string{"S256"},
		"dpop_signing_alg_values_supported":              []string{"ES256", "Ed25519", "EdDSA"},
		"authorization_response_iss_parameter_supported": true,
	}
}

// TokenResponse is RFC 6749 §5.1 with two extensions.
type TokenResponse struct {
	AccessToken  string `json:"access_token"`
	TokenType    string `json:"token_type"`
	ExpiresIn    int    `json:"expires_in"`
	RefreshToken string `json:"refresh_token,omitempty"`
	Scope        string `json:"scope"`

	Account  string `json:"account"` // ID@DOMAIN, as in messaging
	KMSToken string `json:"kms_token,omitempty"`
}

// DeviceResponse is RFC 8628 §3.2.
type DeviceResponse struct {
	DeviceCode              string `json:"device_code"`
	UserCode                string `json:"user_code"`
	VerificationURI         string `json:"verification_uri"`
	VerificationURIComplete string `json:"verification_uri_complete"`
	ExpiresIn               int    `json:"expires_in"`
	Interval                int    `json:"interval"`
}

// ErrorResponse is RFC 6749 §5.2.
type ErrorResponse struct {
	Error       string `json:"error"`
	Description string `json:"error_description"`
}
