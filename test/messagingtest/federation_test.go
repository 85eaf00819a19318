//go:build linux

package messagingtest

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// federate starts installations that are each other's peers, and waits until they reach each other.
func federate(t *testing.T, domains ...string) (labs []*messaginglab.Lab) {
	t.Helper()
	for _, domain := range domains {
		labs = append(labs, messaginglab.StartOrganization(t, domain))
	}
	must.Succeed(t, messaginglab.Federate(must.Context(t), labs...))
	for _, lab := range labs {
		awaitUnreachablePeers(t, lab, "0")
	}
	return labs
}

func awaitUnreachablePeers(t *testing.T, lab *messaginglab.Lab, count string) {
	t.Helper()
	ctx := must.Context(t)
	must.Succeed(t, must.Poll(ctx, func() error {
		if metrics, err := lab.Metrics(ctx); !strings.Contains(metrics, "sotto_messaging_federation_unreachable_peers "+count+"\n") {
			return errors.Join(err, errors.New("the number of unreachable peers is not "+count))
		}
		return nil
	}))
}

func allowExternal(t *testing.T, lab *messaginglab.Lab, domains string) {
	t.Helper()
	runCtl(t, lab, "messaging", "settings", "set", "contacts", "external="+domains)
}

func expectRefusalBy(t *testing.T, err error, domain string) {
	t.Helper()
	if expectCode(t, err, wire.CodeForbidden); err != nil && !strings.Contains(err.Error(), domain+" does not allow") {
		t.Errorf("got %v, want a refusal by %s", err, domain)
	}
}

// awaitSpace returns the next space that the account joins or leaves.
func awaitSpace(t *testing.T, w *messaging.Watcher, id string, left bool) *messaging.Space {
	t.Helper()
	return await(t, w, func(e *messaging.SpaceEvent) bool { return e.Space.ID() == id && e.Left == left }).Space
}

func expectText(t *testing.T, w *messaging.Watcher, want string) {
	t.Helper()
	if m := awaitText(t, w).Message; m.Text != want || m.Err != nil {
		t.Fatalf("got %q, %v; want %q", m.Text, m.Err, want)
	}
}

func parseKeyOf(t *testing.T, lab *messaginglab.Lab, c *messaging.Client, m messaging.Message) kmswire.URI {
	t.Helper()
	uri, ok := kmswire.ParseURI(fetchStored(t, lab, c, m).Content.Key)
	if !ok {
		t.Fatal("malformed key URI")
	}
	return uri
}

// expectKeyRefused asks the guest's own KMS, which asks the home KMS.
func expectKeyRefused(t *testing.T, guest *messaging.Client, key kmswire.URI) {
	t.Helper()
	if _, err := guest.KMS().Key(must.Context(t), key); !errors.Is(err, kmswire.Refuse(kmswire.StatusForbidden, "")) {
		t.Errorf("key of a space after leaving it: got %v, want a refusal", err)
	}
}

