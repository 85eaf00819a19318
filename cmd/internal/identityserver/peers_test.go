package identityserver

import (
	"crypto"
	"crypto/x509"
	"errors"
	"net/http"
	"testing"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/kms/channel"
)

func TestPeerQueries(t *testing.T) {
	own := &directoryPeers{domain: "a.example", roots: x509.NewCertPool(), peers: map[string]directoryPeer{
		"b.example": {searches: rate.NewLimiter(0, 1)}, "c.example": {},
	}}
	newService := func(claimed, certified string, trusted bool) *directoryPeers {
		chain, signer, err := channel.SelfSigned(certified, time.Now().Add(-time.Hour), time.Now().Add(time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		if certificate, _ := x509.ParseCertificate(chain[0]); trusted {
			own.roots.AddCert(certificate)
		}
		return &directoryPeers{domain: claimed, certificate: func() ([][]byte, crypto.Signer, error) { return chain, signer, nil }}
	}
	partner := newService("b.example", "b.example", true)
	for _, c := range []struct {
		name     string
		from     *directoryPeers
		to, tail string
		status   int
	}{
		{"untrusted certificate", newService("b.example", "b.example", false), "a.example", "", http.StatusForbidden},
		{"certificate of another peer", newService("b.example", "c.example", true), "a.example", "", http.StatusForbidden},
		{"not a peer", newService("d.example", "d.example", true), "a.example", "", http.StatusForbidden},
		{"other recipient", partner, "c.example", "", http.StatusForbidden},
		{"modified", partner, "a.example", " ", http.StatusForbidden},
		{"valid", partner, "a.example", "", 0},
		{"beyond the limit", partner, "a.example", "", http.StatusTooManyRequests},
	} {
		signed, err := c.from.sign(wire.PeerQuery{To: c.to, Email: "alice@a.example"})
		if err != nil {
			t.Fatal(err)
		}
		signed.Query = append(signed.Query, c.tail...)
		status := 0
		if _, err := own.Verify(signed); err != nil {
			refusal, _ := errors.AsType[*problem.Problem](err)
			status = refusal.Status
		}
		if status != c.status {
			t.Errorf("%s: status %d, want %d", c.name, status, c.status)
		}
	}
	for mailDomain, want := range map[string]string{"b.example": "b.example", "mail.b.example": "b.example", "notb.example": "", "b.example.org": "", "": ""} {
		if got := own.FindPeer(mailDomain); got != want {
			t.Errorf("peer of %q: got %q, want %q", mailDomain, got, want)
		}
	}
}
