package compat

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/internal/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/feature/messaging/wire"
	"github.com/sotto-edge/sotto/internal/lab"
	"github.com/sotto-edge/sotto/internal/lab/messaginglab"
	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/lab/storetest"
	"github.com/sotto-edge/sotto/internal/lab/suite"
	"github.com/sotto-edge/sotto/internal/store"
)

// withSmallSpaces has at most 1000 members in a space, and a KMS without member queries and groups.
const withSmallSpaces release = "5493bb0e"

func TestReleasedGoClientInLargeSpace(t *testing.T) {
	suite.Require(t, suite.Compat)
	const staff = 1500
	client, binary := withSmallSpaces.buildClient(t), currentBinary(t)
	l := must.Get(messaginglab.Launch(must.Context(t), binary, ""))(t)
	defer func() { must.Succeed(t, l.Close()) }()
	must.Get(l.SignUp(must.Context(t), "Bob"))(t)
	rows := []byte("email,name,groups\n")
	for i := range staff {
		rows = fmt.Appendf(rows, "%s,Staff %d,Staff\n", l.Email(fmt.Sprint("staff", i)), i)
	}
	must.Get(l.Ctl(must.Context(t), "users", "import", lab.WriteFile(t, "staff.csv", string(rows))))(t)
	must.Get(l.Ctl(must.Context(t), "groups", "add", "Staff", l.Email("Bob")))(t)
	space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{}))(t)
	must.Succeed(t, space.Members().FollowGroup(must.Context(t), "Staff"))
	must.Get(space.Send(must.Context(t), messaging.Draft{Text: "welcome"}))(t)

	run(t, client, "use-large-space", l.URL, l.Email("Bob"), messaginglab.Password, space.ID(), strconv.Itoa(staff+2))
	history, _, err := space.History(must.Context(t), messaging.Page{Limit: 2})
	if err != nil || !slices.ContainsFunc(history, func(m messaging.Message) bool { return m.Text == "thanks" }) {
		t.Errorf("history %+v: %v", history, err)
	}
	if members := must.Get(space.Info(must.Context(t)))(t).Members; members != staff+1 {
		t.Errorf("%d members, want %d", members, staff+1)
	}
}

func TestMemberChangesAtReleasedKMS(t *testing.T) {
	suite.Require(t, suite.Compat)
	binary := withSmallSpaces.buildBinary(t)
	l := must.Get(messaginglab.Launch(must.Context(t), binary, ""))(t)
	defer func() { must.Succeed(t, l.Close()) }()
	ctx := must.Context(t)
	bob := must.Get(l.SignUp(ctx, "Bob"))(t)
	space := must.Get(l.Admin.CreateGroup(ctx, messaging.Group{Moderated: true}))(t)
	must.Succeed(t, space.Members().Add(ctx, bob.Account()), space.Members().Remove(ctx, l.Admin.Account()))
	members := must.Get(must.Get(bob.Space(ctx, space.ID()))(t).Members().ListPage(ctx, 0))(t)
	if len(members) != 1 || members[0].Account != bob.Account() || !members[0].Moderator {
		t.Errorf("members: %+v", members)
	}
}

// withoutFurtherReactions is the last release that has at most 100 reactions to a message, and that
// always sends the whole member list.
const withoutFurtherReactions release = "d2f72762"

func TestRepeatedListAtReleasedAppliance(t *testing.T) {
	suite.Require(t, suite.Compat)
	binary := withoutFurtherReactions.buildBinary(t)
	l := must.Get(messaginglab.Launch(must.Context(t), binary, ""))(t)
	defer func() { must.Succeed(t, l.Close()) }()
	ctx := must.Context(t)
	bob := must.Get(l.SignUp(ctx, "Bob"))(t)
	space := must.Get(l.Admin.CreateGroup(ctx, messaging.Group{Members: []string{bob.Account()}}))(t)
	must.Get(space.Members().List(ctx))(t)
	m := must.Get(must.Get(bob.Space(ctx, space.ID()))(t).Send(ctx, messaging.Draft{Text: "hello"}))(t)
	hasRead := func(member messaging.Member) bool {
		return member.Account == bob.Account() && member.Read == m.Sequence
	}
	if members := must.Get(space.Members().List(ctx))(t); len(members) != 2 || !slices.ContainsFunc(members, hasRead) {
		t.Errorf("after a message: %+v", members)
	}
	must.Succeed(t, space.Members().Remove(ctx, bob.Account()))
	if members := must.Get(space.Members().List(ctx))(t); len(members) != 1 {
		t.Errorf("after a removal: %+v", members)
	}
}

var setReactions = spaces.Domain.Query(`UPDATE msg_message SET reactions = ? WHERE sequence = ?`)

func TestFurtherReactionsWaitForTheLastNode(t *testing.T) {
	suite.Require(t, suite.Compat)
	storetest.Need(t)
	current := currentBinary(t)
	cluster := startLinkedCluster(t, lab.Config{Binary: withoutFurtherReactions.buildBinary(t), Services: true})
	install := func(n *lab.Node) { must.Succeed(t, os.Remove(n.Binary), os.Symlink(current, n.Binary)) }
	for _, n := range cluster.Nodes[:2] {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
		install(n)
		must.Get(n.Ctl(must.Context(t), "node", "upgrade", n.Name))(t)
		must.Succeed(t, cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
	}
	l := messaginglab.Claim(t, cluster, cluster.Nodes[0])
	space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{}))(t)
	m := must.Get(space.Send(must.Context(t), messaging.Draft{Text: "announcement"}))(t)
	carried := make([]wire.Reactions, wire.MaxCarriedReactions)
	for i := range carried {
		carried[i].Sender = fmt.Sprintf("u_%d@example.org", i)
	}
	must.Succeed(t, storetest.Open(t, cluster.Database.URL(), spaces.Domain).Update(must.Context(t), func(tx *store.Tx) error {
		_, err := tx.Exec(setReactions, encodeJSON(t, carried), m.Sequence)
		return err
	}))
	react := func() error { return space.React(must.Context(t), m, "👍") }
	expectRefusal := func(when string) {
		t.Helper()
		err := react()
		if refusal, ok := errors.AsType[*messaging.Error](err); !ok || refusal.Code != wire.CodeTooLarge {
			t.Fatalf("a further reaction %s: %v", when, err)
		}
	}
	expectRefusal("while the released node runs")
	last := cluster.Nodes[2]
	must.Succeed(t, last.Stop())
	expectRefusal("while the released node is down")
	install(last)
	must.Succeed(t, last.Start(must.Context(t)))
	must.Eventually(t, react)
	if got := must.Get(space.Message(must.Context(t), m.Sequence))(t).Reactions["👍"]; !slices.Contains(got, l.Admin.Account()) {
		t.Errorf("reactions after the upgrade: %v", got)
	}
}
