package identity_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

func TestSCIMKeepsLeaversAccountFromSuccessor(t *testing.T) {
	r, alice := startWithAdmin(t)
	c := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "IdP"})
	const (
		okta1, okta2 = "00uAAAAAAAAAAAAAA1h7", "00uBBBBBBBBBBBBBB2h7"
		uuid1, uuid2 = "6f1d2c3e-0a4b-4c5d-8e9f-a0b1c2d3e4f5", "7f1d2c3e-0a4b-4c5d-8e9f-a0b1c2d3e4f5"
	)
	describe := func(externalID string, active bool) string {
		return fmt.Sprintf(`{"userName":"jsmith@example.org","externalId":%q,"active":%v}`, externalID, active)
	}
	for _, test := range []struct {
		from, to          string
		wasActive, active bool
		status            int
		stored            string
	}{
		{okta1, okta2, false, true, 409, okta1},
		{okta1, okta2, false, false, 409, okta1},
		{okta1, okta2, true, true, 409, okta1},
		{okta1, okta2, true, false, 200, okta1},
		{okta1, okta1, false, true, 200, okta1},
		{uuid1, uuid2, false, true, 409, uuid1},
		{uuid1, "jsmith", false, true, 409, uuid1},
		{okta1, uuid2, true, true, 200, uuid2}, // a migration to another provider
		{"jsmith", uuid1, false, true, 200, uuid1},
	} {
		t.Logf("%+v", test)
		user := c.send("POST", "/Users", describe(test.from, test.wasActive), 201)
		c.send("PUT", "/Users/"+user, describe(test.to, test.active), test.status)
		active := test.status == 200 && test.active
		c.send("GET", "/Users/"+user, "", 200, test.stored, fmt.Sprintf(`"active":%v`, active))
		r.do(alice, http.MethodDelete, "/v1/users/"+user, nil, nil) // frees the address for the next one
	}
}

func TestSCIMRefusesSuccessorInAnyOrder(t *testing.T) {
	r, alice := startWithAdmin(t)
	c := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "IdP"})
	const (
		leaver    = "6f1d2c3e-0a4b-4c5d-8e9f-a0b1c2d3e4f5"
		activate  = `{"op":"Replace","path":"active","value":true}`
		clearID   = `{"op":"Remove","path":"externalId"}`
		successor = `{"op":"Replace","path":"externalId","value":"7f1d2c3e-0a4b-4c5d-8e9f-a0b1c2d3e4f5"}`
		rehire    = `{"op":"Replace","path":"externalId","value":"` + leaver + `"}`
	)
	for _, steps := range [][]struct {
		operations string
		status     int
		active     bool
	}{
		{{activate, 200, true}, {successor, 409, false}, {activate, 409, false}},
		{{successor, 409, false}, {activate, 409, false}, {successor, 409, false}},
		{{clearID, 200, false}, {activate, 200, true}, {clearID, 200, true}, {successor, 409, false}},
		{{successor, 409, false}, {rehire, 200, false}, {activate, 200, true}},
		{{successor, 409, false}, {activate + "," + rehire, 200, true}},
	} {
		t.Logf("%+v", steps)
		user := c.send("POST", "/Users", `{"userName":"jsmith@example.org","active":false,"externalId":"`+leaver+`"}`, 201)
		for _, step := range steps {
			c.send("PATCH", "/Users/"+user, `{"Operations":[`+step.operations+`]}`, step.status)
			c.send("GET", "/Users/"+user, "", 200, leaver, fmt.Sprintf(`"active":%v`, step.active))
		}
		r.do(alice, http.MethodDelete, "/v1/users/"+user, nil, nil)
	}
}

func TestSCIMKeepsJoinersInNames(t *testing.T) {
	r, alice := startWithAdmin(t)
	const name = "\u0639\u0644\u06cc\u200c\u0631\u0636\u0627"
	c := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "IdP"})
	user := c.send("POST", "/Users", `{"userName":"ali@example.org","displayName":"`+name+`"}`, 201)
	var found wire.Directory
	r.do(alice, http.MethodPost, "/v1/directory/lookup", wire.DirectoryLookup{IDs: []string{user}}, &found)
	if len(found.Entries) != 1 || found.Entries[0].Name != name {
		t.Errorf("entries: %+v", found.Entries)
	}
}

func TestImportKeepsLeaversAccountFromSuccessor(t *testing.T) {
	r, alice := startWithAdmin(t)
	var d wire.DirectoryConnection
	r.do(alice, http.MethodPost, "/v1/directories", wire.DirectorySettings{Name: "HR", Type: "csv"}, &d)
	for _, step := range []struct {
		cells   string
		applied bool
	}{{"70198,disabled", true}, {"80411,active", false}, {"70198,active", true}, {"80411,active", false}} {
		got := r.importUsers(alice, "email,externalId,state\njsmith@example.org,"+step.cells, wire.UserImportRequest{Directory: d.ID})
		if got.Applied != step.applied {
			t.Errorf("%s: %+v", step.cells, got)
		}
	}
}
