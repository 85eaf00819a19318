package contacts_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contacts"
	"github.com/sotto-edge/sotto/feature/messaging/settings"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

var domains = []*store.Domain{spaces.Domain, settings.Domain, contacts.Domain}

func TestQueries(t *testing.T) { storetest.Check(t, domains...) }

const (
	alice, bob, carol = "u_alice@a.example", "u_bob@a.example", "u_carol@a.example"
	paul, quinn       = "u_paul@b.example", "u_quinn@c.example"
	foreigner         = "u_fay@foreign.example"
	research, trading = "g_research", "g_tradings"
)

type fixture struct {
	*testing.T
	*spaces.Service
	db      *store.Store
	groups  *contacts.Groups
	created int
}

func each(t *testing.T, test func(f *fixture)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		db := e.Open(t, domains...)
		checker := contacts.Checker{IsForeign: func(domain string) bool { return domain == "foreign.example" }}
		service := spaces.New(spaces.Config{Database: db, CheckMember: checker.CheckMember, CheckWrite: checker.CheckWrite})
		test(&fixture{T: t, Service: service, db: db, groups: &contacts.Groups{Database: db}})
	})
}

// expect checks that an error contains a text; "" means success.
func (f *fixture) expect(err error, text string) {
	f.Helper()
	if (err == nil) != (text == "") || err != nil && !strings.Contains(err.Error(), text) {
		f.Errorf("got %v, want %q", err, text)
	}
}

func (f *fixture) write(domain string, policy contacts.Policy) error {
	return f.db.Update(f.Context(), func(tx *store.Tx) error { return contacts.Settings.Write(tx, domain, policy) })
}

func (f *fixture) create(want, creator string, accounts ...string) string {
	f.Helper()
	f.created++
	in := wire.NewSpace{ID: fmt.Sprintf("00000000-0000-4000-8000-%012d", f.created), Kind: wire.Group}
	for _, account := range accounts {
		in.Members = append(in.Members, wire.Member{Account: account, Role: wire.Participant})
	}
	_, err := f.Spaces.Create(f.Context(), creator, in)
	f.expect(err, want)
	return in.ID
}

func (f *fixture) send(want, actor, id string) {
	f.Helper()
	space, err := f.Spaces.Get(f.Context(), actor, id)
	f.expect(err, "")
	content := wire.Sealed{Key: "kms://" + space.Domain + "/keys/" + id, Data: []byte("ciphertext")}
	_, err = f.Messages.Send(f.Context(), actor, id, wire.NewMessage{ID: fmt.Sprint(space.Version), Epoch: space.Epoch, Content: content})
	f.expect(err, want)
}

func (f *fixture) record(account string, claims token.Claims) {
	f.Helper()
	claims.Subject, claims.Domain, _ = strings.Cut(account, "@")
	f.expect(f.groups.Record(f.Context(), claims), "")
}

func rule(action, between, and string) contacts.Rule {
	return contacts.Rule{Action: action, Between: strings.Fields(between), And: strings.Fields(and)}
}

// Row X1.
func TestExternalCommunication(t *testing.T) {
	each(t, func(f *fixture) {
		f.create("a.example does not allow", alice, paul)
		f.create("a.example does not allow", alice, foreigner)
		f.expect(f.write("a.example", contacts.Policy{External: []string{"*"}}), "")
		f.create("", alice, foreigner)
		f.create("b.example does not allow", alice, paul)
		f.expect(f.write("b.example", contacts.Policy{External: []string{"A.Example."}}), "")
		f.expect(f.write("c.example", contacts.Policy{External: []string{"*"}}), "")
		f.create("b.example does not allow external communication with c.example", alice, paul, quinn)
		ours, theirs := f.create("", alice, bob, paul), f.create("", paul, alice)
		f.send("", paul, ours)

		f.expect(f.write("a.example", contacts.Policy{}), "")
		f.create("a.example does not allow", paul, alice)
		for _, space := range []string{ours, theirs} {
			f.send("a.example does not allow", alice, space)
			f.send("a.example does not allow", paul, space)
		}
		f.expect(f.Members.Change(f.Context(), alice, ours, wire.MemberChange{Remove: []string{paul}}), "")
		f.send("", alice, ours)
	})
}

