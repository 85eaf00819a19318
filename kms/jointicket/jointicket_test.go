package jointicket

import (
	"crypto/x509"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/test/lab/must"
)

var statement = Statement{"kms://example.org/resources/1", "u_bob@example.org", "challenge"}

func issueFromNewKMS(t testing.TB) ([]byte, channel.Trust) {
	chain, signer, err := channel.SelfSigned("example.org", time.Now().Add(-time.Hour), time.Now().Add(time.Hour))
	must.Succeed(t, err)
	trust := channel.Trust{Domain: "example.org", Roots: x509.NewCertPool()}
	trust.Roots.AddCert(must.Get(x509.ParseCertificate(chain[0]))(t))
	return must.Get(Issue(statement, chain, signer))(t), trust
}

func TestTicketIsBoundToItsStatementAndKMS(t *testing.T) {
	ticket, trust := issueFromNewKMS(t)
	must.Succeed(t, Verify(statement, ticket, trust, time.Now()))
	s := statement
	for _, other := range []Statement{{"x", s.Account, s.Challenge}, {s.Resource, "x", s.Challenge}, {s.Resource, s.Account, "x"}} {
		if Verify(other, ticket, trust, time.Now()) == nil {
			t.Errorf("accepted for %v", other)
		}
	}
	if forged, _ := issueFromNewKMS(t); Verify(statement, forged, trust, time.Now()) == nil {
		t.Error("accepted from another KMS")
	}
}

func FuzzVerify(f *testing.F) {
	ticket, trust := issueFromNewKMS(f)
	f.Add(ticket)
	f.Fuzz(func(t *testing.T, encoded []byte) {
		if Verify(Statement{}, encoded, trust, time.Now()) == nil {
			t.Error("accepted for a statement that was never signed")
		}
	})
}