// Rows X1, X2 and N6: two installations, each with its own KMS and identity service.
func TestFederation(t *testing.T) {
	t.Parallel()
	labs := federate(t, "a.example", "b.example")
	home, other := labs[0], labs[1]
	alice, bob := must.Get(home.SignUp(must.Context(t), "Alice"))(t), must.Get(other.SignUp(must.Context(t), "Bob"))(t)

	want := []messaging.Person{{Account: bob.Account(), Name: "Bob", Email: "bob@b.example", Organization: "b.example"}}
	for text, want := range map[string][]messaging.Person{"Bob@B.example": want, "bob": nil, "ob@b.example": nil, "%@b.example": nil, "bob@c.example": nil} {
		if got := must.Get(alice.FindPeople(must.Context(t), text))(t); !slices.Equal(got, want) {
			t.Errorf("search for %q: got %v, want %v", text, got, want)
		}
	}
	if got := must.Get(bob.LookUpPeople(must.Context(t), alice.Account(), bob.Account(), "u_nobody@a.example"))(t); len(got) != 2 || got[0].Name != "Alice" || got[1].Organization != "" {
		t.Errorf("got %v", got)
	}

	// Both organizations must consent.
	hers := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Title: "Joint venture"}))(t)
	send(t, hers, "earlier")
	expectRefusalBy(t, hers.Members().Add(must.Context(t), bob.Account()), "a.example")
	allowExternal(t, home, "b.example")
	expectRefusalBy(t, hers.Members().Add(must.Context(t), bob.Account()), "b.example")
	if members := must.Get(hers.Members().List(must.Context(t)))(t); len(members) != 1 || must.Get(hers.Info(must.Context(t)))(t).External {
		t.Fatalf("after a refusal: %v", members)
	}
	allowExternal(t, other, "a.example")
	herEvents, hisEvents := watch(t, alice, nil), watch(t, bob, nil)
	must.Succeed(t, hers.Members().Add(must.Context(t), bob.Account()))
	his := awaitSpace(t, hisEvents, hers.ID(), false)
	for _, c := range []*messaging.Client{alice, bob} {
		if list := must.Get(c.Spaces(must.Context(t)))(t); len(list) != 1 || list[0].Title != "Joint venture" || !list[0].External || !strings.HasPrefix(list[0].Resource, "kms://a.example/") {
			t.Fatalf("spaces of %s: %+v", c.Account(), list)
		}
	}

	send(t, hers, "welcome")
	expectText(t, hisEvents, "welcome")
	expectText(t, herEvents, "welcome")
	must.Succeed(t, hisEvents.AnnounceTyping(must.Context(t), his.ID(), 0))
	await(t, herEvents, func(e *messaging.TypingEvent) bool { return e.Account == bob.Account() })
	reply := send(t, his, "thanks")
	expectText(t, herEvents, "thanks")
	if got := readTexts(t, his); !slices.Equal(got, []string{"earlier", "welcome", "thanks"}) {
		t.Errorf("history: %q", got)
	}
	if err := his.Members().Add(must.Context(t), other.Admin.Account()); !errors.Is(err, messaging.ErrGuest) {
		t.Errorf("a guest adds a member: %v", err)
	}

	content := make([]byte, wire.ChunkBytes+1)
	rand.Read(content)
	file := uploadFile(t, his, "plan", content)
	sendFiles(t, his, file)
	for _, space := range []*messaging.Space{hers, his} {
		if !bytes.Equal(must.Get(io.ReadAll(space.OpenFile(must.Context(t), file)))(t), content) {
			t.Error("the file differs")
		}
	}
	runCtl(t, other, "messaging", "settings", "set", "downloads", "allow=false")
	_, err := io.ReadAll(his.OpenFile(must.Context(t), file))
	expectCode(t, err, wire.CodeFilePolicy)

	// A later block by either organization applies at once.
	for _, lab := range labs {
		allowExternal(t, lab, "")
		_, _, err := his.History(must.Context(t), messaging.Page{})
		if expectRefusalBy(t, err, lab.Domain); len(must.Get(bob.Spaces(must.Context(t)))(t)) != 0 {
			t.Errorf("%s blocks, but the space is listed", lab.Domain)
		}
		allowExternal(t, lab, "*")
	}

	// After a removal there is no new key and no new message.
	oldKey := parseKeyOf(t, home, alice, reply)
	must.Succeed(t, hers.Members().Remove(must.Context(t), bob.Account()))
	awaitSpace(t, hisEvents, hers.ID(), true)
	secret := send(t, hers, "internal")
	newKey := parseKeyOf(t, home, alice, secret)
	if expectKeyRefused(t, bob, newKey); newKey == oldKey || must.Get(hers.Info(must.Context(t)))(t).External {
		t.Error("the key was not rotated, or the marker remains")
	}
	_, err = his.Message(must.Context(t), secret.Sequence)
	expectCode(t, err, wire.CodeNotFound)
	direct := must.Get(alice.OpenDirect(must.Context(t), bob.Account()))(t)
	send(t, direct, "in private")
	expectText(t, hisEvents, "in private") // events are in order, so "internal" was not delivered
	if got := must.Get(bob.OpenDirect(must.Context(t), alice.Account()))(t); got.ID() != direct.ID() {
		t.Error("the pair has a second direct space")
	}

	// A guest cannot remove itself at the KMS, so the next writer does.
	must.Succeed(t, hers.Members().Add(must.Context(t), bob.Account()))
	awaitSpace(t, hisEvents, hers.ID(), false)
	oldKey = parseKeyOf(t, home, alice, send(t, his, "goodbye"))
	must.Succeed(t, his.Members().Remove(must.Context(t), bob.Account()))
	newKey = parseKeyOf(t, home, alice, send(t, hers, "alone"))
	expectKeyRefused(t, bob, newKey)
	if members := must.Get(hers.Members().List(must.Context(t)))(t); len(members) != 1 || newKey == oldKey {
		t.Errorf("after leaving: members %v, key %s, before %s", members, newKey, oldKey)
	}
	must.Succeed(t, hers.Members().Add(must.Context(t), bob.Account()))
	if members := must.Get(hers.Members().List(must.Context(t)))(t); len(members) != 2 {
		t.Errorf("after returning: %v", members)
	}
}