// Rows X4 and L2.
func TestRules(t *testing.T) {
	each(t, func(f *fixture) {
		now := time.Now()
		record := func(account, groups string, minutes time.Duration) {
			f.record(account, token.Claims{Groups: groups, Expires: now.Add(minutes * time.Minute)})
		}
		record(alice, research, 1)
		f.expect(f.write("a.example", contacts.Policy{Rules: []contacts.Rule{rule("deny", "group:"+research, "group:"+trading)}}), "")
		f.create(bob+", which are not known", alice, bob)
		record(bob, "", 1)
		record(carol, "", 1)
		shared := f.create("", carol, alice, bob)

		record(bob, "g_otherone "+trading, 3)
		f.groups = &contacts.Groups{Database: f.db} // another node sees an older token
		record(bob, "", 2)
		f.create("separates", bob, alice)
		f.create("separates", carol, alice, bob)
		f.send("separates", alice, shared)
		f.send("separates", bob, shared)
		f.send("", carol, shared)

		f.expect(f.write("a.example", contacts.Policy{Rules: []contacts.Rule{rule("allow", "account:"+carol, "organization:a.example"), rule("deny", "*", "*")}}), "")
		f.create("", alice, carol)
		f.create("", carol, bob)
		f.create("separates", alice, bob)

		// Another organization's token cannot claim this organization's groups.
		f.expect(f.write("a.example", contacts.Policy{External: []string{"*"}, Rules: []contacts.Rule{rule("allow", "group:"+research, "group:"+research), rule("deny", "*", "*")}}), "")
		record(foreigner, research, 1)
		f.create("separates", alice, foreigner)
	})
}

func TestRulesOfAnAccountCoverItsBots(t *testing.T) {
	each(t, func(f *fixture) {
		const ofAlice, ofCarol, alsoOfCarol = "b_three@a.example", "b_one@a.example", "b_two@a.example"
		expires := time.Now().Add(time.Minute)
		f.expect(f.write("a.example", contacts.Policy{Rules: []contacts.Rule{rule("deny", "account:"+alice, "account:"+bob)}}), "")
		f.create(ofAlice+", which are not known", bob, ofAlice)
		f.record(ofAlice, token.Claims{Owner: "u_alice", Groups: research, Expires: expires})
		f.record(ofCarol, token.Claims{Owner: "u_carol", Expires: expires})
		f.record(alsoOfCarol, token.Claims{Owner: "u_carol", Expires: expires})
		f.create("separates", bob, ofAlice)
		f.create("", alice, ofAlice)
		f.create("", bob, ofCarol)

		// Other bots do not stand in for this one among the members of a space.
		shared := f.create("", ofCarol, alsoOfCarol, ofAlice)
		f.expect(f.Members.Change(f.Context(), ofCarol, shared, wire.MemberChange{Add: []wire.Member{{Account: bob, Role: wire.Participant}}}), "separates")

		f.record(ofAlice, token.Claims{Owner: "u_carol", Groups: research, Expires: expires.Add(time.Minute)}) // transferred
		f.create("", bob, ofAlice)
	})
}

func TestInvalidPolicies(t *testing.T) {
	each(t, func(f *fixture) {
		for want, policy := range map[string]contacts.Policy{
			"is not a domain":            {External: []string{"https://b.example"}},
			"the limits are":             {Rules: make([]contacts.Rule, 101)},
			"allow or deny":              {Rules: []contacts.Rule{rule("block", "*", "*")}},
			"each side needs":            {Rules: []contacts.Rule{rule("deny", "*", "")}},
			`"group:Sales" is`:           {Rules: []contacts.Rule{rule("deny", "group:Sales", "*")}},
			`"account:bob@a.example" is`: {Rules: []contacts.Rule{rule("deny", "account:bob@a.example", "*")}},
			`"*:x" is`:                   {Rules: []contacts.Rule{rule("deny", "*:x", "*")}},
		} {
			f.expect(f.write("a.example", policy), want)
		}
	})
}
