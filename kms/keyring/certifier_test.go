package keyring_test

import (
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestConnectorsAreCertifiedAndFetchNothing(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx := start(t, e.Fresh(t), nil), t.Context()
		domain := user("alice").Domain
		chain, signer, err := channel.SelfSigned(domain, time.Unix(0, 0), time.Now().AddDate(10, 0, 0))
		must.Succeed(t, err)
		trust := connectorcert.Trust{Domain: domain, Roots: x509.NewCertPool()}
		trust.Roots.AddCert(must.Get(x509.ParseCertificate(chain[0]))(t))
		certifier := keyring.Certifier{Keyring: r.Keyring, Certificate: func() ([][]byte, crypto.Signer, error) { return chain, signer, nil }}
		expectRefusal := func(who wire.Caller, why string) {
			t.Helper()
			if _, err := certifier.CertifyConnector(ctx, who); status(t, err) != wire.StatusForbidden {
				t.Errorf("%s %s: %v", who.Service, why, err)
			}
		}
		space := r.space(user("alice"), wire.NewResource{})
		r.consent(keyring.Recorder)
		escrow := must.Get(r.CreateKeys(ctx, service(keyring.Recorder), 1, wire.URI{}))(t)[0]
		must.Succeed(t, r.TakeConsent(ctx, "operator", keyring.Recorder))
		expectRefusal(user("alice"), "is a user")

		for _, kind := range []keyring.Service{keyring.Index, keyring.Recorder, keyring.Telephone, keyring.Streaming, keyring.Captions} {
			who := service(kind)
			who.User = "account-" + string(kind)
			key, _, _ := ed25519.GenerateKey(nil)
			r.consent(kind)
			must.Succeed(t, r.AddAccount(ctx, keyring.Account{Name: who.User, Type: kind, Key: key, Officer: "olga"}))
			expectRefusal(who, "has one officer's approval")
			must.Succeed(t, r.AgreeAccount(ctx, "otto", who.User, key))
			if kind == keyring.Index {
				expectRefusal(who, "is not a connector")
				continue
			}
			c := must.Get(connectorcert.Parse(must.Get(certifier.CertifyConnector(ctx, who))(t)))(t)
			if err := c.Verify(trust, c.From, false); err != nil || c.Type != string(kind) || c.Account != who.User || !key.Equal(c.Key) || c.Until.Sub(c.From) != time.Hour {
				t.Errorf("%+v: %v", c.Statement, err)
			}
			for _, key := range []wire.URI{space.Current, escrow.URI} {
				r.refused(wire.StatusForbidden, who, key)
			}
			for _, resource := range []wire.URI{space.URI, escrow.Resource} {
				_, readErr := r.Resource(ctx, who, resource, wire.URI{})
				if _, err := r.ResourceKeys(ctx, who, resource, wire.Range{Count: 1}); status(t, err) != wire.StatusForbidden || status(t, readErr) != wire.StatusForbidden {
					t.Errorf("%s reads a resource: %v, %v", kind, err, readErr)
				}
			}
			if _, err := r.CreateKeys(ctx, who, 1, wire.URI{}); kind != keyring.Recorder && status(t, err) != wire.StatusForbidden {
				t.Errorf("%s creates a key: %v", kind, err)
			}
			mistyped := who
			mistyped.User = "account-index"
			expectRefusal(mistyped, "has an account of another type")
			must.Succeed(t, r.TakeConsent(ctx, "operator", kind))
			expectRefusal(who, "has lost the consent")
		}

		var certified []string
		for _, row := range r.rows() {
			if row.Event == "connector.certify" && row.Outcome == audit.Done {
				certified = append(certified, row.Service)
			}
		}
		if !slices.Equal(certified, []string{"recorder", "telephone", "streaming", "captions"}) {
			t.Errorf("audited: %q", certified)
		}
	})
}
