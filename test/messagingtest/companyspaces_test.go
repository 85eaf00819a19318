//go:build linux

package messagingtest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func changeGroups(t *testing.T, l *messaginglab.Lab, args ...string) {
	t.Helper()
	must.Get(l.Ctl(must.Context(t), append([]string{"groups"}, args...)...))(t)
}

// importStaff creates accounts in the group Staff.
func importStaff(t *testing.T, l *messaginglab.Lab, count int) (accounts []string) {
	t.Helper()
	rows, file := []byte("email,name,groups\n"), filepath.Join(t.TempDir(), "staff.csv")
	for i := range count {
		rows = fmt.Appendf(rows, "%s,Staff %05d,Staff\n", l.Email(fmt.Sprintf("staff%05d", i)), i)
	}
	must.Succeed(t, os.WriteFile(file, rows, 0o600))
	must.Get(l.Ctl(must.Context(t), "users", "import", file))(t)
	for after := ""; len(accounts) < count; {
		var page identitywire.Users
		must.Succeed(t, l.Admin.Identity().Do(must.Context(t), http.MethodGet, "/v1/users?limit=500&search=staff&after="+url.QueryEscape(after), nil, &page))
		for _, user := range page.Users {
			accounts = append(accounts, wire.AccountName(user.ID, wire.DomainOf(l.Admin.Account())))
		}
		after = page.Users[len(page.Users)-1].Email
	}
	return accounts
}

func summarizeResource(t *testing.T, c *messaging.Client, space *messaging.Space) kmswire.Resource {
	t.Helper()
	uri, _ := kmswire.ParseURI(must.Get(space.Info(must.Context(t)))(t).Resource)
	resource, _, err := c.KMS().QueryMembers(must.Context(t), "", uri, kmswire.MemberQuery{})
	must.Succeed(t, err)
	return resource
}

// expectSize compares the number of members at the appliance and at the KMS.
func expectSize(t *testing.T, c *messaging.Client, space *messaging.Space, want int) {
	t.Helper()
	if routed, authorized := must.Get(space.Info(must.Context(t)))(t).Members, summarizeResource(t, c, space).MemberCount; routed != want || authorized != want {
		t.Errorf("%d members at the appliance and %d at the KMS, want %d", routed, authorized, want)
	}
}

func expectKMSStatus(t *testing.T, err error, status int) {
	t.Helper()
	if !errors.Is(err, kmswire.Refuse(status, "")) {
		t.Errorf("got %v, want the KMS status %d", err, status)
	}
}

// Row I3.
func TestSpaceFollowsAGroup(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	l, ctx := messaginglab.Start(t, ""), must.Context(t)
	bob, carol, dan := must.Get(l.SignUp(ctx, "Bob"))(t), must.Get(l.SignUp(ctx, "Carol"))(t), must.Get(l.SignUp(ctx, "Dan"))(t)
	changeGroups(t, l, "create", "Sales")
	changeGroups(t, l, "add", "Sales", l.Email("Bob"))
	changeGroups(t, l, "add", "Sales", l.Email("Carol"))
	space := must.Get(l.Admin.CreateGroup(ctx, messaging.Group{Title: "Deals", Members: []string{bob.Account()}}))(t)
	send(t, space, "history")
	expectKMSStatus(t, reopenSpace(t, bob, space).Members().FollowGroup(ctx, "Sales"), kmswire.StatusForbidden)
	expectKMSStatus(t, space.Members().FollowGroup(ctx, "g_unknown"), kmswire.StatusConflict)
	expectCode(t, space.Members().FollowGroup(ctx, "Sale"), wire.CodeNotFound)
	must.Succeed(t, space.Members().FollowGroup(ctx, "sales"))
	expectHistory(t, carol, space, "history")
	must.Succeed(t, reopenSpace(t, carol, space).Members().Add(ctx, carol.Account())) // she still leaves with the group
	before := summarizeResource(t, bob, space)
	if before.Group.Name != "Sales" {
		t.Errorf("a member sees the group %+v", before.Group)
	}

	// A group that only the appliance follows gives no key.
	private := must.Get(l.Admin.CreateGroup(ctx, messaging.Group{}))(t)
	send(t, private, "secret")
	request(t, l, l.Admin, http.MethodPut, "/spaces/"+private.ID()+"/group", wire.GroupChoice{Group: before.Group.ID}, nil)
	expectHistory(t, bob, private, "?")

	restore := backUpKMS(t, l)
	leaving, joining := watch(t, carol, nil), watch(t, dan, nil)
	changeGroups(t, l, "remove", "Sales", l.Email("Bob"))
	changeGroups(t, l, "remove", "Sales", l.Email("Carol"))
	changeGroups(t, l, "add", "Sales", l.Email("Dan"))
	awaitSpace(t, leaving, space.ID(), true)
	awaitSpace(t, joining, space.ID(), false)
	expectChange := func() {
		t.Helper()
		expectHistory(t, dan, space, "history")
		expectSize(t, bob, space, 3)
		_, err := carol.KMS().Key(must.Context(t), before.Current)
		if expectKMSStatus(t, err, kmswire.StatusForbidden); summarizeResource(t, bob, space).Current == before.Current {
			t.Error("the leaver has the current key")
		}
	}
	expectChange()
	restore()
	dan = must.Get(l.SignIn(must.Context(t), "Dan"))(t)
	expectChange()

	leaving = watch(t, dan, nil)
	changeGroups(t, l, "delete", "Sales")
	awaitSpace(t, leaving, space.ID(), true)
	expectSize(t, bob, space, 2)
	if group := must.Get(space.Members().FetchFollowedGroup(must.Context(t)))(t); group.Name != "Sales" || group.State != "deleted" {
		t.Errorf("the deleted group: %+v", group)
	}
	must.Succeed(t, space.Members().UnfollowGroup(must.Context(t)))
	if group := summarizeResource(t, bob, space).Group; group.ID != "" {
		t.Errorf("the space still follows %+v", group)
	}
}

