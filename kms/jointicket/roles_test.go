package jointicket

import (
	"bytes"
	"crypto/x509"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/test/lab/must"
)

var roles = Roles{statement.Resource, "challenge", []Moderator{{"u_bob@example.org", true}}}

func issueRolesFromNewKMS(t testing.TB) ([]byte, channel.Trust) {
	chain, signer, err := channel.SelfSigned("example.org", time.Now().Add(-time.Hour), time.Now().Add(time.Hour))
	must.Succeed(t, err)
	trust := channel.Trust{Domain: "example.org", Roots: x509.NewCertPool()}
	trust.Roots.AddCert(must.Get(x509.ParseCertificate(chain[0]))(t))
	return must.Get(IssueRoles(roles, chain, signer))(t), trust
}

func TestRolesAreBoundToTheirStatementAndKMS(t *testing.T) {
	ticket, trust := issueRolesFromNewKMS(t)
	if got := must.Get(VerifyRoles(roles.Resource, roles.Challenge, ticket, trust, time.Now()))(t); !slices.Equal(got, roles.Moderators) {
		t.Errorf("moderators: %v", got)
	}
	forged, _ := issueRolesFromNewKMS(t)
	for name, c := range map[string]struct {
		resource, challenge string
		ticket              []byte
	}{
		"resource":  {"x", roles.Challenge, ticket},
		"challenge": {roles.Resource, "x", ticket},
		"account":   {roles.Resource, roles.Challenge, bytes.Replace(ticket, []byte("u_bob"), []byte("u_eve"), 1)},
		"role":      {roles.Resource, roles.Challenge, bytes.Replace(ticket, []byte(":true"), []byte(":false"), 1)},
		"KMS":       {roles.Resource, roles.Challenge, forged},
	} {
		if _, err := VerifyRoles(c.resource, c.challenge, c.ticket, trust, time.Now()); err == nil {
			t.Errorf("accepted with another %s", name)
		}
	}
}

func FuzzVerifyRoles(f *testing.F) {
	ticket, trust := issueRolesFromNewKMS(f)
	f.Add(ticket)
	f.Fuzz(func(t *testing.T, encoded []byte) {
		if _, err := VerifyRoles("", "", encoded, trust, time.Now()); err == nil {
			t.Error("accepted for a statement that was never signed")
		}
	})
}
