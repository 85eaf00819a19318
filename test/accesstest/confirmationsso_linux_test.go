package accesstest

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// startProvider adds an OIDC provider, whose authorization codes are the ID tokens. signIn connects a
// new device through it.
func (l *confirmationLab) startProvider() (p wire.Provider, signIn func(subject string) confirmationDevice) {
	const origin = "https://meet.example.org"
	t, routes := l.t, http.NewServeMux()
	server, signingKey := httptest.NewTLSServer(routes), must.Get(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)
	t.Cleanup(server.Close)
	routes.HandleFunc("/.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"issuer": "%s", "authorization_endpoint": "%[1]s/authorize", "token_endpoint": "%[1]s/token", "jwks_uri": "%[1]s/keys",
			"id_token_signing_alg_values_supported": ["ES256"]}`, server.URL)
	})
	routes.HandleFunc("/keys", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: signingKey.Public()}}})
	})
	routes.HandleFunc("/token", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"id_token": %q}`, r.PostFormValue("code"))
	})
	must.Succeed(t, l.Admin.Identity().Do(l.ctx, http.MethodPost, "/v1/providers", wire.ProviderSettings{
		Name: "Example ID", Enabled: true, PrivateNetwork: true, MailDomains: []string{"mail.example"}, Origins: []string{origin},
		CACertificates: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})),
		OIDC:           &wire.OIDCSettings{Issuer: server.URL, ClientID: "sotto", ClientSecret: "secret"},
	}, &p))
	signer := must.Get(jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: signingKey}, nil))(t)
	transport := unixsock.Transport(filepath.Join(datadir.Identity(l.DataDir), datadir.IdentityAdminSocket))
	return p, func(subject string) confirmationDevice {
		key, _ := l.generateKey()
		post := func(path string, in, out any) {
			r := must.Get(http.NewRequest(http.MethodPost, "http://identity"+path, bytes.NewReader(must.Get(json.Marshal(in))(t))))(t)
			r.Header.Set("Content-Type", "application/json")
			r.Header.Set(dpop.Header, must.Get(dpop.Prove(key, dpop.Request{Method: r.Method, URL: "identity://localhost" + path}, time.Now()))(t))
			response := must.Get(transport.RoundTrip(r))(t)
			if must.Succeed(t, json.NewDecoder(response.Body).Decode(out), response.Body.Close()); response.StatusCode >= http.StatusBadRequest {
				t.Fatalf("%s: %s", path, response.Status)
			}
		}
		var flow wire.SSOFlow
		post("/v1/sso/flows", wire.SSOStart{Email: l.email, Origin: origin}, &flow)
		query := must.Get(url.Parse(flow.URL))(t).Query()
		claims := fmt.Appendf(nil, `{"iss": %q, "aud": %q, "exp": %d, "nonce": %q, "sub": %q}`, server.URL, query.Get("client_id"), time.Now().Add(time.Hour).Unix(), query.Get("nonce"), subject)
		code := must.Get(must.Get(signer.Sign(claims))(t).CompactSerialize())(t)
		var result wire.SSOResult
		post("/v1/sso/responses", wire.SSOResponse{Flow: flow.Flow, Response: url.Values{"code": {code}, "state": {flow.State}}.Encode()}, &result)
		return l.connect(key, func(_ context.Context, c *identity.Client) error {
			c.Use(*result.Session)
			return nil
		})
	}
}

// I10: neither a link nor the settings of a provider let an administrator read as the member.
func TestLinkAndProviderNeedConfirmation(t *testing.T) {
	suite.Require(t, suite.Access)
	l := startConfirmationLab(t)
	officers, laptop := must.Get(l.OfficerFiles(l.ctx))(t), l.signIn("")
	provider, signIn := l.startProvider()
	confirmProvider := func(officer int) error {
		_, err := l.runSignIns("confirm-change", provider.ConfirmationCode, "--officer-file", officers[officer])
		return err
	}
	saveProvider := func() {
		must.Succeed(t, l.Admin.Identity().Do(l.ctx, http.MethodPut, "/v1/providers/"+provider.ID, provider.Settings, &provider))
	}
	must.Succeed(t, confirmProvider(0), confirmProvider(1))

	if out := must.Get(l.Ctl(l.ctx, "sso", "link", provider.ID, l.email, "alice-1"))(t); !strings.Contains(out, "officer") {
		t.Errorf("the administrator is not told: %s", out)
	}
	phone := signIn("alice-1")
	must.Succeed(t, laptop.confirm(phone.expectWaiting()), phone.readHistory(), signIn("alice-1").readHistory())

	provider.Settings.Name, provider.Settings.OIDC.ClientSecret = "Renamed", "rotated"
	saveProvider()
	must.Succeed(t, signIn("alice-1").readHistory())

	provider.Settings.OIDC.ClientID, provider.Settings.OIDC.ClientSecret = "another", "secret"
	saveProvider()
	tablet, forged := signIn("alice-1"), signIn("alice-1")
	must.Succeed(t, phone.confirm(tablet.expectWaiting()), tablet.readHistory(), confirmProvider(0))
	l.expectRefusal("the same officer twice", confirmProvider(0), "officer")
	forged.expectWaiting()

	// Confirming the current settings does not confirm a sign-in under earlier ones.
	provider.Settings.OIDC.ClientID, provider.Settings.OIDC.ClientSecret = "third", "secret"
	saveProvider()
	tablet = signIn("alice-1")
	tablet.expectWaiting()
	must.Succeed(t, confirmProvider(0), confirmProvider(1), tablet.readHistory())
	forged.expectWaiting()

	must.Get(l.Ctl(l.ctx, "sso", "unlink", provider.ID, l.email))(t)
	must.Get(l.Ctl(l.ctx, "sso", "link", provider.ID, l.email, "administrator"))(t)
	signIn("administrator").expectWaiting()
}

func TestConnectionTestsReportConfirmation(t *testing.T) {
	suite.Require(t, suite.Access)
	l := startConfirmationLab(t)
	officers := must.Get(l.OfficerFiles(l.ctx))(t)
	provider, _ := l.startProvider()
	var directory wire.DirectoryConnection
	added := must.Get(l.Ctl(l.ctx, "--json", "directories", "add", "ldap", "corp", "--paused",
		"--ldap-url", strings.Replace(provider.Settings.OIDC.Issuer, "https:", "ldaps:", 1), "--base-dn", "dc=example", "--password-sign-in"))(t)
	must.Succeed(t, json.Unmarshal([]byte(added), &directory))
	for _, c := range []struct{ command, id, code string }{
		{"sso", provider.ID, provider.ConfirmationCode},
		{"directories", directory.ID, directory.ConfirmationCode},
	} {
		expect := func(want string) {
			t.Helper()
			// The other checks may fail.
			if out, err := l.Ctl(l.ctx, c.command, "test", c.id); !strings.Contains(fmt.Sprint(out, err), want) {
				t.Errorf("%s test: want %q, got %s, %v", c.command, want, out, err)
			}
		}
		for _, officer := range officers[:2] {
			expect("confirm-change " + c.code)
			must.Get(l.runSignIns("confirm-change", c.code, "--officer-file", officer))(t)
		}
		expect("the KMS accepts these settings")
	}
}
