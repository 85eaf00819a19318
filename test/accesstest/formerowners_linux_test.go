package accesstest

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A transfer produces what version 1.2.0 left behind: a bot in a group from which its owner was removed.
func TestBotOfARemovedOwnerLeavesAfterAStart(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	site := messaginglab.Start(t, "")
	alice := wrapAdmin(t, site)
	bob, bot := alice.inviteColleague("Bob"), alice.createBot("Helper")
	botID, _, _ := strings.Cut(bot.Account(), "@")
	space := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Title: "Plans", Members: []string{bob.Account(), bot.Account()}}))(t)
	must.Succeed(t, space.Members().Remove(must.Context(t), bob.Account()))
	must.Get(site.Ctl(must.Context(t), "bots", "transfer", botID, messaginglab.Email("Bob")))(t)

	must.Succeed(t, site.Stop(), site.Restart(must.Context(t)))
	must.WaitFor(t, "the appliance to remove the bot", func() bool {
		var routed wire.Members
		return alice.callAppliance(http.MethodGet, "/spaces/"+space.ID()+"/members", nil, &routed) == nil && len(routed.Members) == 1
	})
	must.WaitFor(t, "the KMS to remove the bot", func() bool {
		return !slices.ContainsFunc(alice.fetchResource(space).Authorizations, func(a kmswire.Authorization) bool { return strings.HasPrefix(a.AuthID, botID) })
	})
}

func TestSCIMTokenOfAFormerAdministratorDisablesALeaver(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := startIssuerLab(t)
	var directory identitywire.DirectoryConnection
	settings := identitywire.DirectorySettings{Name: "Okta", Type: identitywire.DirectorySCIM, ViaAppliance: true}
	must.Succeed(t, l.bob.Identity().Do(t.Context(), http.MethodPost, "/v1/directories", settings, &directory))
	send := func(method, path, name string, active bool, want int) (id string) {
		t.Helper()
		user := fmt.Sprintf(`{"userName":%q,"active":%t}`, l.Email(name), active)
		status, body := appliancelab.NewClient(nil).Send(t, method, l.URL+"/scim/v2/Users"+path, user, "Authorization", "Bearer "+directory.Token)
		if status != want {
			t.Fatalf("%s %s: %d %s", method, path, status, body)
		}
		return regexp.MustCompile(`u_\w+`).FindString(body)
	}
	dave := send(http.MethodPost, "", "Dave", true, http.StatusCreated)
	l.expectCtl("scim-token", "users", "disable", l.Email("Bob"))

	send(http.MethodPut, "/"+dave, "Dave", false, http.StatusOK)
	send(http.MethodPut, "/"+dave, "Dave", true, http.StatusForbidden)
	send(http.MethodPost, "", "Mallory", true, http.StatusForbidden)
	l.expectCtl("ONLY DISABLES USERS", "directories")
	if users := l.expectCtl(dave, "users", "list"); !regexp.MustCompile(dave + `.*disabled`).MatchString(users) {
		t.Errorf("Dave is not disabled:\n%s", users)
	}

	must.Get(l.Ctl(must.Context(t), "devices", "wipe", l.Email("Bob")))(t)
	send(http.MethodPut, "/"+dave, "Dave", false, http.StatusUnauthorized)
}
