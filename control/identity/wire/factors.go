package wire

import (
	"encoding/json"
	"time"
)

// Second-factor methods. The first two are also the kinds of a Factor.
const (
	MethodTOTP     = "totp"
	MethodPasskey  = "passkey"
	MethodRecovery = "recovery"
)

// Values of SecondFactorPolicy.Required.
const (
	RequiredForNone           = "none"
	RequiredForAdministrators = "administrators"
	RequiredForEveryone       = "everyone"
)

// Error codes of second factors.
const (
	CodeSecondFactorRequired = "second_factor_required" // sign in with POST /v1/sign-in/password
	CodeFactorWrong          = "code_wrong"
	CodeFactorLocked         = "code_locked"
	CodePasskeyRefused       = "passkey_refused"
	CodePasskeyOrigin        = "passkey_origin"
	CodePasskeyHost          = "passkey_host"
	CodeReauthenticate       = "reauthentication_required"
	CodeLastFactor           = "last_factor"
	CodeEnrollFirst          = "enroll_first"
	CodeFactorLimit          = "factor_limit"
)

// SecondFactorPolicy says which accounts of an organisation must use a second factor.
type SecondFactorPolicy struct {
	Required string `json:"required" enum:"none,administrators,everyone" doc:"Administrators are accounts with any role other than member and moderator."`
}

// Factor is an authenticator app or a passkey.
type Factor struct {
	ID      string    `json:"id"`
	Kind    string    `json:"kind" enum:"totp,passkey"`
	Name    string    `json:"name"`
	Host    string    `json:"host,omitempty" doc:"The only host name on which a passkey works."`
	Created time.Time `json:"created"`
	Used    time.Time `json:"used,omitzero" doc:"Time of the last sign-in with it."`
}

// Factors describes the second factors of an account.
type Factors struct {
	Factors       []Factor `json:"factors" nullable:"false"`
	RecoveryCodes int      `json:"recoveryCodes" doc:"Number of unused recovery codes."`
	Required      bool     `json:"required" doc:"Whether the policy requires a second factor for the account."`
	HasPassword   bool     `json:"hasPassword" doc:"Whether the user can reauthenticate with a password."`
}

// FlowReference names a flow.
type FlowReference struct {
	Flow string `json:"flow" maxLength:"64"`
}

// TOTPEnrollment is a new TOTP key. It takes effect when a code is submitted for the flow.
type TOTPEnrollment struct {
	Flow   string `json:"flow"`
	Secret string `json:"secret" doc:"The key in base32, for manual entry."`
	URI    string `json:"uri" doc:"The otpauth URI."`
	QRCode string `json:"qrCode" doc:"The URI as a QR code: a PNG image in a data URL."`
}

// PasskeyRequest asks for the options of a WebAuthn ceremony.
type PasskeyRequest struct {
	Origin     string `json:"origin" maxLength:"300" doc:"Origin of the page. Its host name is the relying party ID."`
	Flow       string `json:"flow,omitempty" maxLength:"64" doc:"The second-factor step to continue. Omit it to sign in without a password."`
	DeviceName string `json:"deviceName,omitempty" maxLength:"256" doc:"For a sign-in without a password."`
}

// PasskeyOrigin asks for the options to add a passkey to the signed-in account.
type PasskeyOrigin struct {
	Origin string `json:"origin" maxLength:"300" doc:"Origin of the page. Its host name is the relying party ID."`
}

// PasskeyOptions holds the argument of navigator.credentials.create or get.
type PasskeyOptions struct {
	Flow   string          `json:"flow"`
	Create json.RawMessage `json:"create,omitempty" doc:"PublicKeyCredentialCreationOptionsJSON, for a registration."`
	Get    json.RawMessage `json:"get,omitempty" doc:"PublicKeyCredentialRequestOptionsJSON, for an assertion."`
}

// FactorResponse proves possession of a factor. Exactly one of Code and Credential is set.
type FactorResponse struct {
	Flow       string          `json:"flow" maxLength:"64"`
	Code       string          `json:"code,omitempty" maxLength:"64" doc:"A TOTP code or a recovery code."`
	Credential json.RawMessage `json:"credential,omitempty" doc:"RegistrationResponseJSON or AuthenticationResponseJSON."`
	Name       string          `json:"name,omitempty" maxLength:"256" doc:"Name of a factor that is being enrolled."`
}

// RecoveryCodes are single-use codes that replace a second factor.
type RecoveryCodes struct {
	RecoveryCodes []string `json:"recoveryCodes,omitempty" doc:"Shown only once. When a factor is added, set only if it is the first."`
}

// Reauthentication confirms the password of the signed-in user.
type Reauthentication struct {
	Password string `json:"password" maxLength:"2048"`
}
