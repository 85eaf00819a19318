//go:build linux

package accesstest

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Row I10.
func TestLeaverLeavesSpacesAndReturns(t *testing.T) {
	t.Parallel()
	l := startLeaverLab(t)
	lee, first, second := l.addUser("Lee"), l.addUser("Bob"), l.Admin
	if second.Account() < first.Account() {
		first, second = second, first
	}
	bot := l.addBot(first)
	group, direct := l.createGroup(lee, bot, second, first), must.Get(lee.OpenDirect(must.Context(t), first.Account()))(t).ID()
	must.Get(l.sendText(lee, group, "before"))(t)
	must.Get(l.sendText(lee, direct, "in private"))(t)
	space := l.openSpace(first, group)
	must.Get(space.Send(must.Context(t), messaging.Draft{Text: "the key is cached"}))(t)
	oldKey := must.Get(l.fetchResource(lee, group))(t).Current

	l.runCtl("users", "disable", l.Email("Lee"))
	newKey := must.Get(l.fetchResource(first, group))(t).Current
	l.awaitMembers(group, 1, first, second, bot)
	var stored wire.Message
	sent := must.Get(space.Send(must.Context(t), messaging.Draft{Text: "meanwhile"}))(t)
	must.Succeed(t, l.callAppliance(first, http.MethodGet, fmt.Sprintf("/spaces/%s/messages/%d", group, sent.Sequence), nil, &stored))
	if newKey == oldKey || stored.Content.Key != newKey.String() {
		t.Errorf("the message is under %s; the key was %s and is %s", stored.Content.Key, oldKey, newKey)
	}
	l.expectCode(space.Members().Add(must.Context(t), lee.Account()), wire.CodeAccountGone)
	l.awaitPeerGone(first, direct, true)
	_, err := l.sendText(first, direct, "are you there?")
	l.expectCode(err, wire.CodeAccountGone)

	l.runCtl("users", "enable", l.Email("Lee"))
	lee = must.Get(l.SignIn(must.Context(t), "Lee"))(t)
	l.awaitMembers(group, 1, lee, first, second, bot)
	l.expectHistory(lee, group, "before", "the key is cached", "left", "meanwhile", "joined")
	l.awaitPeerGone(first, direct, false)
	must.Get(l.sendText(first, direct, "welcome back"))(t)
	l.expectHistory(lee, direct, "in private", "welcome back")

	l.runCtl("users", "remove", l.Email("Lee"))
	must.Succeed(t, space.Members().Remove(must.Context(t), second.Account()))
	l.awaitMembers(group, 1, first, bot)
	l.awaitPeerGone(first, direct, true)
	l.expectHistory(first, direct, "in private", "welcome back")
}

// copyData stops the appliance, replaces some entries of a data directory, and starts it again.
func (l leaverLab) copyData(from, to string, selected func(name string) bool) {
	l.t.Helper()
	must.Succeed(l.t, l.Stop())
	for _, entry := range must.Get(os.ReadDir(to))(l.t) {
		if selected(entry.Name()) {
			must.Succeed(l.t, os.RemoveAll(filepath.Join(to, entry.Name())))
		}
	}
	for _, entry := range must.Get(os.ReadDir(from))(l.t) {
		if selected(entry.Name()) {
			must.Succeed(l.t, exec.Command("cp", "-a", filepath.Join(from, entry.Name()), to).Run())
		}
	}
	must.Succeed(l.t, l.Restart(must.Context(l.t)))
}

// Row I10.
func TestLeaversAfterSealAndRestore(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := startLeaverLab(t)
	lee, backup := l.addUser("Lee"), t.TempDir()
	group := l.createGroup(lee, l.Admin)
	l.copyData(l.DataDir, backup, func(string) bool { return true })

	must.Get(l.Run(must.Context(t), "kms", "seal", "--config", l.ConfigFile))(t)
	l.runCtl("users", "remove", l.Email("Lee"))
	if resource, err := l.fetchResource(l.Admin, group); err == nil {
		t.Errorf("a KMS that cannot rotate names the key %s", resource.Current)
	}
	must.Succeed(t, l.Stop(), l.Restart(must.Context(t)))
	l.awaitMembers(group, 1, l.Admin)

	l.copyData(backup, l.DataDir, func(name string) bool { return name != "identity" })
	l.awaitMembers(group, 1, l.Admin)
	l.expectHistory(l.Admin, group, "left")

	// Afterwards the identity service has no record of Max, as of an account that a release deleted.
	other := l.createGroup(l.addUser("Max"), l.Admin)
	l.copyData(backup, l.DataDir, func(name string) bool { return name == "identity" })
	admin := must.Get(l.SignIn(must.Context(t), "Admin"))(t)
	l.awaitMembers(other, 1, admin)
	l.awaitMembers(group, 1, must.Get(l.SignIn(must.Context(t), "Lee"))(t), admin)
}

