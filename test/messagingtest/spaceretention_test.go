//go:build linux

package messagingtest

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A moderator's period deletes messages, files and postings, except under a legal hold (row RT1).
func TestSpaceRetention(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "[messaging]\nwrites_per_second = 1000\n")
	alice, officer := lab.Admin, must.Get(lab.SignUp(must.Context(t), "Olivia", "compliance"))(t)
	must.Succeed(t, lab.EnableService(must.Context(t), "search"))
	createGroup := func(text string) *messaging.Space {
		space := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Members: []string{officer.Account()}}))(t)
		sendWithAttachment(t, space, text, "a.txt")
		return space
	}
	short, held, standard := createGroup("budget short"), createGroup("budget held"), createGroup("budget standard")
	awaitHits(t, alice, "budget", "budget standard", "budget held", "budget short")
	must.Succeed(t, officer.Holds().Place(must.Context(t), "case-7", messaging.HoldScope{Spaces: []string{held.ID()}}))

	runCtl(t, lab, "messaging", "settings", "set", "retention", "days=3650")
	week := messaging.RetentionChange{Days: 7, ConfirmDeletion: true}
	expectCode(t, short.SetRetention(must.Context(t), week), "forbidden")
	runCtl(t, lab, "messaging", "settings", "set", "space-retention", "minDays=7")
	expectCode(t, short.SetRetention(must.Context(t), messaging.RetentionChange{Days: 7}), "conflict")
	direct := must.Get(alice.OpenDirect(must.Context(t), officer.Account()))(t)
	expectCode(t, direct.SetRetention(must.Context(t), week), "bad_request")
	must.Succeed(t, short.SetRetention(must.Context(t), week))
	must.Succeed(t, held.SetRetention(must.Context(t), week))
	if r := must.Get(short.Info(must.Context(t)))(t).Retention; r.Days != 7 || !r.Custom || r.MaxDays != 3650 || r.ChangedBy != alice.Account() {
		t.Errorf("retention: %+v", r)
	}
	expectOutput(t, runCtl(t, lab, "messaging", "spaces"), " 7d (custom)", " 3650d")

	queryCore(t, lab, `UPDATE msg_message SET created = created - ?`, (8 * 24 * time.Hour).Microseconds())
	runCtl(t, lab, "messaging", "expire")
	expectTexts(t, short)
	expectTexts(t, held, "budget held")
	expectTexts(t, standard, "budget standard")
	awaitHits(t, alice, "budget", "budget standard", "budget held")
	awaitStoredFiles(t, lab, 2)
	expectOutput(t, runCtl(t, lab, "activity"), "set-space-retention", short.ID()+" days=7")
}

func TestFederatedMemberFollowsSpaceRetention(t *testing.T) {
	suite.Require(t, suite.Messaging)
	labs := federate(t, "a.example", "b.example")
	for _, lab := range labs {
		allowExternal(t, lab, "*")
	}
	home, alice, bob := labs[0], labs[0].Admin, labs[1].Admin
	events := watch(t, bob, nil)
	hosted := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Members: []string{bob.Account()}}))(t)
	remote := awaitSpace(t, events, hosted.ID(), false)
	send(t, remote, "old")

	runCtl(t, home, "messaging", "settings", "set", "space-retention", "minDays=7")
	week := messaging.RetentionChange{Days: 7, ConfirmDeletion: true}
	expectCode(t, remote.SetRetention(must.Context(t), week), "forbidden")
	must.Succeed(t, hosted.SetRetention(must.Context(t), week))
	for _, info := range append(must.Get(bob.Spaces(must.Context(t)))(t), must.Get(remote.Info(must.Context(t)))(t)) {
		if r := info.Retention; r.Days != 7 || r.ChangedBy != alice.Account() {
			t.Errorf("retention: %+v", r)
		}
	}
	queryCore(t, home, `UPDATE msg_message SET created = created - ?`, (8 * 24 * time.Hour).Microseconds())
	runCtl(t, home, "messaging", "expire")
	expectTexts(t, remote)
}
