// Package passkey runs the WebAuthn ceremonies of a relying party whose ID is the host name of the
// page that the user has open.
//
// Begin a Ceremony with BeginRegistration or BeginAssertion, store it, and pass the browser's
// response to its Register or Assert method.
//
// The page names its own origin, which needs no trust: a Credential records the host name of its
// registration and verifies only assertions that a browser has made for that host name. Ports are
// not compared, so one passkey serves the web client and the console on the same host.
package passkey

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strings"

	"github.com/go-webauthn/webauthn/protocol"
	"github.com/go-webauthn/webauthn/webauthn"
)

var (
	// ErrOrigin is returned for an origin on which browsers offer no passkeys.
	ErrOrigin = errors.New("passkeys need an HTTPS origin with a host name, or localhost")
	// ErrNoCredential is returned if the user has no passkey for the host name.
	ErrNoCredential = errors.New("the account has no passkey for this host name")
)

// Credential is the stored part of a passkey. Its JSON encoding is a storage format.
type Credential struct {
	ID             []byte                            `json:"id"`
	Host           string                            `json:"host"`      // the relying party ID
	PublicKey      []byte                            `json:"publicKey"` // COSE_Key
	SignCount      uint32                            `json:"signCount"`
	BackupEligible bool                              `json:"backupEligible"`
	Transports     []protocol.AuthenticatorTransport `json:"transports,omitempty"`
}

// User is an account with all its passkeys.
type User struct {
	ID, Email, Name string
	Credentials     []Credential
}

// hostUser implements webauthn.User with the passkeys of one host name.
type hostUser struct {
	User
	host string
}

func (u hostUser) WebAuthnID() []byte          { return []byte(u.ID) }
func (u hostUser) WebAuthnName() string        { return u.Email }
func (u hostUser) WebAuthnDisplayName() string { return u.Name }

func (u hostUser) WebAuthnCredentials() (out []webauthn.Credential) {
	for _, c := range u.Credentials {
		if c.Host == u.host {
			out = append(out, webauthn.Credential{
				ID: c.ID, PublicKey: c.PublicKey, Transport: c.Transports,
				Flags: webauthn.CredentialFlags{BackupEligible: c.BackupEligible}, Authenticator: webauthn.Authenticator{SignCount: c.SignCount},
			})
		}
	}
	return out
}

// Ceremony is the state between the options and the browser's response. It marshals to JSON.
type Ceremony struct {
	Origin  string               `json:"origin"`
	Session webauthn.SessionData `json:"session"`
}

func newRelyingParty(origin string) (*webauthn.WebAuthn, error) {
	parsed, err := url.Parse(origin)
	if err != nil || origin != parsed.Scheme+"://"+parsed.Host {
		return nil, ErrOrigin
	}
	host := parsed.Hostname()
	local := host == "localhost" || strings.HasSuffix(host, ".localhost")
	secure := parsed.Scheme == "https" || parsed.Scheme == "http" && local
	if _, err := netip.ParseAddr(host); err == nil || host == "" || !secure {
		return nil, ErrOrigin
	}
	party, err := webauthn.New(&webauthn.Config{
		RPID: host, RPDisplayName: "Sotto", RPOrigins: []string{origin}, AttestationPreference: protocol.PreferNoAttestation,
		AuthenticatorSelection: protocol.AuthenticatorSelection{
			ResidentKey: protocol.ResidentKeyRequirementPreferred, UserVerification: protocol.VerificationPreferred,
		},
	})
	if err != nil {
		return nil, ErrOrigin
	}
	return party, nil
}

