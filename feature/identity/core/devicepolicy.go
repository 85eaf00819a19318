package core

import (
	"errors"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Values of DevicePolicy.Unmanaged.
const (
	UnmanagedAllow    = "allow"
	UnmanagedRestrict = "restrict"
	UnmanagedBlock    = "block"
)

// CauseUnmanaged refuses a sign-in or a session of a device that is not enrolled.
const CauseUnmanaged Cause = "device is not managed"

var (
	selectDevicePolicy = Domain.Query(`SELECT lock_seconds, unmanaged FROM id_device_policy WHERE organisation = ?`)
	countEnrollments   = Domain.Query(`SELECT count(*) FROM id_enrollment e JOIN id_enrollment_token t ON t.id = e.token
		WHERE e.thumbprint = ? AND t.organisation = ?`)
)

// DevicePolicy is what an organization requires of its users' devices. It is not part of
// policy.Policy, which older clients replace without the members that they do not know.
type DevicePolicy struct {
	LockSeconds int64  `json:"lockSeconds" minimum:"0" maximum:"86400" doc:"Seconds of inactivity after which the application needs a PIN or a passkey, at least 30; 0 means no lock."`
	Unmanaged   string `json:"unmanaged" enum:"allow,restrict,block" doc:"Access of devices that are not enrolled: full, without copying and downloads, or none."`
}

// ReadDevicePolicy returns the device policy of an organization.
func ReadDevicePolicy(tx *store.Tx, organisation string) (p DevicePolicy, err error) {
	if err = tx.One(selectDevicePolicy, []any{organisation}, &p.LockSeconds, &p.Unmanaged); errors.Is(err, store.ErrNone) {
		return DevicePolicy{Unmanaged: UnmanagedAllow}, nil
	}
	return p, err
}

// isManaged reports whether a device key is enrolled in an organization.
func isManaged(tx *store.Tx, organisation, thumbprint string) (bool, error) {
	var n int
	err := tx.One(countEnrollments, []any{thumbprint, organisation}, &n)
	return n > 0, err
}

// ResolveDevicePolicy returns the policy as it applies to one device. Bots and integrations are exempt.
func ResolveDevicePolicy(tx *store.Tx, a Account, d Device) (DevicePolicy, error) {
	if IsBot(a.ID) || d.IsIntegration() {
		return DevicePolicy{Unmanaged: UnmanagedAllow}, nil
	}
	p, err := ReadDevicePolicy(tx, a.Organisation)
	if err != nil || p.Unmanaged == UnmanagedAllow {
		return p, err
	}
	managed, err := isManaged(tx, a.Organisation, d.Thumbprint)
	if managed {
		p.Unmanaged = UnmanagedAllow
	}
	return p, err
}

// EnforceDevicePolicy refuses a device that the policy blocks, with the given response.
func EnforceDevicePolicy(tx *store.Tx, a Account, d Device, e Entry, response func() *problem.Problem) error {
	if p, err := ResolveDevicePolicy(tx, a, d); err != nil || p.Unmanaged != UnmanagedBlock {
		return err
	}
	return Refuse(e, CauseUnmanaged, response())
}

// RequireUnrestricted refuses a caller whose device the policy restricts. Call it before issuing a
// credential for a program, which would be exempt from the policy.
func (c *Caller) RequireUnrestricted(tx *store.Tx, e Entry) error {
	if c.Operator {
		return nil
	}
	if p, err := ResolveDevicePolicy(tx, c.Account, c.Device); err != nil || p.Unmanaged == UnmanagedAllow {
		return err
	}
	return Refuse(e, CauseUnmanaged, httpapi.RefuseRestricted())
}

// errUnmanagedSession keeps the code on which clients end a session, and has the cause in its type.
func errUnmanagedSession() *problem.Problem {
	p := Unauthorized()
	p.Type, p.Detail, p.Hint = "/problems/device-unmanaged", "the organization admits only managed devices", "sign in on a device that has its enrollment token"
	return p
}
