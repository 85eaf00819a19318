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
				found[id] = issuer.AccountStatus{ID: id, Organization: "a.example", State: issuer.AccountActive, Groups: new(groups[id])}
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
		f.expect(learner.RenewAll(f.Context()), "")
		f.send("separates", alice, space)
		f.record(bob, token.Claims{Groups: research, Expires: time.Now().Add(5 * time.Minute)})
		f.send("", alice, space)
	})
}

// Row X4.
func TestRuleCoversTheBotOfAnotherOrganizationAfterItsToken(t *testing.T) {
	each(t, func(f *fixture) {
		const bot = "b_echo@b.example"
		policy := contacts.Policy{External: []string{contacts.Any}}
		f.expect(f.write("b.example", policy), "")
		policy.Rules = []contacts.Rule{rule(contacts.Deny, "organization:a.example", "account:u_eve@b.example")}
		f.expect(f.write("a.example", policy), "")
		f.record(bot, token.Claims{Owner: "u_eve", Expires: time.Now().Add(-time.Minute)})
		f.create("which are not known", alice, bot)

		learner := contacts.Learner{Database: f.db, LookUp: func(context.Context, ...string) (map[string]issuer.AccountStatus, error) {
			return map[string]issuer.AccountStatus{
				"b_echo": {ID: "b_echo", Organization: "b.example", Owner: "u_eve", State: issuer.AccountActive, Groups: new("")},
			}, nil
		}}
		f.expect(learner.Refresh(f.Context()), "")
		f.create("separates", alice, bot)
	})
}

// Row X4.
func TestRulesFollowTheGroupsOfAbsentAccounts(t *testing.T) {
	each(t, func(f *fixture) {
		const dave, erin = "u_dave@a.example", "u_erin@a.example"
		groups, outage := map[string]string{"u_alice": research, "u_bob": trading, "u_carol": "", "u_dave": trading}, errors.New("unreachable")
		learner := contacts.Learner{Database: f.db, LookUp: func(_ context.Context, ids ...string) (map[string]issuer.AccountStatus, error) {
			found := map[string]issuer.AccountStatus{}
			for _, id := range ids {
				found[id] = issuer.AccountStatus{ID: id, Organization: "a.example", State: issuer.AccountDisabled}
				if claim, active := groups[id]; active {
					found[id] = issuer.AccountStatus{ID: id, Organization: "a.example", State: issuer.AccountActive, Groups: &claim}
				}
			}
			return found, outage
		}}
		f.Service = spaces.New(spaces.Config{Database: learner.WrapDatabase(), CheckMember: contacts.Checker{}.CheckMember, CheckWrite: contacts.Checker{}.CheckWrite})
		expired := time.Now().Add(-10 * time.Minute)
		f.record(alice, token.Claims{Groups: research, Expires: time.Now().Add(4 * time.Minute)})
		f.record(bob, token.Claims{Expires: expired})
		f.record(carol, token.Claims{Groups: trading, Expires: expired})
		f.record(dave, token.Claims{Expires: time.Now().Add(time.Minute)})
		f.record(erin, token.Claims{Expires: expired})
		withBob, withDave, withErin := f.create("", alice, bob), f.create("", alice, dave), f.create("", alice, erin)
		f.expect(f.write("a.example", contacts.Policy{Rules: []contacts.Rule{rule(contacts.Deny, "group:"+research, "group:"+trading)}}), "")
		f.send("which are not known", alice, withBob)
		f.create("which are not known", alice, bob)

		outage = nil
		f.send("separates", alice, withBob)
		f.create("separates", alice, bob)
		f.create("", alice, carol)
		f.send("", alice, withErin) // a disabled account keeps its last groups

		f.expect(learner.Refresh(f.Context()), "")
		f.groups = &contacts.Groups{Database: f.db} // another node sees a token from before the change
		f.record(dave, token.Claims{Expires: time.Now().Add(time.Minute)})
		f.send("separates", alice, withDave)
	})
}