// Row I10.
func TestFederatedLeaver(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	home, away := leaverLab{messaginglab.StartOrganization(t, "a.example"), t}, leaverLab{messaginglab.StartOrganization(t, "b.example"), t}
	must.Succeed(t, messaginglab.Federate(must.Context(t), home.Lab, away.Lab))
	for _, l := range []leaverLab{home, away} {
		l.runCtl("messaging", "settings", "set", "contacts", "external=*")
	}
	alice, lee := home.Admin, away.addUser("Lee")
	group := home.createGroup(alice, lee)
	direct := must.Get(alice.OpenDirect(must.Context(t), away.Email("Lee")))(t).ID()
	home.expectCode(home.openSpace(alice, group).Members().Add(must.Context(t), "u_aaaaaaaaaaaaaaaa@b.example"), wire.CodeUnknownAccount)

	away.runCtl("users", "disable", away.Email("Lee"))
	home.awaitPeerGone(alice, direct, true)
	away.runCtl("users", "enable", away.Email("Lee"))
	home.awaitPeerGone(alice, direct, false)
	home.awaitMembers(group, 1, alice, lee)

	must.Succeed(t, home.Stop())
	away.runCtl("users", "remove", away.Email("Lee"))
	must.Succeed(t, home.Restart(must.Context(t)))
	home.awaitPeerGone(alice, direct, true)
	must.WaitFor(t, "the departure", func() bool { return must.Get(home.openSpace(alice, group).Info(must.Context(t)))(t).Members == 1 })
	must.Get(home.sendText(alice, group, "without Lee"))(t)
	home.awaitMembers(group, 1, alice)
	home.expectHistory(alice, group, "left", "without Lee")
}

// Row I10.
func TestHoldKeepsNamesAndCoversBots(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := startLeaverLab(t)
	lee, officer := l.addUser("Lee"), l.addUser("Carol", "compliance")
	must.Succeed(t, l.EnableService(must.Context(t), wire.DiscoveryService))
	must.Get(l.sendText(lee, l.createGroup(lee, l.Admin), "the evidence"))(t)
	older := l.addBot(lee)
	olderGroup := l.createGroup(l.Admin, older)
	must.Succeed(t, officer.Holds().Place(must.Context(t), "case-1", messaging.HoldScope{Accounts: []string{l.Email("Lee")}}))
	expectPreserved := func(bot *messaging.Client, group string) {
		must.Succeed(t, l.openSpace(bot, group).Delete(must.Context(t), must.Get(l.sendText(bot, group, "by a bot"))(t).Sequence))
		l.expectText(must.Get(officer.Compliance().Search(must.Context(t), messaging.DiscoveryQuery{Spaces: []string{group}}))(t).Records, "by a bot")
	}
	expectPreserved(older, olderGroup)
	newer := l.addBot(lee)
	newerGroup := l.createGroup(l.Admin, newer)
	expectPreserved(newer, newerGroup)

	l.runCtl("users", "disable", l.Email("Lee"))
	l.runCtl("messaging", "erase", l.Email("Lee"), "--yes")
	l.expectText(must.Get(l.Run(must.Context(t), "ctl", "--config", l.ConfigFile, "users", "remove", l.Email("Lee")))(t), "legal hold", "deleted")
	l.awaitMembers(newerGroup, 1, l.Admin) // a bot leaves with its owner
	l.runCtl("messaging", "expire")
	l.addUser("Lee") // another person gets the address

	var export bytes.Buffer
	must.Get(officer.Compliance().Export(must.Context(t), messaging.DiscoveryQuery{Members: []string{l.Email("Lee"), newer.Account()}}, &export))(t)
	archive := must.Get(zip.NewReader(bytes.NewReader(export.Bytes()), int64(export.Len())))(t)
	l.expectText(string(must.Get(fs.ReadFile(archive, "messages-0001.csv"))(t)), "the evidence", lee.Account()+",Lee,"+l.Email("Lee"), "by a bot", newer.Account()+",Alerts,")
	l.expectText(string(must.Get(fs.ReadFile(archive, "export.json"))(t)), l.Email("Lee"))
	if output := must.Get(l.Run(must.Context(t), "ctl", "--config", l.ConfigFile, "users", "remove", l.Email("Lee")))(t); strings.Contains(output, "hold") {
		t.Errorf("an account without a hold: %s", output)
	}
}

