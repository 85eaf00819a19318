package identity_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

func TestSCIMFilters(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		c, other := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "IdP"}), r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "Other"})
		bob := c.send("POST", "/Users", `{"userName":"bob","emails":[{"type":"work","value":"user@example.org"},{"value":"Bob@home.example"}]}`, 201)
		r.clock.advance(time.Second)
		carol := c.send("POST", "/Users", `{"userName":"carol@example.org","active":false}`, 201)
		c.send("DELETE", "/Users/"+c.send("POST", "/Users", `{"userName":"dave@example.org"}`, 201), "", 204)
		c.send("POST", "/Groups", `{"displayName":"Équipe","externalId":"g1","members":[{"value":"`+bob+`"},{"value":"`+carol+`"}]}`, 201)
		c.send("POST", "/Groups", `{"displayName":"Empty"}`, 201)

		c.filter("/Users", `active eq false or emails pr`, 2)
		c.filter("/Groups", `not (members pr)`, 1)
		c.send("GET", "/Users?filter=userName+pr&startIndex=2&count=1", "", 200, carol, `"itemsPerPage":1`, `"totalResults":2`)
		c.send("GET", "/Users?filter=userName+eq+%22a;b%22", "", 200, `"totalResults":0`)
		c.send("GET", "/Users?filter=userName+eq+%22100%%22", "", 400, "invalidFilter")

		for scans := 0; ; scans++ {
			w, request := httptest.NewRecorder(), httptest.NewRequest("GET", "/scim/v2/Users?filter=title+pr", nil)
			request.Header.Set("Authorization", "Bearer "+c.Token)
			if r.ServeHTTP(w, request); w.Code == http.StatusTooManyRequests && w.Header().Get("Retry-After") != "" {
				break
			} else if scans > 1000 {
				r.Fatal("scans are not limited")
			}
		}
		// These need no scan.
		c.filter("/Users", `id eq "`+bob+`" and manager eq "`+carol+`"`, 0)
		c.filter("/Users", `emails[type eq "work"] eq "user@example.org"`, 1)
		c.filter("/Users", `userName eq "BOB" or id eq "`+bob+`" or id eq "`+carol+`"`, 2)
		c.filter("/Users", `emails.value eq "bob@HOME.example"`, 1)
		c.patch("/Users/"+bob, `{"op":"replace","path":"emails[value ew \".example\"].value","value":"new@home.example"}`, 200)
		c.filter("/Users", `emails eq "bob@home.example"`, 0)
		c.filter("/Users", `emails eq "new@home.example"`, 1)
		c.filter("/Groups", `displayName eq "éQUIPE" or displayName eq "empty"`, 2)
		c.filter("/Groups", `externalId eq "g1" and not (members eq "`+bob+`")`, 0)
		c.send("GET", "/Groups?filter=members+eq+%22"+bob+"%22", "", 200, carol)

		other.filter("/Users", `emails eq "new@home.example" or id eq "`+bob+`"`, 0)
		other.filter("/Users", `userName pr`, 0)
		r.clock.advance(time.Second)
		c.filter("/Users", `userName pr`, 2)

		before := r.clock.Now().UTC().Format(time.RFC3339)
		r.clock.advance(time.Second)
		c.send("DELETE", "/Users/"+bob, "", 204)
		c.filter("/Groups", `meta.lastModified gt "`+before+`"`, 1)
	})
}

func TestSCIMDoesNotRestoreAnErasedUser(t *testing.T) {
	r, alice := startWithAdmin(t)
	c := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "IdP"})
	create := func(name string) string {
		return c.send("POST", "/Users", `{"userName":"`+name+`@example.org","externalId":"70198"}`, 201)
	}
	removed := create("bob")
	c.send("DELETE", "/Users/"+removed, "", 204)
	r.do(alice, http.MethodDelete, "/v1/users/"+removed, nil, nil)
	forgotten := create("bob")
	c.send("DELETE", "/Users/"+forgotten, "", 204)
	c.send("POST", "/Users", `{"userName":"bob@example.org"}`, 201)
	if w := r.operator(http.MethodDelete, "/v1/custodians/"+forgotten+"?force=true", ""); w.Code != http.StatusNoContent {
		t.Fatal(w.Body)
	}
	if forgotten == removed || create("robert") == forgotten {
		t.Error("an erased account was restored")
	}
}

func TestSCIMSubAttributes(t *testing.T) {
	r, admin := startWithAdmin(t)
	c := r.addSCIMDirectory(admin, wire.DirectorySettings{Name: "IdP"})
	path := "/Users/" + c.send("POST", "/Users", `{"userName":"bob","name":{"givenName":"Bob","familyName":"Ito"},"emails":[{"type":"work","value":"bob@example.org"}]}`, 201)
	c.send("GET", path+"?attributes=name.GIVENNAME,emails.value", "", 200, `"name":{"givenName":"Bob"}`, `"emails":[{"value":"bob@example.org"}]`)
	c.send("GET", path+"?excludedAttributes=name.givenName", "", 200, `"name":{"familyName":"Ito"}`, `"type":"work"`)
	c.send("GET", path+"?attributes=name.givenName,name", "", 200, `"familyName"`, `"givenName"`)
}