func TestFederationOutage(t *testing.T) {
	suite.Require(t, suite.Messaging)
	labs := federate(t, "a.example", "b.example")
	home, other := labs[0], labs[1]
	allowExternal(t, home, "*")
	allowExternal(t, other, "*")
	alice, bob := must.Get(home.SignUp(must.Context(t), "Alice"))(t), must.Get(other.SignUp(must.Context(t), "Bob"))(t)
	events := watch(t, bob, nil)
	own := must.Get(bob.CreateGroup(must.Context(t), messaging.Group{Title: "own"}))(t)
	first := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Title: "first", Members: []string{bob.Account()}}))(t)
	second := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Title: "second"}))(t)
	awaitSpace(t, events, first.ID(), false)

	// A home that does not respond, and one that is gone, leave the guest's own spaces working.
	expectOwnSpaces := func() {
		t.Helper()
		device := must.Get(other.SignIn(must.Context(t), "Bob"))(t)
		list := must.Get(device.Spaces(must.Context(t)))(t)
		slices.SortFunc(list, func(a, b messaging.SpaceInfo) int { return strings.Compare(a.Title, b.Title) })
		if len(list) != 2 || !errors.Is(list[0].TitleErr, messaging.ErrUnreachable) || !list[0].External || list[1].Title != "own" {
			t.Fatalf("got %+v", list)
		}
		if people := must.Get(device.LookUpPeople(must.Context(t), alice.Account(), bob.Account()))(t); len(people) != 1 {
			t.Errorf("got %v", people)
		}
		fresh := watch(t, device, messaging.Cursor{})
		sent := send(t, own, "still here")
		expectText(t, events, "still here")
		await(t, fresh, func(e *messaging.MessageEvent) bool { return e.Message.ID == sent.ID })
	}
	must.Succeed(t, syscall.Kill(home.PID(), syscall.SIGSTOP))
	func() {
		defer func() { must.Succeed(t, syscall.Kill(home.PID(), syscall.SIGCONT)) }()
		expectOwnSpaces()
	}()
	must.Succeed(t, home.Kill())
	expectOwnSpaces()
	awaitUnreachablePeers(t, other, "1")
	must.Succeed(t, home.Restart(must.Context(t)))
	send(t, first, "back")
	expectText(t, events, "back")

	// Events for a guest appliance that is down, and a backlog that dies with the home, are recovered.
	must.Succeed(t, second.Members().Add(must.Context(t), bob.Account()))
	must.Succeed(t, other.Kill())
	send(t, first, "missed")
	must.Succeed(t, first.Members().Add(must.Context(t), home.Admin.Account()))
	send(t, second, "also missed")
	must.Succeed(t, home.Kill())
	must.Succeed(t, other.Restart(must.Context(t)))
	must.Succeed(t, home.Restart(must.Context(t)))
	got := []string{awaitText(t, events).Message.Text, awaitText(t, events).Message.Text}
	if slices.Sort(got); !slices.Equal(got, []string{"also missed", "missed"}) {
		t.Errorf("got %q", got)
	}
}

// A third organization in a space needs the consent of each of the others.
func TestFederationOfThree(t *testing.T) {
	suite.Require(t, suite.Messaging)
	labs := federate(t, "a.example", "b.example", "c.example")
	alice, bob, carol := must.Get(labs[0].SignUp(must.Context(t), "Alice"))(t), must.Get(labs[1].SignUp(must.Context(t), "Bob"))(t), must.Get(labs[2].SignUp(must.Context(t), "Carol"))(t)
	allowExternal(t, labs[0], "*")
	allowExternal(t, labs[1], "a.example")
	allowExternal(t, labs[2], "*")
	his, events := watch(t, bob, nil), watch(t, carol, nil)
	space := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Members: []string{bob.Account()}}))(t)
	expectRefusalBy(t, space.Members().Add(must.Context(t), carol.Account()), "b.example")
	allowExternal(t, labs[1], "*")
	must.Succeed(t, space.Members().Add(must.Context(t), carol.Account()))
	send(t, awaitSpace(t, his, space.ID(), false), "from b to c")
	expectText(t, events, "from b to c")
}