func TestSpaceOf2000Members(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	l := messaginglab.Start(t, "")
	bob, staff := must.Get(l.SignUp(must.Context(t), "Bob"))(t), importStaff(t, l, 1998)
	restore := backUpKMS(t, l)
	space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{Moderated: true, Members: append(staff, bob.Account())}))(t)
	expectSize(t, bob, space, 2000)

	ctx, his := must.Context(t), reopenSpace(t, bob, space)
	must.Get(space.Send(ctx, messaging.Draft{Text: "welcome", Mentions: []string{wire.MentionAll}}))(t)
	if expectHistory(t, bob, space, "welcome"); !must.Get(his.Info(ctx))(t).Mentioned {
		t.Error("a mention of all has not reached a member")
	}
	if found := must.Get(his.Members().Find(ctx, "staff 01234"))(t); len(found) != 1 || found[0].Account != staff[1234] || found[0].AddedBy != l.Admin.Account() {
		t.Errorf("found %+v", found)
	}
	must.Succeed(t, space.Members().Remove(ctx, staff[1234]))
	if found := must.Get(his.Members().Find(ctx, "staff 01234"))(t); len(found) != 0 {
		t.Errorf("found the removed member: %+v", found)
	}
	if last := must.Get(his.Members().ListPage(ctx, 1990))(t); len(last) != 9 || last[8].Account != bob.Account() {
		t.Errorf("the last page: %+v", last)
	}

	restore()
	ctx = must.Context(t)
	must.Succeed(t, space.Recovery().Confirm(ctx, must.Get(space.Recovery().Review(ctx))(t)))
	must.Succeed(t, space.Members().Remove(ctx, l.Admin.Account()))
	expectSize(t, bob, his, 1998)
	if first := must.Get(his.Members().ListPage(ctx, 0))(t)[0]; first.Account != staff[0] || !first.Moderator {
		t.Errorf("the successor: %+v", first)
	}
}

