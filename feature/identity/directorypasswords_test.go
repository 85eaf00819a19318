package identity_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/slapdtest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func (r *rig) joinAsOperator() device {
	var invitation struct{ Code string }
	response := r.operator(http.MethodPost, "/v1/invitations", `{"email":"otto@example.org","roles":["member","operator"]}`)
	must.Succeed(r, json.Unmarshal(response.Body.Bytes(), &invitation))
	d := r.device()
	must.Get(d.SignUp(r.Context(), wire.SignUp{Email: "otto@example.org", Name: "Otto", Password: secret, Code: invitation.Code}))(r)
	return d
}

func TestOnlyOperatorsChoosePasswordServers(t *testing.T) {
	r, admin := startWithAdmin(t)
	operator := r.joinAsOperator()
	original := wire.LDAPSettings{URL: "ldap://localhost:1", BaseDN: "dc=example", IDAttribute: "uid", PasswordSignIn: new(true)}
	settings := wire.DirectorySettings{Name: "corp", Type: "ldap", Paused: true, LDAP: &original}
	r.refused(admin.Do(r.Context(), http.MethodPost, "/v1/directories", settings, nil), 403, "password_servers_restricted")
	var d wire.DirectoryConnection
	r.do(operator, http.MethodPost, "/v1/directories", settings, &d)
	path := "/v1/directories/" + d.ID
	for _, change := range []func(){
		func() { original.URL = "ldap://localhost:2" },
		func() { original.FallbackURLs = new("ldap://localhost:3") },
		func() { original.PinnedCertificates = new(strings.Repeat("ab", 32)) },
		func() { original.UserFilter = "(ou=other)" },
		func() { original.IDAttribute = "" },
	} {
		code := d.ConfirmationCode
		change()
		r.refused(admin.Do(r.Context(), http.MethodPut, path, settings, nil), 403, "password_servers_restricted")
		if r.do(operator, http.MethodPut, path, settings, &d); d.ConfirmationCode == code {
			t.Errorf("the code was kept for %+v", original)
		}
	}
	code := d.ConfirmationCode
	original.UserFilter, original.IntervalSeconds = "", 600
	if r.do(admin, http.MethodPut, path, settings, &d); d.ConfirmationCode != code {
		t.Error("a routine edit changed the code")
	}
	original.PinnedCertificates, original.Plaintext = new(""), true
	r.refused(operator.Do(r.Context(), http.MethodPut, path, settings, nil), 400, "bad_request")
	original.PasswordSignIn = new(false)
	r.do(admin, http.MethodPut, path, settings, nil)
}

func TestDirectoryUpdateKeepsOmittedSettings(t *testing.T) {
	r, _ := startWithAdmin(t)
	operator := r.joinAsOperator()
	save := func(method, path string, l wire.LDAPSettings) (d wire.DirectoryConnection) {
		l.URL, l.BaseDN = "ldap://localhost:1", "dc=example"
		r.do(operator, method, "/v1/directories"+path, wire.DirectorySettings{Name: "corp", Type: "ldap", Paused: true, LDAP: &l}, &d)
		return d
	}
	key, template := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), new(x509.Certificate)
	certificate := must.Get(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))(t)
	created := save(http.MethodPost, "", wire.LDAPSettings{
		FallbackURLs: new("ldap://localhost:2"), PinnedCertificates: new(strings.Repeat("ab", 32)), PasswordSignIn: new(true),
		ClientCertificate: new(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}))),
		ClientKey:         string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must.Get(x509.MarshalPKCS8PrivateKey(key))(t)})),
	})
	kept := save(http.MethodPut, "/"+created.ID, wire.LDAPSettings{})
	if !reflect.DeepEqual(kept.LDAP, created.LDAP) || kept.ConfirmationCode != created.ConfirmationCode {
		t.Errorf("got %+v, want %+v", kept.LDAP, created.LDAP)
	}
	empty := wire.LDAPSettings{FallbackURLs: new(""), PinnedCertificates: new(""), ClientCertificate: new(""), PasswordSignIn: new(false)}
	if l := save(http.MethodPut, "/"+created.ID, empty).LDAP; l.FallbackURLs != nil || l.PinnedCertificates != nil || l.ClientCertificate != nil || l.PasswordSignIn != nil {
		t.Errorf("not cleared: %+v", l)
	}
}

