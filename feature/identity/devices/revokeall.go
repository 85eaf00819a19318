package devices

import (
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/issuance"
	"github.com/sotto-edge/sotto/feature/identity/status"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// endEnrollmentTokens replaces each digest with the ID, which no token matches. Deleting the tokens would
// also end their enrollments, and could block every device of the organization at once.
var endEnrollmentTokens = core.Domain.Query(`UPDATE id_enrollment_token SET digest = id WHERE issuer = ?`)

// RevokeIssued signs out all devices of an account, and revokes everything that it has issued at any
// service. The caller writes the audit record.
func (s *Sessions) RevokeIssued(tx *store.Tx, account string) error {
	now := s.core.Now()
	if err := status.RecordRevocation(tx, account, now); err != nil {
		return err
	}
	known, err := store.All(tx, listKnownDevices, []any{account}, core.ScanDevice)
	if err != nil {
		return err
	}
	// The time alone would miss what a device issues before a verifier learns of its sign-out.
	for _, d := range known {
		if d.Closed != 0 && now.Sub(store.Time(d.Closed)) > issuer.EndedDeviceRetention {
			continue
		}
		record := issuer.DeviceStatus{ID: grant.FormatRevocationID(d.ID), Wiped: true, Until: now.Add(revocationRetention)}
		if err := status.RecordDevice(tx, record, now); err != nil {
			return err
		}
	}
	if _, err := issuance.DeleteCodesBy(tx, account); err != nil { // in one statement, because an import issues many
		return err
	}
	if _, err := tx.Exec(endEnrollmentTokens, account); err != nil {
		return err
	}
	if err := s.endCredentials(tx, account, grant.Revoked, func(c issuance.Credential) bool { return !c.IsRevoked() }); err != nil {
		return err
	}
	return s.SignOutAll(tx, account, "")
}
