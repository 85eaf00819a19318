package accesstest

import (
	"archive/zip"
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const reasonFixed = "the members of a direct space cannot change"

// The appliance and the KMS enforce the same rules of membership (BT1).
func TestMembershipRules(t *testing.T) {
	t.Parallel()
	alice := wrapAdmin(t, messaginglab.Start(t, ""))
	bob, carol := alice.inviteColleague("Bob"), alice.inviteColleague("Carol")
	bot := carol.createBot("Helper")
	checkBotRules(t, alice, bot, carol)
	checkBotLeavesWithItsOwner(t, alice, bob, bot, carol)
	checkNewDirectSpace(t, alice, bob, carol)
	checkUnmarkedDirectSpace(t, carol, bob)
	checkDisputedDirectSpace(t, alice, carol)
	checkFalseDirectSpace(t, bot, bob)
	checkGroupIsNotFrozen(t, alice, bob, carol)
	checkAttribution(t, alice, bob, carol, bob)
}

func checkBotLeavesWithItsOwner(t *testing.T, moderator, other, bot, owner *spaceUser) {
	ctx := must.Context(t)
	group := moderator.createUnmarked(wire.Group, false, owner, other, bot)
	members, path := moderator.openSpace(group).Members(), "/spaces/"+group.URI.ID.String()
	must.Succeed(t, members.Remove(ctx, owner.Account()))
	expectErrorText(t, bot.fetchKey(group.Current), "403")
	expectErrorText(t, bot.callAppliance(http.MethodGet, path, nil, nil), "not a member")

	// A member can add it again, and it then stays without its owner.
	must.Succeed(t, members.Add(ctx, bot.Account()))
	must.Succeed(t, members.Remove(ctx, other.Account()))
	must.Succeed(t, bot.fetchKey(group.Current))
	must.Succeed(t, bot.callAppliance(http.MethodGet, path, nil, nil))

	// The bot could add its owner again to a group that it alone moderates.
	bots := bot.createUnmarked(wire.Group, false, owner, other)
	other.expectBothRefuse(bots, owner, roleRemoved, "owns the bot")
}

func checkBotRules(t *testing.T, moderator, bot, owner *spaceUser) {
	ctx := must.Context(t)
	group := moderator.createUnmarked(wire.Group, false, bot)
	for range 2 { // as a participant, and as a moderator
		bot.expectBothRefuse(group, owner, wire.Participant, "a bot can change")
		bot.expectBothRefuse(group, owner, wire.Moderator, "a bot can change")
		bot.expectBothRefuse(group, moderator, roleRemoved, "a bot can change")
		must.Succeed(t, moderator.openSpace(group).Members().Promote(ctx, bot.Account()))
	}
	must.Succeed(t, bot.openSpace(group).Members().Remove(ctx, bot.Account()))
	expectErrorText(t, owner.fetchKey(group.Current), "403")
	expectErrorText(t, bot.fetchKey(group.Current), "403")

	own := must.Get(bot.CreateGroup(ctx, messaging.Group{}))(t).Members()
	must.Succeed(t, own.Add(ctx, owner.Account()), own.Promote(ctx, moderator.Account()), own.Remove(ctx, owner.Account()))
}

func checkNewDirectSpace(t *testing.T, creator, peer, third *spaceUser) {
	direct := creator.fetchResource(must.Get(creator.OpenDirect(must.Context(t), peer.Account()))(t))
	expectErrorText(t, creator.markResource(direct, kmswire.MarkGroup), reasonFixed)
	for _, actor := range []*spaceUser{creator, peer} {
		actor.expectBothRefuse(direct, peer, roleRemoved, reasonFixed)
		actor.expectBothRefuse(direct, creator, roleRemoved, reasonFixed)
		actor.expectBothRefuse(direct, third, wire.Participant, reasonFixed)
	}
	elsewhere := must.Get(creator.KMS().CreateResource(must.Context(t), kmswire.NewResource{}))(t)
	_, err := creator.KMS().BindKey(must.Context(t), direct.Current, elsewhere.URI)
	expectErrorText(t, err, "already bound")
	must.Succeed(t, peer.fetchKey(direct.Current))
}

func checkUnmarkedDirectSpace(t *testing.T, creator, peer *spaceUser) {
	direct := creator.createUnmarked(wire.Direct, false, peer)
	must.WaitFor(t, "the mark of the client that lists its spaces", func() bool {
		must.Get(peer.Spaces(must.Context(t)))(t)
		return must.Get(peer.KMS().Resource(must.Context(t), direct.URI))(t).Fixed
	})
	creator.expectBothRefuse(direct, peer, roleRemoved, reasonFixed)
}

// A creator who calls a direct space a group can end it, but cannot take its history.
func checkDisputedDirectSpace(t *testing.T, creator, peer *spaceUser) {
	ctx := must.Context(t)
	direct := creator.createUnmarked(wire.Direct, false, peer)
	must.Get(peer.openSpace(direct).Send(ctx, messaging.Draft{Text: "evidence"}))(t)
	must.Succeed(t, creator.markResource(direct, kmswire.MarkGroup), creator.changeAtKMS(direct, peer, roleRemoved))
	expectErrorText(t, peer.fetchKey(must.Get(creator.KMS().Resource(ctx, direct.URI))(t).Current), "403")

	var export bytes.Buffer
	must.Succeed(t, must.Get(peer.site.SignIn(ctx, peer.name))(t).Export(ctx, &export))
	archive := must.Get(zip.NewReader(bytes.NewReader(export.Bytes()), int64(export.Len())))(t)
	if text := must.Get(fs.ReadFile(archive, "spaces/"+direct.URI.ID.String()+"/messages.jsonl"))(t); !bytes.Contains(text, []byte("evidence")) {
		t.Errorf("a new device exports %s", text)
	}
}

// A client writes nothing that the other member could take away.
func checkFalseDirectSpace(t *testing.T, creator, peer *spaceUser) {
	direct := creator.createUnmarked(wire.Direct, false, peer)
	must.Succeed(t, creator.markResource(direct, kmswire.MarkGroup))
	if _, err := peer.openSpace(direct).Send(must.Context(t), messaging.Draft{Text: "private"}); !errors.Is(err, messaging.ErrForeignMember) {
		t.Errorf("sending to a direct space that cannot be marked: %v", err)
	}
}

func checkGroupIsNotFrozen(t *testing.T, moderator, member, third *spaceUser) {
	ctx := must.Context(t)
	for _, group := range []kmswire.Resource{
		moderator.fetchResource(must.Get(moderator.CreateGroup(ctx, messaging.Group{Moderated: true, Members: []string{member.Account()}}))(t)),
		moderator.createUnmarked(wire.Group, false, member),
		moderator.createUnmarked(wire.Group, true, member, third),
	} {
		expectErrorText(t, member.markResource(group, kmswire.MarkDirect), "not a direct space")
	}
	pair := moderator.createUnmarked(wire.Group, true, member)
	members := moderator.openSpace(pair).Members()
	must.Succeed(t, member.markResource(pair, kmswire.MarkDirect), members.Add(ctx, third.Account()), members.Remove(ctx, third.Account()))
	must.Succeed(t, member.markResource(pair, kmswire.MarkDirect), moderator.changeAtKMS(pair, member, roleRemoved))

	pair = moderator.createUnmarked(wire.Group, true, member)
	must.Succeed(t, moderator.markResource(pair, kmswire.MarkDirect), member.openSpace(pair).Members().Remove(ctx, member.Account()))
	expectErrorText(t, member.fetchKey(pair.Current), "403")
}

// A change at the KMS alone is shown under the name of its author, not of the member who repairs it.
func checkAttribution(t *testing.T, author, repairer, outsider, reader *spaceUser) {
	ctx := must.Context(t)
	group := repairer.createUnmarked(wire.Group, false, author, reader)
	must.Eventually(t, func() error { return reader.callAppliance(http.MethodGet, "/spaces/"+group.URI.ID.String(), nil, nil) })
	repaired, read := repairer.openSpace(group), reader.openSpace(group)
	must.Succeed(t, author.changeAtKMS(group, outsider, wire.Participant))
	must.Get(repaired.Members().List(ctx))(t)
	if members := must.Get(read.Members().List(ctx))(t); members[0].AddedBy != "" || members[1].AddedBy != repairer.Account() || members[len(members)-1].AddedBy != author.Account() {
		t.Errorf("members: %+v", members)
	}
	must.Succeed(t, author.changeAtKMS(repairer.fetchResource(repaired), outsider, roleRemoved))
	must.Get(repaired.Members().List(ctx))(t)
	must.Succeed(t, repaired.Members().Add(ctx, outsider.Account()))
	var stored wire.Messages // as webhooks and compliance records have them
	must.Succeed(t, reader.callAppliance(http.MethodGet, "/spaces/"+group.URI.ID.String()+"/history", nil, &stored))
	if unknown := "unknown@" + group.URI.Host; !slices.EqualFunc(stored.Messages, []string{unknown, unknown, repairer.Account()}, func(m wire.Message, sender string) bool { return m.Sender == sender }) {
		t.Errorf("the stored notice of a repair must name no member: %+v", stored.Messages)
	}
	notices, _, err := read.History(ctx, messaging.Page{})
	if !slices.EqualFunc(notices, []*spaceUser{author, author, repairer}, func(m messaging.Message, by *spaceUser) bool {
		return m.Sender == by.Account() && maps.Equal(m.ChangedBy, map[string]string{outsider.Account(): by.Account()})
	}) {
		t.Errorf("notices: %+v, %v", notices, err)
	}
}

// A member of another organization marks direct spaces and reads the record through its KMS (X3).
func TestFederatedMembershipRules(t *testing.T) {
	suite.Require(t, suite.Access)
	home, partner := messaginglab.StartOrganization(t, "home.example"), messaginglab.StartOrganization(t, "partner.example")
	must.Succeed(t, messaginglab.Federate(must.Context(t), home, partner))
	for site, other := range map[*messaginglab.Lab]string{home: partner.Domain, partner: home.Domain} {
		must.Get(site.Ctl(must.Context(t), "messaging", "settings", "set", "contacts", "external="+other))(t)
		awaitMetricLine(t, site, "sotto_messaging_federation_unreachable_peers 0")
	}
	alice, guest := wrapAdmin(t, home), wrapAdmin(t, partner)
	checkUnmarkedDirectSpace(t, alice, guest)
	checkAttribution(t, alice, alice.inviteColleague("Bob"), alice.inviteColleague("Carol"), guest)
	expectErrorText(t, guest.markResource(alice.createUnmarked(wire.Group, false, guest), kmswire.MarkDirect), "409")

	group := alice.createUnmarked(wire.Group, false, guest)
	must.Eventually(t, func() error { return guest.changeAtAppliance(group, guest, roleRemoved) })
	must.Get(alice.openSpace(group).Members().List(must.Context(t)))(t) // removes the guest at the KMS
	if notice := must.Get(alice.openSpace(group).Message(must.Context(t), 1))(t); notice.Sender != guest.Account() {
		t.Errorf("the guest's departure: %+v", notice)
	}
}

func awaitMetricLine(t *testing.T, site *messaginglab.Lab, line string) {
	t.Helper()
	must.WaitFor(t, line, func() bool { return strings.Contains(must.Get(site.Metrics(must.Context(t)))(t), line+"\n") })
}

// An account shares its daily limits with its bots, and they never prevent a removal.
func TestDailyLimits(t *testing.T) {
	suite.Require(t, suite.Access)
	site := messaginglab.Start(t, "[kms]\nresources_per_day = 2\nkeys_per_day = 3\ninvitations_per_day = 2\n[messaging]\nspaces_per_day = 2\ninvitations_per_day = 2\n")
	alice := wrapAdmin(t, site)
	bob, bot, ctx := alice.inviteColleague("Bob"), alice.createBot("Helper"), must.Context(t)
	group := alice.createUnmarked(wire.Group, false, bob)
	bot.createUnmarked(wire.Group, false, bob)
	_, err := alice.KMS().CreateKeys(ctx, 2, group.URI)
	expectErrorText(t, err, "at most 3 keys a day")
	last := must.Get(alice.KMS().CreateKeys(ctx, 1, group.URI))(t)[0].URI // the refused request used nothing
	for _, user := range []*spaceUser{alice, bot} {
		_, err = user.CreateGroup(ctx, messaging.Group{})
		expectErrorText(t, err, "at most 2 resources a day")
		expectErrorText(t, user.callAppliance(http.MethodPost, "/spaces", wire.NewSpace{ID: kmswire.NewID().String(), Kind: wire.Group}, nil), "at most 2 spaces a day")
	}
	alice.expectBothRefuse(group, bot, wire.Participant, "at most 2 invitations a day")
	bob.createUnmarked(wire.Group, false, alice)

	space := alice.openSpace(group)
	must.Succeed(t, space.Members().Promote(ctx, bob.Account()), space.Members().Remove(ctx, bob.Account()))
	if alice.fetchResource(space).Current == last {
		t.Error("the removal did not rotate the key")
	}
	must.Get(space.Send(ctx, messaging.Draft{Text: "under the new key"}))(t)
	awaitMetricLine(t, site, "sotto_messaging_quota_spaces_refused_total 2")
	awaitMetricLine(t, site, "sotto_messaging_quota_invitations_refused_total 1")
}
