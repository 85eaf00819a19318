//go:build linux

package messagingtest

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestMoreThan100MembersReact(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	labs := federate(t, "a.example", "b.example")
	home, guest := labs[0], must.Get(labs[1].SignUp(must.Context(t), "Greta"))(t)
	allowExternal(t, home, "b.example")
	allowExternal(t, labs[1], "a.example")
	officer := must.Get(home.SignUp(must.Context(t), "Olga", "compliance"))(t)
	var staff []*messaging.Client
	var accounts []string
	for i := range wire.MaxCarriedReactions + 2 {
		c := must.Get(home.SignUp(must.Context(t), fmt.Sprintf("Staff%d", i)))(t)
		staff, accounts = append(staff, c), append(accounts, c.Account())
	}
	guestEvents := watch(t, guest, nil)
	space := must.Get(home.Admin.CreateGroup(must.Context(t), messaging.Group{Members: slices.Concat(accounts, []string{guest.Account(), officer.Account()})}))(t)
	hers := awaitSpace(t, guestEvents, space.ID(), false)
	device, received := signInMetered(t, home, "Admin")
	m, events := send(t, space, "announcement"), watch(t, device, nil)
	react := func(c *messaging.Client, emoji ...string) {
		t.Helper()
		must.Succeed(t, reopenSpace(t, c, space).React(must.Context(t), m, emoji...))
	}
	want := map[string][]string{"👍": accounts}
	expect := func(source string, got map[string][]string) {
		t.Helper()
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", source, diff)
		}
	}
	expectEverywhere := func() {
		t.Helper()
		read := must.Get(hers.Message(must.Context(t), m.Sequence))(t)
		expect("the guest's request", read.Reactions)
		for _, w := range []*messaging.Watcher{events, guestEvents} {
			expect("an event", await(t, w, func(e *messaging.MessageEvent) bool { return e.Message.Version == read.Version }).Message.Reactions)
		}
	}
	for _, c := range staff {
		react(c, "👍")
	}
	expectEverywhere()

	must.Succeed(t, space.Members().Remove(must.Context(t), officer.Account())) // later reactions have another key
	react(guest, "🎉")
	want["🎉"] = []string{guest.Account()}
	expectEverywhere()

	must.Succeed(t, officer.Holds().Place(must.Context(t), "case", messaging.HoldScope{Spaces: []string{space.ID()}}))
	received.Store(0)
	react(staff[101])
	want["👍"] = accounts[:101]
	if expectEverywhere(); received.Load() > 1000 {
		t.Errorf("one change has cost a watcher %d bytes", received.Load())
	}
	runCtl(t, home, "messaging", "erase", "-yes", accounts[100])
	want["👍"] = accounts[:100]
	expectEverywhere()

	var buffer bytes.Buffer
	must.Succeed(t, home.Admin.Export(must.Context(t), &buffer))
	archive := must.Get(zip.NewReader(bytes.NewReader(buffer.Bytes()), int64(buffer.Len())))(t)
	expectOutput(t, string(must.Get(fs.ReadFile(archive, "spaces/"+space.ID()+"/messages.jsonl"))(t)), `"🎉":["`+guest.Account())

	must.Succeed(t, space.Delete(must.Context(t), m.Sequence))
	must.Succeed(t, home.EnableService(must.Context(t), wire.DiscoveryService))
	records := must.Get(officer.Compliance().Search(must.Context(t), messaging.DiscoveryQuery{Text: "announcement"}))(t).Records
	if len(records) != 3 {
		t.Fatalf("%d preserved states, want 3", len(records))
	}
	expect("the state before the deletion", records[2].Reactions)
	if !slices.Contains(records[0].Reactions["👍"], accounts[101]) || !slices.Contains(records[1].Reactions["👍"], accounts[100]) {
		t.Error("the hold has not preserved a removed reaction")
	}
	want = nil
	expectEverywhere()
}
