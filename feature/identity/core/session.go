package core

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// DeviceColumns are the columns that ScanDevice reads.
const DeviceColumns = `id, account, proof, name, created, seen, ends, generation, rotated, closed, provider_seen`

var (
	getDevice          = Domain.Query(`SELECT ` + DeviceColumns + ` FROM id_device WHERE id = ?`)
	selectAssurance    = Domain.Query(`SELECT multi_factor, confirmed FROM id_device_assurance WHERE device = ?`)
	selectFactorPolicy = Domain.Query(`SELECT required FROM id_factor_policy WHERE organisation = ?`)
)

// CauseSingleFactor refuses a sign-in or session without a required second factor.
const CauseSingleFactor Cause = "second factor is required"

// ApplicationDevicePrefix starts the ID of the device of an OAuth grant. A grant is an approval with
// scopes and one such device, and ends when that device is signed out.
const ApplicationDevicePrefix = token.IntegrationDevicePrefix + "o_"

// Device is a row of id_device: the session of one key. Times are in microseconds.
type Device struct {
	ID, Account, Thumbprint, Name string
	Created, Seen, Ends           int64
	Generation, Rotated, Closed   int64
	// ProviderSeen is when an identity provider last authenticated the user. It is negative if the
	// session did not begin with single sign-on, and 0 if that is not recorded.
	ProviderSeen int64

	Scope string // of the next tokens of an OAuth grant; not stored
}

// IsIntegration reports whether the device belongs to a program that acts for the account.
func (d Device) IsIntegration() bool {
	return strings.HasPrefix(d.ID, token.IntegrationDevicePrefix)
}

// IsApplication reports whether the device belongs to an OAuth grant.
func (d Device) IsApplication() bool { return strings.HasPrefix(d.ID, ApplicationDevicePrefix) }

// ScanDevice reads DeviceColumns.
func ScanDevice(r store.Row) (d Device, err error) {
	err = r.Scan(&d.ID, &d.Account, &d.Thumbprint, &d.Name, &d.Created, &d.Seen, &d.Ends, &d.Generation, &d.Rotated, &d.Closed, &d.ProviderSeen)
	return d, err
}

// FindDevice returns a device, even one that is signed out, or store.ErrNone.
func FindDevice(tx *store.Tx, id string) (Device, error) {
	return QueryOne(tx, getDevice, ScanDevice, id)
}

// VerifySession returns a signed-in device with its account and policy, or a refusal. It sets the
// organisation, actor and device of e.
func VerifySession(tx *store.Tx, device string, e *Entry) (d Device, a Account, p policy.Policy, err error) {
	d, err = FindDevice(tx, device)
	if err == nil {
		e.Actor, e.Device = d.Account, d.ID
		a, err = FindAccount(tx, d.Account)
	}
	if errors.Is(err, store.ErrNone) {
		return d, a, p, Refuse(*e, CauseSignedOut, Unauthorized())
	} else if err != nil {
		return d, a, p, err
	}
	e.Organisation = a.Organisation
	switch {
	case a.State != Active:
		return d, a, p, Refuse(*e, CauseDisabled, Unauthorized())
	case d.Closed != 0:
		return d, a, p, Refuse(*e, CauseSignedOut, Unauthorized())
	}
	o, err := FindOrganisation(tx, a.Organisation)
	if err == nil {
		p, err = ParsePolicy(o.Policy)
	}
	if err == nil {
		err = EnforceFactorPolicy(tx, a, d, *e)
	}
	if err == nil {
		err = EnforceDevicePolicy(tx, a, d, *e, errUnmanagedSession)
	}
	return d, a, p, err
}

// Assurance is what the user of a device has proved.
type Assurance struct {
	MultiFactor bool
	Confirmed   int64 // time of the sign-in or of the last reauthentication
}

// ReadAssurance returns what the user of a device has proved.
func ReadAssurance(tx *store.Tx, d Device) (out Assurance, err error) {
	if err = tx.One(selectAssurance, []any{d.ID}, &out.MultiFactor, &out.Confirmed); errors.Is(err, store.ErrNone) {
		return Assurance{Confirmed: d.Created}, nil
	}
	return out, err
}

// ReadFactorPolicy returns the second-factor policy of an organisation.
func ReadFactorPolicy(tx *store.Tx, organisation string) (p wire.SecondFactorPolicy, err error) {
	if p.Required, err = QueryOne(tx, selectFactorPolicy, ScanText, organisation); errors.Is(err, store.ErrNone) {
		return wire.SecondFactorPolicy{Required: wire.RequiredForNone}, nil
	}
	return p, err
}

// IsFactorRequired reports whether the policy requires a second factor of an account.
func IsFactorRequired(tx *store.Tx, a Account) (bool, error) {
	p, err := ReadFactorPolicy(tx, a.Organisation)
	return RequiresFactor(p, a), err
}

// RequiresFactor is IsFactorRequired for a policy that has been read.
func RequiresFactor(p wire.SecondFactorPolicy, a Account) bool {
	return p.Required == wire.RequiredForEveryone || p.Required == wire.RequiredForAdministrators && IsPrivileged(a)
}

// IsPrivileged reports whether an account has an administrative role.
func IsPrivileged(a Account) bool {
	return slices.ContainsFunc(a.Roles, func(role policy.Role) bool { return role != policy.Member && role != policy.Moderator })
}

// EnforceFactorPolicy refuses a session that began without a second factor if the account now needs
// one, because the policy or its roles have changed. Bots and integrations have no user to ask.
func EnforceFactorPolicy(tx *store.Tx, a Account, d Device, e Entry) error {
	if IsBot(a.ID) || d.IsIntegration() {
		return nil
	}
	if required, err := IsFactorRequired(tx, a); err != nil || !required {
		return err
	}
	if proved, err := ReadAssurance(tx, d); err != nil || proved.MultiFactor {
		return err
	}
	return Refuse(e, CauseSingleFactor, problem.New(http.StatusUnauthorized, "the organisation now requires a second factor", "sign in again"))
}