func TestListFetchesOnlyChanges(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	l := messaginglab.Start(t, "")
	bob, staff := must.Get(l.SignUp(must.Context(t), "Bob"))(t), importStaff(t, l, 1350)
	device, received := signInMetered(t, l, "Admin")
	for _, size := range []int{100, 1100} {
		space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{Members: append(staff[:size:size], bob.Account())}))(t)
		members, ctx := reopenSpace(t, device, space).Members(), must.Context(t)
		var last []messaging.Member
		list := func() int64 {
			t.Helper()
			received.Store(0)
			last = must.Get(members.List(must.Context(t)))(t)
			cost, want := received.Load(), must.Get(reopenSpace(t, l.Admin, space).Members().List(must.Context(t)))(t)
			if !slices.Equal(last, want) {
				t.Errorf("the updated list of %d members differs from a new one of %d", len(last), len(want))
			}
			return cost
		}
		m := send(t, space, "news")
		whole := list()
		for _, c := range []struct {
			name     string
			maxBytes int64
			change   func() error
		}{
			{"nothing", 4000, func() error { return nil }},
			{"read position", 6000, func() error { return reopenSpace(t, bob, space).MarkRead(ctx, m.Sequence) }},
			{"addition", 10000, func() error { return space.Members().Add(ctx, staff[size]) }},
			{"promotion", 10000, func() error { return space.Members().Promote(ctx, staff[7]) }},
			{"removal", 10000, func() error { return space.Members().Remove(ctx, staff[8]) }},
			{"return", 10000, func() error {
				return errors.Join(space.Members().Remove(ctx, staff[9]), space.Members().Add(ctx, staff[9]))
			}},
			{"many additions", whole / 2, func() error { return space.Members().Add(ctx, staff[size+1:][:size/5]...) }},
		} {
			before := last
			must.Succeed(t, c.change())
			cost := list()
			if t.Logf("%d members, %s: %d bytes, and %d for the whole list", size, c.name, cost, whole); cost > c.maxBytes {
				t.Errorf("%s: the change was not fetched alone", c.name)
			}
			if slices.Equal(last, before) != (c.name == "nothing") {
				t.Errorf("%s: the list does not show it", c.name)
			}
		}

		// Only the digest reveals a promotion that the appliance has missed.
		must.Get(l.Admin.KMS().Authorize(must.Context(t), summarizeResource(t, l.Admin, space).URI, kmswire.Moderator, staff[10]))(t)
		list()
	}
}

func TestAdministratorDeletesASpace(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	l, ctx := messaginglab.Start(t, ""), must.Context(t)
	officer := must.Get(l.SignUp(ctx, "Olga", "compliance"))(t)
	space := must.Get(l.Admin.OpenDirect(ctx, officer.Account()))(t)
	send(t, space, "obsolete")
	must.Succeed(t, officer.Holds().Place(ctx, "matter", messaging.HoldScope{Accounts: []string{l.Admin.Account()}}))
	if _, err := l.Ctl(ctx, "messaging", "spaces", "delete", "--yes", space.ID()); err == nil {
		t.Error("a held space was deleted")
	}
	expectHistory(t, officer, space, "obsolete")
	must.Succeed(t, officer.Holds().Release(ctx, "matter"))
	if _, err := l.Ctl(ctx, "messaging", "spaces", "delete", space.ID()); err == nil {
		t.Error("a space was deleted without confirmation")
	}
	events := watch(t, officer, nil)
	must.Get(l.Ctl(ctx, "messaging", "spaces", "delete", "--yes", space.ID()))(t)
	awaitSpace(t, events, space.ID(), true)
	if list := must.Get(l.Ctl(ctx, "messaging", "spaces", "list"))(t); strings.Contains(list, space.ID()) {
		t.Errorf("the space is still listed:\n%s", list)
	}
	expectHistory(t, officer, must.Get(l.Admin.OpenDirect(ctx, officer.Account()))(t))
}

func TestGroupThatTheApplianceCanChangeIsNotFollowed(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	l, ctx := messaginglab.Start(t, ""), must.Context(t)
	var directory struct{ Token string }
	must.Succeed(t, l.Admin.Identity().Do(ctx, http.MethodPost, "/v1/directories", map[string]any{"name": "okta", "type": "scim", "viaAppliance": true}, &directory))
	body := strings.NewReader(`{"schemas": ["urn:ietf:params:scim:schemas:core:2.0:Group"], "displayName": "Exposed"}`)
	r := must.Get(http.NewRequestWithContext(ctx, http.MethodPost, l.URL+"/scim/v2/Groups", body))(t)
	r.Header = http.Header{"Authorization": {"Bearer " + directory.Token}, "Content-Type": {"application/scim+json"}}
	must.Succeed(t, must.Get(l.Transport.RoundTrip(r))(t).Body.Close())
	var list identitywire.Groups
	if must.Succeed(t, l.Admin.Identity().Do(ctx, http.MethodGet, "/v1/groups", nil, &list)); len(list.Groups) != 1 {
		t.Fatalf("groups: %+v", list)
	}
	members := must.Get(l.Admin.CreateGroup(ctx, messaging.Group{}))(t).Members()
	expectCode(t, members.FollowGroup(ctx, "Exposed"), wire.CodeNotFound)
	expectKMSStatus(t, members.FollowGroup(ctx, list.Groups[0].ID), kmswire.StatusConflict)
}

