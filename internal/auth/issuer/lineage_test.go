package issuer

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
)

func TestRevocationOfAllGrants(t *testing.T) {
	s, at := NewStatuses(), time.UnixMilli(2000)
	s.Apply(StatusPage{
		Accounts: []AccountStatus{{ID: "u_1", State: AccountActive, Revoked: at, Disabled: at}, {ID: "b_1", State: AccountDisabled, Revoked: at}},
		Devices:  []DeviceStatus{{ID: grant.FormatRevocationID("d_intruder"), Wiped: true}},
	})
	// A transfer would resume a grant with the cause AccountEnded.
	for l, want := range map[grant.Lineage]grant.Cause{
		{Account: "u_1", Device: "d_forgotten", IssuedAt: 1999, Binding: grant.BindRoles}: grant.Revoked,
		{Account: "u_1", Device: "d_intruder", IssuedAt: 2001, Binding: grant.BindRoles}:  grant.Revoked,
		{Account: "u_1", Device: "d_new", IssuedAt: 2001, Binding: grant.BindRoles}:       "",
		{Account: "b_1", IssuedAt: 1999, Binding: grant.BindSignIns}:                      grant.Revoked,
		{Account: "u_2", IssuedAt: 1999, Binding: grant.BindAccount}:                      "",
	} {
		if got := s.FindEnd(t.Context(), l); got != want {
			t.Errorf("%+v: got %q, want %q", l, string(got), string(want))
		}
	}
}