// Row I10.
func TestUnknownAccountsAreRefused(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := startLeaverLab(t)
	carol, bob := l.addUser("Carol", "compliance"), l.addUser("Bob")
	must.Succeed(t, l.EnableService(must.Context(t), wire.DiscoveryService), l.EnableService(must.Context(t), wire.SearchService))
	group, domain := l.createGroup(carol), wire.DomainOf(carol.Account())
	members, resource := l.openSpace(carol, group).Members(), must.Get(l.fetchResource(carol, group))(t).URI
	failure := func(_ any, err error) error { return err }
	for _, name := range []string{"u_aaaaaaaaaaaaaaaa@" + domain, strings.Replace(bob.Account(), domain, "typo.example", 1), l.Email("Nobody"), "bob@" + domain} {
		ctx, names, added := must.Context(t), []string{name}, []wire.Member{{Account: name, Role: wire.Participant}}
		for _, err := range []error{
			failure(carol.OpenDirect(ctx, name)), failure(carol.CreateGroup(ctx, messaging.Group{Members: names})), members.Add(ctx, name), members.Promote(ctx, name),
			failure(carol.Search(ctx, messaging.Query{Text: "plans", Sender: name})), carol.Holds().Place(ctx, "case-1", messaging.HoldScope{Accounts: names}),
			failure(carol.Compliance().Search(ctx, messaging.DiscoveryQuery{Senders: names})), failure(carol.Compliance().Search(ctx, messaging.DiscoveryQuery{Members: names})),
		} {
			l.expectCode(err, wire.CodeUnknownAccount)
		}
		l.expectText(failure(carol.KMS().Authorize(ctx, resource, kmswire.Participant, name)), wire.CodeUnknownAccount)
		for _, err := range []error{
			l.callAppliance(carol, http.MethodPatch, "/spaces/"+group+"/members", wire.MemberChange{Add: added}, nil),
			l.callAppliance(carol, http.MethodPost, "/spaces", wire.NewSpace{ID: kmswire.NewID().String(), Kind: wire.Direct, Members: added}, nil),
			carol.Services().Call(ctx, wire.SearchService, wire.SearchOperation, wire.Query{Text: "plans", Sender: name}, nil),
		} {
			l.expectCode(err, wire.CodeUnknownAccount, wire.CodeBadRequest, wire.CodeForbidden)
		}
		for _, args := range [][]string{{"rules", "add", "deny", "account:" + name, "*"}, {"erase", name, "--yes"}, {"spaces", "list", "--member", name}} {
			l.expectText(strings.Replace(fmt.Sprint(failure(l.Ctl(ctx, append([]string{"messaging"}, args...)...))), "no such account", "no account", 1), "no account")
		}
	}
	l.awaitMembers(group, 1, carol)

	direct := must.Get(carol.OpenDirect(must.Context(t), strings.ToUpper(l.Email("Bob"))))(t).ID()
	must.Get(l.sendText(carol, direct, "by address"))(t)
	l.expectHistory(bob, direct, "by address")
	l.expectText(must.Get(carol.Compliance().Search(must.Context(t), messaging.DiscoveryQuery{Senders: []string{l.Email("Carol")}}))(t).Records, "by address")
	must.Succeed(t, members.Add(must.Context(t), l.Email("Bob")))
	l.awaitMembers(group, 1, carol, bob)
	must.Succeed(t, members.Remove(must.Context(t), l.Email("Bob")))
	l.awaitMembers(group, 1, carol)
}

