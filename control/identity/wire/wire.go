// Package wire defines the JSON requests and responses of the identity service (docs/reference/identity-api.md).
package wire

import "time"

// Bootstrap is what a client has to know before its user signs in.
type Bootstrap struct {
	Domain  string      `json:"domain"`
	Name    string      `json:"name"`
	Methods []string    `json:"methods" nullable:"false" doc:"Supported sign-in methods."`
	SignUp  string      `json:"signUp" enum:"claim,invitation,open" doc:"Requirement for a new account: the claim code, an invitation, or none."`
	KMS     *KeyService `json:"kms,omitempty" doc:"The key service to trust."`

	SSO *SignInProvider `json:"sso,omitempty" doc:"The identity provider of the address."`
}

// KeyService is the key service of an organisation.
type KeyService struct {
	Domain string   `json:"domain"`
	Roots  [][]byte `json:"roots" nullable:"false" doc:"CA certificates (DER) trusted for the key service."`
}

// SignUp is who wants an account.
type SignUp struct {
	Email      string `json:"email" maxLength:"254"`
	Name       string `json:"name" maxLength:"256"`
	Password   string `json:"password" maxLength:"2048"`
	Code       string `json:"code,omitempty" maxLength:"64" doc:"Claim code or invitation."`
	DeviceName string `json:"deviceName,omitempty" maxLength:"256"`
}

// SignIn is who wants in.
type SignIn struct {
	Email      string `json:"email" maxLength:"254"`
	Password   string `json:"password" maxLength:"2048"`
	DeviceName string `json:"deviceName,omitempty" maxLength:"256"`
}

// Session is what a device has got.
type Session struct {
	KMSToken     string `json:"kmsToken" doc:"Access token for the secure channel to the key service only."`
	CloudToken   string `json:"cloudToken" doc:"Access token for the appliance and the identity service."`
	RefreshToken string `json:"refreshToken" doc:"Single-use token for obtaining new tokens."`
	ExpiresIn    int    `json:"expiresIn" doc:"Lifetime of both access tokens in seconds."`
	Domain       string `json:"domain"`
	User         Person `json:"user"`
	Device       Named  `json:"device"`
	IdleSeconds  int64  `json:"idleSeconds" doc:"Idle timeout in seconds, after which the client signs out. 0 disables it."`
	Attestation  string `json:"attestation" doc:"Signed statement that the device key belongs to the account, for other participants of encrypted meetings. It grants no access."`

	DisabledFeatures []string `json:"disabledFeatures,omitempty" doc:"Features that are turned off for the account."`
	LockSeconds      int64    `json:"lockSeconds,omitempty" doc:"Idle time in seconds after which the client must ask for a PIN or a passkey. Omitted: no lock."`
	Restricted       bool     `json:"restricted,omitempty" doc:"The device is unmanaged, and the client must not offer copying or downloads."`

	ProviderExpiresIn int64 `json:"providerExpiresIn,omitempty" doc:"For a session of single sign-on: seconds until a refresh needs a renewal at the identity provider."`
}

// Person is a user as he sees himself.
type Person struct {
	ID    string   `json:"id"`
	Name  string   `json:"name"`
	Email string   `json:"email"`
	Roles []string `json:"roles" nullable:"false"`
}

// SigningKey is a key that signs tokens, without it.
type SigningKey struct {
	Number int64     `json:"number"`
	Signs  time.Time `json:"signs,omitzero" doc:"When the key starts signing tokens. Omitted for the first key."`
	Ends   time.Time `json:"ends,omitzero" doc:"When tokens signed with the key stop being accepted. Omitted if it has no successor."`
}

// SigningKeys is the answer with all of them, the newest first.
type SigningKeys struct {
	Keys []SigningKey `json:"keys" nullable:"false"`
}

// SigningKeyChange asks for the next one.
type SigningKeyChange struct {
	AtOnce bool `json:"atOnce,omitempty" doc:"Revoke the current key immediately, for example after a compromise. Tokens signed with it are rejected."`
}

// Named is a device by name.
type Named struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// Device is where somebody is signed in.
type Device struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Created time.Time `json:"created"`
	Seen    time.Time `json:"seen"`
	Current bool      `json:"current" doc:"Whether this is the requesting device."`
}