// BeginRegistration returns a PublicKeyCredentialCreationOptionsJSON.
func BeginRegistration(origin string, user User) (*Ceremony, json.RawMessage, error) {
	party, err := newRelyingParty(origin)
	if err != nil {
		return nil, nil, err
	}
	owner := hostUser{user, party.Config.RPID}
	existing := webauthn.Credentials(owner.WebAuthnCredentials()).CredentialDescriptors()
	creation, session, err := party.BeginRegistration(owner, webauthn.WithExclusions(existing))
	if err != nil {
		return nil, nil, fmt.Errorf("passkey: %w", err)
	}
	options, err := json.Marshal(creation.Response)
	return &Ceremony{origin, *session}, options, err
}

// BeginAssertion returns a PublicKeyCredentialRequestOptionsJSON. With a nil user the passkey names
// the account and is the only proof, so the authenticator must verify the user.
func BeginAssertion(origin string, user *User) (*Ceremony, json.RawMessage, error) {
	party, err := newRelyingParty(origin)
	if err != nil {
		return nil, nil, err
	}
	var assertion *protocol.CredentialAssertion
	var session *webauthn.SessionData
	if user == nil {
		assertion, session, err = party.BeginDiscoverableLogin(webauthn.WithUserVerification(protocol.VerificationRequired))
	} else if owner := (hostUser{*user, party.Config.RPID}); len(owner.WebAuthnCredentials()) == 0 {
		return nil, nil, ErrNoCredential
	} else {
		assertion, session, err = party.BeginLogin(owner)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("passkey: %w", err)
	}
	options, err := json.Marshal(assertion.Response)
	return &Ceremony{origin, *session}, options, err
}

// anyKeyOrder accepts the authenticators and clients that do not sort the keys of CBOR maps.
var anyKeyOrder = protocol.WithResponsePolicy(protocol.ResponsePolicy{AllowNonCanonicalKeyOrder: true})

// Register verifies a RegistrationResponseJSON.
func (c *Ceremony) Register(user User, response []byte) (Credential, error) {
	party, err := newRelyingParty(c.Origin)
	if err != nil {
		return Credential{}, err
	}
	parsed, err := protocol.ParseCredentialCreationResponseBytes(response, anyKeyOrder)
	if err != nil {
		return Credential{}, err
	}
	created, err := party.CreateCredential(hostUser{user, party.Config.RPID}, c.Session, parsed)
	if err != nil {
		return Credential{}, err
	}
	return convertCredential(created, party.Config.RPID), nil
}

// ReadCredentialID returns the unverified credential ID of an AuthenticationResponseJSON.
func ReadCredentialID(response []byte) ([]byte, error) {
	parsed, err := protocol.ParseCredentialRequestResponseBytes(response, anyKeyOrder)
	if err != nil {
		return nil, err
	}
	return parsed.RawID, nil
}

// Assert verifies an AuthenticationResponseJSON, and returns the credential with its new signature
// counter. A counter that has not increased indicates a cloned authenticator and is an error.
func (c *Ceremony) Assert(user User, response []byte) (Credential, error) {
	party, err := newRelyingParty(c.Origin)
	if err != nil {
		return Credential{}, err
	}
	parsed, err := protocol.ParseCredentialRequestResponseBytes(response, anyKeyOrder)
	if err != nil {
		return Credential{}, err
	}
	owner, session := hostUser{user, party.Config.RPID}, c.Session
	if len(session.UserID) == 0 {
		session.UserID = owner.WebAuthnID() // the library compares it with the user handle
	}
	used, err := party.ValidateLogin(owner, session, parsed)
	if err != nil {
		return Credential{}, err
	}
	if used.Authenticator.CloneWarning {
		return Credential{}, errors.New("the signature counter has not increased")
	}
	return convertCredential(used, party.Config.RPID), nil
}

func convertCredential(c *webauthn.Credential, host string) Credential {
	const maxTransports = 8 // the client chooses them
	return Credential{
		ID: c.ID, Host: host, PublicKey: c.PublicKey, SignCount: c.Authenticator.SignCount,
		BackupEligible: c.Flags.BackupEligible, Transports: c.Transport[:min(len(c.Transport), maxTransports)],
	}
}
