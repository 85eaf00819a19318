package identity_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

// Verifiers apply a new role to tokens that are already issued, so a promotion must revoke the
// sessions that lack the second factor which the role requires.
func TestPromotionRevokesSingleFactorTokens(t *testing.T) {
	r, alice := startWithAdmin(t)
	r.addTOTP(alice)
	r.requireFactor(wire.RequiredForAdministrators)
	_, bob := r.join(alice, "bob")
	carolsDevice, carol := r.join(alice, "carol")
	_, dave := r.join(alice, "dave")
	r.addTOTP(carolsDevice)
	cases := []struct {
		session wire.Session
		role    string
		revoked bool
	}{{bob, "security", true}, {carol, "security", false}, {dave, "moderator", false}}
	for _, c := range cases {
		r.do(alice, http.MethodPut, "/v1/users/"+c.session.User.ID, wire.UserChange{Roles: &[]string{c.role}}, nil)
	}
	follower := issuer.Follow(issuer.Config{URL: "http://identity", Client: &http.Client{Transport: way{r.Open()}}, Now: r.clock.Now})
	if err := follower.Reach(r.Context()); err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		claims, err := follower.Verify(c.session.CloudToken, token.Cloud, r.clock.Now())
		if revoked := err != nil || follower.SignedOut(c.session.Device.ID); revoked != c.revoked {
			t.Errorf("%s: revoked %t, with the role %q; want %t", c.session.User.Name, revoked, claims.Role, c.revoked)
		}
	}
}

// The administrator who is kept for an outage of the provider normally does not sign in.
func TestInactivityKeepsTheLocalAdministrator(t *testing.T) {
	r, alice := startWithAdmin(t)
	p := startOIDC(r, alice)
	p.mustConfigure(alice, func(s *wire.ProviderSettings) { s.Mappings = []wire.GroupMapping{{Value: "it", Role: "admin"}} })
	p.mustSignIn(idClaims{"groups": []string{"it"}})
	session, err := alice.Session(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if w := r.operator(http.MethodPut, "/v1/users/"+session.User.ID, `{"roles":["admin"]}`); w.Code != http.StatusOK {
		t.Fatal(w.Body)
	}
	r.do(alice, http.MethodPut, "/v1/policies/"+domain,
		map[string]any{"signUp": "invitation", "guests": true, "meetings": "everybody", "sessionSeconds": 86400, "idleSeconds": 0, "inactiveDays": 30}, nil)
	r.clock.advance(31 * 24 * time.Hour)
	p.mustSignIn(idClaims{"groups": []string{"it"}})
	if err := r.Tidy(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := r.device().SignIn(t.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret}); err != nil {
		t.Errorf("the only administrator with a password: %v", err)
	}
}

func TestDirectoryDoesNotUndoALaterDisabling(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		c := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "IdP"})
		bob := c.send("POST", "/Users", `{"userName":"bob@example.org","active":false}`, 201)
		for _, state := range []string{"active", "disabled"} {
			r.do(alice, http.MethodPut, "/v1/users/"+bob, wire.UserChange{State: &state}, nil)
		}
		c.patch("/Users/"+bob, `{"op":"replace","path":"active","value":true}`, 200)
		r.expectAccounts(alice, "bob:bob:disabled")
	})
}

func TestOnlyOperatorsChooseAnotherOrganisationsLDAPServer(t *testing.T) {
	r, _ := startWithAdmin(t)
	var other struct{ Claim string }
	if err := json.Unmarshal(r.operator(http.MethodPost, "/v1/organisations", `{"domain":"other.example","name":"Other"}`).Body.Bytes(), &other); err != nil {
		t.Fatal(err)
	}
	admin := r.device()
	if _, err := admin.SignUp(t.Context(), wire.SignUp{Email: "olga@other.example", Name: "Olga", Password: secret, Code: other.Claim}); err != nil {
		t.Fatal(err)
	}
	// The directory is paused, so no connection is made.
	settings := wire.DirectorySettings{Name: "corp", Type: "ldap", Paused: true, LDAP: &wire.LDAPSettings{URL: "ldaps://one.invalid", BaseDN: "dc=other"}}
	r.refused(admin.Do(t.Context(), http.MethodPost, "/v1/directories", settings, nil), 403, "forbidden")

	encoded, _ := json.Marshal(settings)
	var d wire.DirectoryConnection
	w := r.operator(http.MethodPost, "/v1/directories?organisation=other.example", string(encoded))
	if err := json.Unmarshal(w.Body.Bytes(), &d); err != nil || w.Code != http.StatusCreated {
		t.Fatal(w.Body)
	}
	settings.LDAP.UserFilter = "(uid=*)"
	r.do(admin, http.MethodPut, "/v1/directories/"+d.ID, settings, nil)
	settings.LDAP.URL = "ldaps://two.invalid"
	r.refused(admin.Do(t.Context(), http.MethodPut, "/v1/directories/"+d.ID, settings, nil), 403, "forbidden")
}

func TestReleaseNameWithProvider(t *testing.T) {
	each(t, func(r *rig) {
		_, settings := startIDP(r)
		settings.OIDC = &wire.OIDCSettings{Issuer: "https://id.invalid", ClientID: "sotto", ClientSecret: "client-secret"}
		encoded, _ := json.Marshal(settings)
		if w := r.operator(http.MethodPost, "/v1/providers", string(encoded)); w.Code != http.StatusCreated {
			r.Fatal(w.Body)
		}
		if err := identity.ReleaseName(r.Context(), r.store, domain); err != nil {
			r.Error(err)
		}
	})
}

func TestInvitationRolesAreAudited(t *testing.T) {
	r, alice := startWithAdmin(t)
	r.join(alice, "carol", "compliance")
	if !slices.ContainsFunc(r.rows(), func(row wire.Record) bool {
		return row.Event == "invitation.roles" && row.Object == "carol@"+domain+": compliance"
	}) {
		t.Errorf("audit log: %+v", r.rows())
	}
}
