// Package devices manages the sessions of devices: their tokens, refresh, sign-out and remote wipe
// (id_device, id_device_assurance, id_wipe).
//
// Every token is issued by Sessions.IssueTokens, and every device is revoked by Sessions.SignOut.
package devices

import (
	"errors"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/groups"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/status"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/feature/identity/tokens"
	"github.com/sotto-edge/sotto/internal/auth/attestation"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/sealed"
)

// maxDevices is the number of devices that an account can be signed in on. One more signs out the
// least recently used.
const maxDevices = 50

// Grants is the access that an account has delegated to programs. It ends with the sessions.
type Grants interface {
	// Revoke deletes the account's grant for a device key, if it has one.
	Revoke(tx *store.Tx, account, thumbprint string) error
	// RevokeAll deletes all grants of an account, and returns the bots that the account owns.
	RevokeAll(tx *store.Tx, account string) (bots []string, err error)
}

// Sessions signs devices in and out, and issues their tokens.
type Sessions struct {
	core   *core.Core
	seed   token.Seed
	keys   *tokens.Keys
	grants Grants
}

// NewSessions returns the sessions of a service, whose refresh tokens are keyed by seed.
func NewSessions(core *core.Core, seed token.Seed, keys *tokens.Keys, grants Grants) *Sessions {
	return &Sessions{core: core, seed: seed, keys: keys, grants: grants}
}

// Open signs in the device whose key has a thumbprint, and closes its previous session. It checks
// nothing: sign-ins go through signin.Finisher.
func (s *Sessions) Open(tx *store.Tx, a core.Account, thumbprint, name string, basis confirmation.Basis, multiFactor, fromProvider bool, e core.Entry) (*wire.Session, error) {
	o, err := core.FindOrganisation(tx, a.Organisation)
	if err != nil {
		return nil, err
	}
	p, err := core.ParsePolicy(o.Policy)
	if err != nil {
		return nil, err
	}
	if err := s.ReplaceKey(tx, a.ID, thumbprint); err != nil {
		return nil, err
	}
	open, err := ListOpen(tx, a.ID)
	if err != nil {
		return nil, err
	}
	for i, d := range open {
		if i >= maxDevices-1 {
			if err := s.closeSession(tx, d); err != nil {
				return nil, err
			}
		}
	}
	now := s.core.Now()
	d := core.Device{
		ID: id.New("d_"), Account: a.ID, Thumbprint: thumbprint, Name: name, Created: store.Micros(now), Seen: store.Micros(now),
		Ends: store.Micros(now.Add(p.Session())), Generation: 1, Rotated: store.Micros(now), ProviderSeen: noProvider,
	}
	if fromProvider {
		d.ProviderSeen = d.Created
	}
	if err := Insert(tx, d, d.Created, d.Ends); err != nil {
		return nil, err
	}
	if err := provenance.RecordDevice(tx, d, basis); err != nil {
		return nil, err
	}
	if multiFactor {
		if err := StoreAssurance(tx, d.ID, core.Assurance{MultiFactor: true, Confirmed: d.Created}); err != nil {
			return nil, err
		}
	}
	e.Device, e.Object = d.ID, name
	if err := s.core.Record(tx, e); err != nil {
		return nil, err
	}
	return s.IssueTokens(tx, a, d, p)
}

// IssueTokens returns the tokens and the attestation of a device.
func (s *Sessions) IssueTokens(tx *store.Tx, a core.Account, d core.Device, p policy.Policy) (*wire.Session, error) {
	now := s.core.Now()
	if err := core.RecordTokenIssue(tx, a.ID, store.Micros(now)); err != nil {
		return nil, err
	}
	keys, err := s.keys.Load(tx)
	if err != nil {
		return nil, err
	}
	if core.IsBot(a.ID) || d.IsIntegration() {
		if err := switches.Require(tx, a, featureswitch.Bots, core.Entry{Organisation: a.Organisation, Event: "session.open", Actor: a.ID, Device: d.ID}); err != nil {
			return nil, err
		}
	}
	if err := switches.AssignAvailable(tx, a.ID); err != nil {
		return nil, err
	}
	disabledFeatures, err := switches.ReadDisabled(tx, a)
	if err != nil {
		return nil, err
	}
	rules, err := core.ResolveDevicePolicy(tx, a, d)
	if err != nil {
		return nil, err
	}
	lifetime := limitTokenLifetime(p, d, now)
	claims := token.Claims{
		Audience: token.KMS, ID: id.New("t_"), Expires: now.Add(lifetime), Subject: a.ID, Domain: a.Organisation, Device: d.ID, Proof: d.Thumbprint,
		Restricted: rules.Unmanaged != core.UnmanagedAllow,
	}
	if core.IsBot(a.ID) {
		if claims.Owner, err = core.ResolvePrincipal(tx, a.ID); err != nil {
			return nil, err
		}
	}
	if claims.Unconfirmed, err = provenance.ReadClaim(tx, d); err != nil {
		return nil, err
	}
	forKMS, err := signForDevice(keys.Signer, claims, a, d)
	if err != nil {
		return nil, err
	}
	claims.Unconfirmed = "" // for the KMS only
	// The appliance shows the name in meetings.
	claims.Audience, claims.ID, claims.Name, claims.Role = token.Cloud, id.New("t_"), a.Name, tokens.FormatRoleClaim(a.Roles)
	if d.IsIntegration() {
		claims.Role = ""
	}
	if claims.Role, err = addAssurance(tx, claims.Role, d); err != nil {
		return nil, err
	}
	claims.DisabledFeatures = strings.Join(disabledFeatures, " ")
	if claims.Groups, err = groups.ReadClaim(tx, a.ID); err != nil {
		return nil, err
	}
	forCloud, err := signCloudToken(keys.Signer, claims, a, d)
	if err != nil {
		return nil, err
	}
	attested, err := attestation.Claims{
		Account: a.ID, Name: a.Name, Email: a.Email, Organization: a.Organisation, Thumbprint: d.Thumbprint, Expires: now.Add(attestation.Lifetime).Unix(),
	}.Sign(keys.Signer)
	if err != nil {
		return nil, err
	}
	if d.IsIntegration() { // it must not pass for the user in a meeting
		attested = ""
	}
	var providerExpiresIn int64
	if deadline, hasProvider := findProviderDeadline(d); hasProvider {
		providerExpiresIn = max(1, int64(deadline.Sub(now)/time.Second))
	}
	sealed.NoteCredential(tx.Context(), a.ID)
	return &wire.Session{
		Attestation: attested, KMSToken: forKMS, CloudToken: forCloud, RefreshToken: s.formatRefreshToken(d.ID, d.Generation), ExpiresIn: int(lifetime / time.Second),
		Domain: a.Organisation, User: a.ToPerson(), Device: wire.Named{ID: d.ID, Name: d.Name}, IdleSeconds: p.IdleSeconds, DisabledFeatures: disabledFeatures,
		LockSeconds: rules.LockSeconds, Restricted: claims.Restricted, ProviderExpiresIn: providerExpiresIn,
	}, nil
}

