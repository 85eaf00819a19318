package ldapdir

import (
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/slapdtest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestAuthenticateFollowsThePasswordPolicy(t *testing.T) {
	suite.Require(t, suite.Integration)
	const policy = "cn=policy," + slapdtest.Suffix
	ldif := "dn: " + policy + "\nobjectClass: device\nobjectClass: pwdPolicy\ncn: policy\npwdAttribute: userPassword\npwdMustChange: TRUE\npwdMaxAge: 3600\n\n"
	states := map[Outcome]string{Accepted: "pwdReset: FALSE", PasswordMustChange: "pwdReset: TRUE", PasswordExpired: "pwdChangedTime: 20000101000000Z"}
	for outcome, state := range states {
		ldif += slapdtest.User(string(outcome), "", "userPassword: "+slapdtest.Password, "pwdPolicySubentry: "+policy, state)
	}
	server := slapdtest.Start(t, ldif)
	settings := wire.LDAPSettings{URL: server.URL, CACertificates: server.CA, BaseDN: slapdtest.Suffix, IDAttribute: "uid"}
	for outcome := range states {
		user := User{ID: string(outcome), UserName: string(outcome)}
		for password, want := range map[string]Outcome{slapdtest.Password: outcome, "guess": WrongPassword} {
			if got, err := new(Pool).Authenticate(t.Context(), settings, user, password); got != want {
				t.Errorf("%s with %q: got %s (%v), want %s", user.ID, password, got, err, want)
			}
		}
	}
}

// 389 Directory Server sends this control unrequested.
func TestPasswordExpiredControl(t *testing.T) {
	controls := []ldap.Control{&ldap.ControlVChuPasswordMustChange{MustChange: true}}
	for bind, want := range map[Outcome]Outcome{Accepted: PasswordMustChange, WrongPassword: PasswordExpired} {
		if got := applyPasswordPolicy(bind, controls); got != want {
			t.Errorf("%s: got %s, want %s", bind, got, want)
		}
	}
}
