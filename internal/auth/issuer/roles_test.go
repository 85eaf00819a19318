package issuer

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

func TestIntegrationGainsNoRole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService()
		f := startFollower(t, s, Config{})
		for _, c := range []struct {
			audience                      token.Audience
			device, issued, changed, want string
		}{
			{token.Cloud, "d_1", "", Compliance, Compliance},
			{token.Cloud, "d_1", "role:admin amr:mfa", "role:security", "role:security amr:mfa"},
			{token.Cloud, "di_1", "", Compliance, ""},
			{token.Application, "di_2", Moderator, Moderator + " " + Compliance, Moderator},
			{token.Application, "di_2", Moderator, "", ""},
		} {
			text, err := s.signer.Sign(token.Claims{Audience: c.audience, Subject: "u_1", Device: c.device, Role: c.issued, Expires: time.Now().Add(time.Minute)})
			if err != nil {
				t.Fatal(err)
			}
			s.set(func() {
				s.entries = append(s.entries, Entry{Number: int64(len(s.entries) + 1), User: "u_1", Role: c.changed, Until: time.Now().Add(time.Hour)})
			})
			synctest.Wait()
			if claims, err := f.Verify(text, c.audience, time.Now()); err != nil || claims.Role != c.want {
				t.Errorf("%+v: role %q, %v", c, claims.Role, err)
			}
		}
	})
}
