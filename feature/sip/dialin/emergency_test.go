package dialin

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

func TestEmergencyPass(t *testing.T) {
	e, now := &emergencyRelay{signer: token.NewSigner(token.NewSeed()), users: issuer.NewStatuses()}, time.Now()
	other := &emergencyRelay{signer: token.NewSigner(token.NewSeed())}
	e.users.Apply(issuer.StatusPage{
		Last: 2, Devices: []issuer.DeviceStatus{{ID: "d_ended", Until: now.Add(time.Hour)}},
		Accounts: []issuer.AccountStatus{{ID: "u_disabled", State: issuer.AccountDisabled}},
	})
	old := e.signPass(emergencyPass{"u_ann", "d_1", now.AddDate(0, 0, -31)})
	if user, err := e.verifyPass(old); user != "u_ann" {
		t.Errorf("a valid pass names %q: %v", user, err)
	}
	for name, pass := range map[string]string{
		"empty":      "",
		"foreign":    other.signPass(emergencyPass{"u_ann", "d_1", now}),
		"expired":    e.signPass(emergencyPass{"u_ann", "d_1", now.Add(-passLifetime - time.Second)}),
		"signed out": e.signPass(emergencyPass{"u_ann", "d_ended", now}),
		"disabled":   e.signPass(emergencyPass{"u_disabled", "d_1", now}),
	} {
		if _, err := e.verifyPass(pass); err == nil {
			t.Errorf("%s: the pass was accepted", name)
		}
	}
}