// Row X3.
func TestAdministratorManagesSpacesWithoutReading(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := startLeaverLab(t)
	lee, bob, carol := l.addUser("Lee"), l.addUser("Bob"), l.addUser("Carol")
	group, other := l.createGroup(lee, bob, carol), l.createGroup(lee)
	message := must.Get(l.sendText(bob, group, "kept"))(t)
	l.expectText(l.runCtl("messaging", "spaces"), group, other, lee.Account())
	if list := l.runCtl("messaging", "spaces", "list", "--member", l.Email("Lee"), "--member", l.Email("Bob")); !strings.Contains(list, group) || strings.Contains(list, other) {
		t.Errorf("the spaces of Lee and Bob:\n%s", list)
	}

	l.runCtl("messaging", "spaces", "archive", group)
	space := l.openSpace(lee, group)
	_, err := l.sendText(bob, group, "refused")
	for _, err := range []error{err, space.Delete(must.Context(t), message.Sequence), space.SetTitle(must.Context(t), "Other")} {
		l.expectCode(err, wire.CodeArchived)
	}
	l.runCtl("messaging", "spaces", "unarchive", group)
	must.Get(l.sendText(bob, group, "again"))(t)

	resource := must.Get(l.fetchResource(lee, group))(t)
	appoint := func(c *messaging.Client) error {
		token := kmswire.NewBearer(must.Get(c.Identity().Session(must.Context(t)))(t).CloudToken)
		_, err := c.KMS().RunCommand(must.Context(t), kmswire.Command{Name: "appoint-moderator", Token: token, Input: fmt.Sprintf(`{"resource":%q,"account":%q}`, resource.URI, c.Account())})
		return err
	}
	l.expectText(appoint(l.Admin), "not a member")
	l.expectText(appoint(bob), "forbidden")
	l.runCtl("messaging", "spaces", "appoint", group, l.Email("Bob"))
	l.awaitMembers(group, 2, lee, bob, carol)

	for _, a := range resource.Authorizations { // a removal that does not reach the appliance
		if a.AuthID == carol.Account() {
			must.Get(lee.KMS().Deauthorize(must.Context(t), a.URI))(t)
		}
	}
	l.expectText(l.runCtl("messaging", "spaces", "repair", group), carol.Account())
	l.awaitMembers(group, 2, lee, bob)
	l.expectHistory(bob, group, "kept", "again", "left")
	if _, err := l.Admin.KMS().Key(must.Context(t), resource.Current); err == nil {
		t.Error("the administrator has the key")
	}
	must.WaitFor(t, "the audit records", func() bool {
		_, log, _ := l.Request(must.Context(t), http.MethodGet, "/admin/v1/activity", nil)
		return bytes.Contains(log, []byte("archive-space")) && bytes.Contains(log, []byte("appoint-moderator")) && bytes.Contains(log, []byte("repair-space"))
	})
}

func TestRemovedLeaverDoesNotReturn(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := startLeaverLab(t)
	lee := l.addUser("Lee")
	removed, kept := l.createGroup(l.Admin, lee), l.createGroup(l.Admin, lee)
	l.runCtl("users", "disable", l.Email("Lee"))
	l.awaitMembers(removed, 1, l.Admin)
	l.awaitMembers(kept, 1, l.Admin)
	for range 2 {
		must.Succeed(t, l.openSpace(l.Admin, removed).Members().Remove(must.Context(t), lee.Account()))
	}
	notices, _, err := l.openSpace(l.Admin, removed).History(must.Context(t), messaging.Page{})
	if err != nil || len(notices) != 2 || notices[0].Sender != lee.Account() || notices[1].ChangedBy[lee.Account()] != l.Admin.Account() {
		t.Errorf("got %+v, %v; want the notices of the departure and of the removal", notices, err)
	}
	l.runCtl("users", "enable", l.Email("Lee"))
	lee = must.Get(l.SignIn(must.Context(t), "Lee"))(t)
	l.awaitMembers(kept, 1, l.Admin, lee)
	_, kms := l.fetchResource(lee, removed)
	if appliance := l.callAppliance(lee, http.MethodGet, "/spaces/"+removed+"/messages", nil, nil); kms == nil || appliance == nil {
		t.Errorf("the KMS answers %v, and the appliance %v", kms, appliance)
	}
}

func TestCtlResolvesAccountIDs(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := startLeaverLab(t)
	lee := l.addUser("Lee")
	group := l.createGroup(l.Admin, lee)
	id, _, _ := strings.Cut(lee.Account(), "@")
	for _, change := range []string{"enable", "remove", "forget"} {
		l.runCtl("users", change, id)
		l.expectText(l.runCtl("messaging", "spaces", "list", "--member", id), group)
		l.expectText(l.runCtl("grants", "list", "--user", id), "ISSUER")
	}
	for _, command := range []string{"messaging spaces list --member ", "grants list --user "} {
		for _, unknown := range []string{"u_aaaaaaaaaaaaaaaa", "Lee"} {
			_, err := l.Ctl(must.Context(t), strings.Fields(command+unknown)...)
			l.expectText(err, "no account has the ID "+unknown)
		}
	}
}