// TestRemovalAmong10000Members times each removal until a message under the new key is stored.
func TestRemovalAmong10000Members(t *testing.T) {
	suite.Require(t, suite.Timing)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	began, l := time.Now(), messaginglab.Start(t, "")
	staff := importStaff(t, l, wire.MaxMembers)
	space := must.Get(l.Admin.CreateGroup(ctx, messaging.Group{Moderated: true}))(t)
	imported := time.Now()
	must.Succeed(t, space.Members().FollowGroup(ctx, "Staff"))
	t.Logf("setup: %v, of which following the group: %v", time.Since(began), time.Since(imported))
	expectSize(t, l.Admin, space, wire.MaxMembers)
	if group := summarizeResource(t, l.Admin, space).Group; group.State != "waiting" {
		t.Errorf("the group of a full space: %+v", group)
	}
	slices.Sort(staff) // the last one is waiting
	expectCode(t, space.Members().Add(ctx, staff[len(staff)-1]), wire.CodeTooLarge)

	var removals, totals []time.Duration
	for _, account := range staff[:21] {
		old, began := summarizeResource(t, l.Admin, space).Current, time.Now()
		must.Succeed(t, space.Members().Remove(ctx, account))
		removals = append(removals, time.Since(began))
		sent := send(t, space, "after a removal")
		if totals = append(totals, time.Since(began)); fetchStored(t, l, l.Admin, sent).Content.Key == old.String() {
			t.Fatal("the key has not changed")
		}
	}
	slices.Sort(removals)
	slices.Sort(totals)
	t.Logf("removal with the key change: median %v, maximum %v; with the next message: median %v, maximum %v", removals[10], removals[20], totals[10], totals[20])

	changeGroups(t, l, "add", "Staff", l.Email("Admin"))
	other := must.Get(l.Admin.CreateGroup(ctx, messaging.Group{}))(t)
	expectKMSStatus(t, other.Members().FollowGroup(ctx, "Staff"), kmswire.StatusConflict)
}

func TestRefusedJoinerGetsNoKey(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	l, ctx := messaginglab.Start(t, ""), must.Context(t)
	changeGroups(t, l, "create", "Sales")
	var joiners []*messaging.Client
	for _, name := range []string{"Bob", "Carol", "Dan"} {
		joiners = append(joiners, must.Get(l.SignUp(ctx, name))(t))
		changeGroups(t, l, "add", "Sales", l.Email(name))
	}
	slices.SortFunc(joiners, func(a, b *messaging.Client) int { return strings.Compare(a.Account(), b.Account()) })
	// One is separated from a member, and one from an earlier joiner.
	runCtl(t, l, "messaging", "rules", "add", "deny", "account:"+l.Admin.Account(), "account:"+joiners[1].Account())
	runCtl(t, l, "messaging", "rules", "add", "deny", "account:"+joiners[0].Account(), "account:"+joiners[2].Account())
	space := must.Get(l.Admin.CreateGroup(ctx, messaging.Group{}))(t)
	key := parseKeyOf(t, l, l.Admin, send(t, space, "history"))
	must.Succeed(t, space.Members().FollowGroup(ctx, "Sales"))
	expectHistory(t, joiners[0], space, "history")
	expectKeyRefused(t, joiners[1], key)
	expectKeyRefused(t, joiners[2], key)
	if expectSize(t, l.Admin, space, 2); summarizeResource(t, l.Admin, space).Group.State != "waiting" {
		t.Error("the members are not told that joiners wait")
	}

	runCtl(t, l, "messaging", "rules", "delete", "1")
	must.WaitFor(t, "the admitted joiner", func() bool { return len(must.Get(space.Members().List(must.Context(t)))(t)) == 3 })
	expectHistory(t, joiners[1], space, "history")
	expectKeyRefused(t, joiners[2], key)
}

func TestGuestFindsMembersOfALargeSpace(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	labs := federate(t, "a.example", "b.example")
	home, guest := labs[0], must.Get(labs[1].SignUp(must.Context(t), "Greta"))(t)
	allowExternal(t, home, "b.example")
	allowExternal(t, labs[1], "a.example")
	staff, events := importStaff(t, home, 1101), watch(t, guest, nil)
	space := must.Get(home.Admin.CreateGroup(must.Context(t), messaging.Group{Members: staff[:1100]}))(t)
	must.Succeed(t, space.Members().Add(must.Context(t), guest.Account()))
	for _, s := range []*messaging.Space{space, awaitSpace(t, events, space.ID(), false)} {
		for text, want := range map[string][]string{"ff 01099": {staff[1099]}, "gret": {guest.Account()}, "ff 01100": nil} {
			found := must.Get(s.Members().Find(must.Context(t), text))(t)
			if !slices.EqualFunc(found, want, func(m messaging.Member, account string) bool { return m.Account == account }) {
				t.Errorf("%q finds %+v, want %v", text, found, want)
			}
		}
	}
}