func TestLDAPEntriesWithoutID(t *testing.T) {
	suite.Require(t, suite.Integration)
	r, admin := startWithAdmin(t)
	server := slapdtest.Start(t, slapdtest.User("bob", "bob@"+domain, "employeeNumber: 7")+slapdtest.User("carol", "carol@"+domain)+
		slapdtest.Group("demo", slapdtest.UserDN("bob")))
	synchronize := func(attribute string) *wire.SyncReport {
		var d wire.DirectoryConnection
		r.do(admin, http.MethodPost, "/v1/directories", wire.DirectorySettings{Name: attribute, Type: "ldap", Paused: true, LDAP: &wire.LDAPSettings{
			URL: server.URL, CACertificates: server.CA, BaseDN: slapdtest.Suffix, IDAttribute: attribute,
		}}, &d)
		r.do(admin, http.MethodPost, "/v1/directories/"+d.ID+"/sync", wire.SyncRequest{}, &d)
		return d.LastSync
	}
	if got := synchronize("employeeNumber"); got.Outcome != wire.SyncSucceeded || got.Created != 1 || got.ProblemCount != 2 || got.Problems[0].Subject != slapdtest.UserDN("carol") {
		t.Errorf("%+v", got)
	}
	if got := synchronize("roomNumber"); got.Outcome != wire.SyncFailed {
		t.Errorf("no user has an ID: %+v", got)
	}
}

func TestDirectoryPasswords(t *testing.T) {
	suite.Require(t, suite.Integration)
	each(t, func(r *rig) {
		const password = slapdtest.Password
		formatUser := func(uid string) string { return slapdtest.User(uid, uid+"@"+domain, "userPassword: "+password) }
		server := slapdtest.Start(r.T, formatUser("adam")+formatUser("bob")+formatUser("carol"), "allow bind_anon_dn")
		relay := slapdtest.StartRelay(r.T, strings.TrimPrefix(server.URL, "ldap://"))
		ctx, alice := r.Context(), r.first()
		r.join(alice, "adam", "admin")
		_, bob := r.join(alice, "bob")
		var d wire.DirectoryConnection
		r.do(r.joinAsOperator(), http.MethodPost, "/v1/directories", wire.DirectorySettings{Name: "corp", Type: "ldap", Paused: true, AdoptExisting: true, LDAP: &wire.LDAPSettings{
			URL: "ldap://" + relay.Address, CACertificates: server.CA, BaseDN: slapdtest.Suffix, PasswordSignIn: new(true),
		}}, &d)
		r.do(alice, http.MethodPost, "/v1/directories/"+d.ID+"/sync", wire.SyncRequest{}, nil)
		signIn := func(on device, name, password string) string {
			r.Helper()
			return must.Get(on.SignIn(ctx, wire.SignIn{Email: name + "@" + domain, Password: password}))(r).KMSToken
		}
		expectRefusal := func(name, password string, status int, code string) {
			r.Helper()
			_, err := r.device().SignIn(ctx, wire.SignIn{Email: name + "@" + domain, Password: password})
			r.refused(err, status, code)
		}

		// An account that was in use needs its own confirmation, besides that of the directory.
		carol, code := r.device(), confirmation.NormalizeCode(d.ConfirmationCode)
		first := signIn(carol, "carol", password)
		r.expectCause(first, confirmation.Provider)
		r.expectCause(first, "", code)
		r.expectCause(signIn(r.device(), "bob", password), confirmation.Link, code)
		signIn(r.device(), "adam", password)
		for _, wrong := range []string{"", "\x00", secret} {
			expectRefusal("bob", wrong, 401, wire.CodeSignIn)
		}
		r.refused(alice.Do(ctx, http.MethodPost, "/v1/users/"+bob.User.ID+"/reset", nil, nil), 409, wire.CodePasswordManaged)
		r.refused(carol.Do(ctx, http.MethodPut, "/v1/me/password", wire.PasswordChange{Password: password, NewPassword: secret}, nil), 409, wire.CodePasswordManaged)

		r.clock.advance(time.Hour)
		r.refused(carol.Do(ctx, http.MethodPost, "/v1/me/reauthentication", map[string]string{"password": secret}, nil), 403, wire.CodePassword)
		r.do(carol, http.MethodPost, "/v1/me/reauthentication", map[string]string{"password": password}, nil)
		r.addTOTP(carol)
		expectRefusal("carol", password, 403, wire.CodeSecondFactorRequired)

		// An outage is not counted, and spares an administrator's local password.
		relay.Closes.Store(true)
		limit := relay.Limit.Swap(0)
		for range 11 {
			expectRefusal("bob", password, 503, wire.CodeDirectoryUnavailable)
		}
		signIn(r.device(), "adam", secret)
		relay.Limit.Store(limit)
		signIn(r.device(), "bob", password)

		before := relay.Connections.Load()
		for range 12 {
			expectRefusal("bob", "guess", 401, wire.CodeSignIn)
		}
		if expectRefusal("bob", password, 401, wire.CodeSignIn); relay.Connections.Load() != before+10 {
			r.Errorf("%d guesses reached the directory", relay.Connections.Load()-before)
		}

		// Another entry with the same name is another person.
		server.Modify(r.T, "dn: "+slapdtest.UserDN("adam")+"\nchangetype: delete\n\n"+formatUser("adam"))
		expectRefusal("adam", password, 401, wire.CodeSignIn)
	})
}
