package contacts_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/contacts"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

func TestGroupsOfAccountsWithoutATokenAreLearned(t *testing.T) {
	each(t, func(f *fixture) {
		const bot = "b_echo@a.example"
		groups, outage := map[string]string{"u_alice": research, "u_bob": "", "u_carol": trading, "b_echo": research}, errors.New("unreachable")
		learner := contacts.Learner{Database: f.db, LookUp: func(_ context.Context, ids ...string) (map[string]issuer.AccountStatus, error) {
			found := map[string]issuer.AccountStatus{}
			for _, id := range ids {
				found[id] = issuer.AccountStatus{ID: id, Organization: "a.example", Groups: new(groups[id])}
			}
			return found, outage
		}}
		f.Service = spaces.New(spaces.Config{Database: learner.WrapDatabase(), CheckMember: contacts.Checker{}.CheckMember, CheckWrite: contacts.Checker{}.CheckWrite})
		space := f.create("", alice, bob)
		f.expect(learner.Refresh(f.Context()), "") // without rules, it asks nothing
		f.expect(f.write("a.example", contacts.Policy{Rules: []contacts.Rule{rule(contacts.Deny, "group:"+research, "group:"+trading)}}), "")
		f.send("which are not known", alice, space)

		outage = nil
		f.send("", alice, space)
		f.create("", alice, bot)
		f.create("separates", alice, carol)

		groups["u_bob"] = trading
		f.expect(learner.Refresh(f.Context()), "")
		f.send("separates", alice, space)
		f.record(bob, token.Claims{Groups: research, Expires: time.Now().Add(time.Minute)})
		f.expect(learner.Refresh(f.Context()), "")
		f.send("", alice, space)
	})
}
