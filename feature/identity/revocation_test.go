package identity_test

import (
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

// A new authorization leaves the host tokens of the grant before it valid, until it is revoked.
func TestRevocationCoversReplacedGrants(t *testing.T) {
	eachWithOAuth(t, func(r *rig, alice device) {
		app := r.registerApp(alice, wire.GrantAuthorizationCode, "meetings")
		var tokens oauthReply
		var devices []string
		for range 2 {
			tokens = r.expectGranted(app.redeem(app.authorize(alice, "")), "meetings")
			var list struct{ Devices []struct{ ID string } }
			r.do(alice, http.MethodGet, "/v1/devices", nil, &list)
			for _, d := range list.Devices {
				if (token.Claims{Device: d.ID}).IsIntegration() {
					devices = append(devices, d.ID)
				}
			}
		}
		expect := func(want issuer.DeviceState) {
			statuses := r.followStatus("", r.Open())
			for _, id := range devices[:2] {
				if got := statuses.Device(grant.FormatRevocationID(id)); got != want {
					r.Errorf("%s: state %d, want %d", id, got, want)
				}
			}
		}
		expect(issuer.DeviceActive)
		app.post(oauth.RevocationPath, "token", tokens.RefreshToken)
		r.clock.advance(2 * issuer.EndedDeviceRetention)
		expect(issuer.DeviceEnded)
	})
}