// User is an account as administrators see it.
type User struct {
	Person
	State   string    `json:"state" enum:"active,disabled"`
	Created time.Time `json:"created"`
	Seen    time.Time `json:"seen" doc:"When tokens were last issued to one of the account's devices; 0001-01-01T00:00:00Z if never."`
}

// Organisation is an organisation.
type Organisation struct {
	Domain      string    `json:"domain" doc:"Permanent name of the organisation, used in key URIs."`
	Name        string    `json:"name"`
	MailDomains []string  `json:"mailDomains" nullable:"false" doc:"Mail domains of the organisation. * matches every domain that no other organisation has."`
	Created     time.Time `json:"created"`
	Claim       string    `json:"claim,omitempty" doc:"Claim code for the first account. Shown to operators until that account exists."`
}

// Invitation lets somebody make an account.
type Invitation struct {
	ID      string    `json:"id"`
	Email   string    `json:"email"`
	Roles   []string  `json:"roles" nullable:"false"`
	Code    string    `json:"code,omitempty" doc:"Returned only on creation."`
	Expires time.Time `json:"expires"`

	Issuer string `json:"issuer,omitempty" doc:"ID of the account with which it ends. Absent if the operator issued it."`
}

// Reset lets somebody set a new password.
type Reset struct {
	Code    string    `json:"code"`
	Expires time.Time `json:"expires"`
}

// Record is a row of the audit.
type Record struct {
	Number  int64     `json:"number"`
	At      time.Time `json:"at"`
	Event   string    `json:"event"`
	Outcome string    `json:"outcome" enum:"done,refused"`
	Reason  string    `json:"reason"`
	Actor   string    `json:"actor" doc:"A user ID, or operator."`
	Device  string    `json:"device"`
	Object  string    `json:"object"`
}

// Refresh asks for the next tokens.
type Refresh struct {
	RefreshToken string `json:"refreshToken" maxLength:"200"`
}

// Rename changes the name that one goes by.
type Rename struct {
	Name string `json:"name" maxLength:"256"`
}

// PasswordChange is of who knows the one that he has.
type PasswordChange struct {
	Password    string `json:"password" maxLength:"2048"`
	NewPassword string `json:"newPassword" maxLength:"2048"`
}

// PasswordReset is of who has got a code.
type PasswordReset struct {
	Email       string `json:"email" maxLength:"254"`
	Code        string `json:"code" maxLength:"64"`
	NewPassword string `json:"newPassword" maxLength:"2048"`
}

// UserChange is what an administrator changes of an account; what is left out stays.
type UserChange struct {
	Name  *string   `json:"name,omitempty" maxLength:"256"`
	Roles *[]string `json:"roles,omitempty" maxItems:"10"`
	State *string   `json:"state,omitempty" enum:"active,disabled"`
}

// NewOrganisation is an organisation to be made.
type NewOrganisation struct {
	Domain      string   `json:"domain" maxLength:"253"`
	Name        string   `json:"name" maxLength:"256"`
	MailDomains []string `json:"mailDomains,omitempty" maxItems:"100"`
}

// OrganisationChange replaces what can be changed of one.
type OrganisationChange struct {
	Name        string   `json:"name" maxLength:"256"`
	MailDomains []string `json:"mailDomains" maxItems:"100"`
}

// Invite lets somebody make an account.
type Invite struct {
	Email string   `json:"email" maxLength:"254"`
	Roles []string `json:"roles,omitempty" maxItems:"10"`
}

// Lists.
type (
	Devices struct {
		Devices []Device `json:"devices" nullable:"false"`
	}
	Organisations struct {
		Organisations []Organisation `json:"organisations" nullable:"false"`
	}
	Users struct {
		Users []User `json:"users" nullable:"false"`
	}
	Invitations struct {
		Invitations []Invitation `json:"invitations" nullable:"false"`
	}
	Records struct {
		Rows []Record `json:"rows" nullable:"false"`
		Next int64    `json:"next,omitempty" doc:"Value of after, or with order=newest of before, for the next page. A filtered page can be short or empty and still have one."`
	}
)

// Codes of refusals that clients act upon. The others are those of the HTTP status.
const (
	CodeNonce     = "use_dpop_nonce" // RFC 9449 §8
	CodeSignIn    = "sign_in_failed"
	CodeSpent     = "code_spent"
	CodeDomain    = "code_other_domain"
	CodeWeak      = "password_weak"
	CodePassword  = "password_wrong"
	CodeStrange   = "unauthorized"
	CodeForbidden = "forbidden"
)
