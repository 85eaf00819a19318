package issuer

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
)

// FindEnd returns why the account or the device of a lineage has ended it, or "". It checks neither
// roles nor the lineage's grant.
func (s *Statuses) FindEnd(ctx context.Context, l grant.Lineage) grant.Cause {
	account, issued := s.Account(l.Account), time.UnixMilli(l.IssuedAt)
	switch revocation := s.Device(grant.FormatRevocationID(l.Device)); {
	case s.Device(l.Device) == DeviceWiped:
		return grant.DeviceWiped
	case account.Revoked.After(issued) || revocation == DeviceWiped:
		return grant.Revoked
	case l.Binding == grant.BindSignIns && account.IsBot() && account.State != AccountGone:
		// A bot's webhooks pause and resume with its key, so the sign-out that is part of a pause does not count.
		if account.IsActive() && account.SignedOut.After(account.Disabled) && account.WasSignedOutSince(issued, l.Device) {
			return grant.SignedOut
		}
	case account.WasDisabledSince(issued):
		return grant.AccountEnded
	case l.Binding == grant.BindDevice && s.IsKeySignedOut(ctx, l.Device),
		l.Binding == grant.BindSignIns && account.WasSignedOutSince(issued, l.Device):
		return grant.SignedOut
	case l.Binding == grant.BindAccount && revocation != DeviceActive:
		return grant.Revoked
	}
	return ""
}