// SignOut closes a device. This service refuses its tokens at once, and others when they receive
// the revocation.
func (s *Sessions) SignOut(tx *store.Tx, d core.Device) error {
	if err := recordRevocation(tx, d, s.core.Now()); err != nil {
		return err
	}
	return s.closeSession(tx, d)
}

func (s *Sessions) endDevice(tx *store.Tx, d core.Device, now time.Time) error {
	if _, err := tx.Exec(closeDevice, store.Micros(now), d.ID); err != nil {
		return err
	}
	if d.IsApplication() { // its grant ends with it
		if err := s.grants.Revoke(tx, d.Account, d.Thumbprint); err != nil {
			return err
		}
	}
	retention := issuer.EndedPersonalDeviceRetention
	if d.IsIntegration() || core.IsBot(d.Account) {
		retention = issuer.EndedDeviceRetention
	}
	if err := status.RecordDevice(tx, issuer.DeviceStatus{ID: d.ID, Until: now.Add(retention)}, now); err != nil {
		return err
	}
	return s.core.PublishChange(tx, d.Account, d.ID)
}

// SignOutAll closes the devices of an account, but not the one whose ID is except. It also cancels
// the account's flows and grants, and signs out its bots.
func (s *Sessions) SignOutAll(tx *store.Tx, account, except string) error {
	open, err := ListOpen(tx, account)
	if err != nil {
		return err
	}
	for _, d := range open {
		if d.ID != except {
			if err := s.SignOut(tx, d); err != nil {
				return err
			}
		}
	}
	if _, err := tx.Exec(revokeConfirmers, account, ""); err != nil {
		return err
	}
	if err := flow.DeleteOfAccount(tx, account); err != nil {
		return err
	}
	if err := status.RecordSignOut(tx, account, except, s.core.Now()); err != nil {
		return err
	}
	if err := s.core.PublishChange(tx, account, ""); err != nil { // also if no device was open
		return err
	}
	owned, err := s.grants.RevokeAll(tx, account)
	for _, bot := range owned { // their next sign-in checks the owner
		if err == nil {
			err = s.SignOutKey(tx, bot, "")
		}
	}
	return err
}

// SignOutKey closes the devices of an account that have a key, or all if thumbprint is empty.
func (s *Sessions) SignOutKey(tx *store.Tx, account, thumbprint string) error {
	open, err := ListOpen(tx, account)
	for _, d := range open {
		if err == nil && (thumbprint == "" || d.Thumbprint == thumbprint) {
			err = s.SignOut(tx, d)
		}
	}
	return err
}

// AnnounceRoles tells token verifiers that an account's roles or state have changed. They apply new
// roles to tokens that are already issued, so it first signs out the devices that lack a second
// factor which the account now needs.
func (s *Sessions) AnnounceRoles(tx *store.Tx, a core.Account) error {
	open, err := ListOpen(tx, a.ID)
	if err != nil {
		return err
	}
	for _, d := range open {
		if err = core.EnforceFactorPolicy(tx, a, d, core.Entry{}); errors.As(err, new(*core.Refusal)) {
			err = s.SignOut(tx, d)
		}
		if err != nil {
			return err
		}
	}
	return s.AnnounceAccount(tx, a.ID)
}

// AnnounceAccount tells token verifiers the status of an account, and ends the credentials that it may
// no longer issue. Call it, or AnnounceRoles, after every change of an account's state or owner, and
// after its deletion.
func (s *Sessions) AnnounceAccount(tx *store.Tx, account string) error {
	if err := s.reviewCredentials(tx, account); err != nil {
		return err
	}
	if err := status.RecordAccount(tx, account, s.core.Now()); err != nil {
		return err
	}
	return s.core.PublishChange(tx, account, "")
}

// AnnounceUnrecorded announces the accounts of status.ListUnrecorded.
func (s *Sessions) AnnounceUnrecorded(tx *store.Tx) error {
	unrecorded, err := status.ListUnrecorded(tx)
	for _, account := range unrecorded {
		if err == nil {
			err = s.AnnounceAccount(tx, account)
		}
	}
	return err
}
