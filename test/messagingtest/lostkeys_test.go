//go:build linux

package messagingtest

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// backUpKMS returns a function that restores the KMS alone to its present state.
func backUpKMS(t *testing.T, l *messaginglab.Lab) (restore func()) {
	t.Helper()
	_, key := appliancelab.NewBackupKey(t)
	file := filepath.Join(lab.TempDir(t), "kms.backup")
	must.Get(l.Run(must.Context(t), "kms", "backup", "--config", l.ConfigFile, "--key-file", key, "--output", file))(t)
	return func() {
		t.Helper()
		must.Succeed(t, l.Stop())
		must.Get(l.Run(must.Context(t), "kms", "restore", "--config", l.ConfigFile, "--key-file", key, "--from", file, "--force"))(t)
		must.Succeed(t, l.Restart(must.Context(t)))
	}
}

func reopenSpace(t *testing.T, c *messaging.Client, space *messaging.Space) *messaging.Space {
	t.Helper()
	return must.Get(c.Space(must.Context(t), space.ID()))(t)
}

// expectHistory compares the texts of a space, with "?" for one that cannot be decrypted.
func expectHistory(t *testing.T, c *messaging.Client, space *messaging.Space, want ...string) {
	t.Helper()
	messages, _, err := reopenSpace(t, c, space).History(must.Context(t), messaging.Page{})
	var got []string
	for _, m := range messages {
		if errors.Is(m.Err, messaging.ErrUnreadable) {
			got = append(got, "?")
		} else if m.Kind == messaging.Text {
			got = append(got, m.Text)
		}
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("history %q, %v; want %q", got, err, want)
	}
}

func TestLostDirectSpaceIsRepairedOnce(t *testing.T) {
	t.Parallel()
	l, ctx := messaginglab.Start(t, ""), must.Context(t)
	bob := must.Get(l.SignUp(ctx, "Bob"))(t)
	intact := must.Get(l.Admin.CreateGroup(ctx, messaging.Group{Members: []string{bob.Account()}}))(t)
	unknown := kmswire.URI{Host: wire.DomainOf(bob.Account()), Kind: kmswire.Resources, ID: kmswire.NewID()}
	if _, err := bob.KMS().CreateResource(ctx, kmswire.NewResource{Lost: unknown}); !errors.Is(err, kmswire.Refuse(kmswire.StatusConflict, "")) {
		t.Errorf("recreating a resource without a restore: %v", err)
	}
	restore := backUpKMS(t, l)
	direct := must.Get(l.Admin.OpenDirect(ctx, bob.Account()))(t)
	send(t, direct, "before")
	restore()

	clients := []*messaging.Client{must.Get(l.SignIn(ctx, "Admin"))(t), must.Get(l.SignIn(ctx, "Bob"))(t)}
	var confirmations []func() error
	for _, c := range clients {
		space := reopenSpace(t, c, direct)
		if _, err := space.Send(ctx, messaging.Draft{Text: "refused"}); !errors.Is(err, messaging.ErrKeysLost) {
			t.Fatalf("send: %v", err)
		}
		review := must.Get(space.Recovery().Review(ctx))(t)
		confirmations = append(confirmations, func() error { return space.Recovery().Confirm(ctx, review) })
	}
	results := make([]error, 2)
	var both sync.WaitGroup
	for i, confirm := range confirmations {
		both.Go(func() { results[i] = confirm() })
	}
	both.Wait()
	first := slices.Index(results, nil)
	if first < 0 || !errors.Is(results[1-first], messaging.ErrReviewOutdated) {
		t.Fatalf("two confirmations at once: %v", results)
	}
	send(t, reopenSpace(t, clients[0], direct), "after")
	send(t, reopenSpace(t, clients[1], direct), "reply")
	for _, c := range clients {
		expectHistory(t, c, direct, "?", "after", "reply")
		if review := must.Get(reopenSpace(t, c, direct).Recovery().Review(ctx))(t); review.Lost || review.ConfirmedBy != clients[first].Account() {
			t.Errorf("after the repair: %+v", review)
		}
	}
	uri, _ := kmswire.ParseURI(must.Get(direct.Info(ctx))(t).Resource)
	if !must.Get(clients[0].KMS().Resource(ctx, uri))(t).Fixed {
		t.Error("the members of the repaired direct space can change")
	}

	recovery := reopenSpace(t, clients[1], intact).Recovery()
	if diff := cmp.Diff(messaging.Review{}, must.Get(recovery.Review(ctx))(t)); diff != "" {
		t.Errorf("an intact space needs a review:\n%s", diff)
	}
	if err := recovery.Confirm(ctx, messaging.Review{Lost: true}); !errors.Is(err, messaging.ErrReviewOutdated) {
		t.Errorf("replacing a resource that exists: %v", err)
	}
}

func TestRestoreOfKMSLeavesTheRolesAtTheAppliance(t *testing.T) {
	t.Parallel()
	l, ctx := messaginglab.Start(t, ""), t.Context()
	bob, carol := must.Get(l.SignUp(ctx, "Bob"))(t), must.Get(l.SignUp(ctx, "Carol"))(t)
	space := must.Get(l.Admin.CreateGroup(ctx, messaging.Group{Moderated: true, Members: []string{bob.Account(), carol.Account()}}))(t)
	must.Succeed(t, space.Members().Promote(ctx, bob.Account()))
	restore := backUpKMS(t, l)
	must.Succeed(t, space.Members().Promote(ctx, carol.Account()), space.Members().Demote(ctx, bob.Account()))
	restore()

	alice, bob, carol := must.Get(l.SignIn(ctx, "Admin"))(t), must.Get(l.SignIn(ctx, "Bob"))(t), must.Get(l.SignIn(ctx, "Carol"))(t)
	expectRoles := func(after string) {
		t.Helper()
		var routed wire.Members
		request(t, l, alice, http.MethodGet, "/spaces/"+space.ID()+"/members", nil, &routed)
		for _, m := range routed.Members {
			if (m.Role == wire.Moderator) == (m.Account == bob.Account()) {
				t.Fatalf("after %s: %+v", after, routed.Members)
			}
		}
	}
	for _, c := range []*messaging.Client{carol, bob, alice} {
		must.Get(reopenSpace(t, c, space).Members().List(ctx))(t)
		expectRoles("listing")
	}
	expectCode(t, reopenSpace(t, bob, space).Members().Add(ctx, carol.Account()), wire.CodeForbidden)
	expectRoles("a refused change")

	members := reopenSpace(t, alice, space).Members()
	must.Succeed(t, members.Promote(ctx, carol.Account()), members.Demote(ctx, bob.Account()))
	expectRoles("repeating the changes")
}

// The same for groups, search and DLP.
func TestGroupsAfterRestoreOfOlderKMS(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	l, ctx := messaginglab.Start(t, ""), t.Context()
	signUp := func(name string, roles ...string) *messaging.Client {
		return must.Get(l.SignUp(must.Context(t), name, roles...))(t)
	}
	signIn := func(name string) *messaging.Client { return must.Get(l.SignIn(must.Context(t), name))(t) }
	alice, bob, carol, dave := l.Admin, signUp("Bob"), signUp("Carol", "compliance"), signUp("Dave")
	createGroup := func(moderated bool, members ...string) *messaging.Space {
		return must.Get(alice.CreateGroup(ctx, messaging.Group{Title: "Plans", Moderated: moderated, Members: members}))(t)
	}
	addAtAppliance := func(space *messaging.Space, c *messaging.Client) {
		request(t, l, alice, http.MethodPatch, "/spaces/"+space.ID()+"/members", wire.MemberChange{Add: []wire.Member{{Account: c.Account(), Role: wire.Participant}}}, nil)
	}
	expectOutsider := func(t *testing.T, c *messaging.Client, space *messaging.Space) {
		t.Helper()
		_, err := c.Space(ctx, space.ID())
		expectCode(t, err, wire.CodeNotFound)
		uri, _ := kmswire.ParseURI(must.Get(space.Info(ctx))(t).Resource)
		if _, err := c.KMS().Resource(ctx, uri); !errors.Is(err, kmswire.Refuse(kmswire.StatusForbidden, "")) {
			t.Errorf("the KMS answers an outsider: %v", err)
		}
	}
	addDLPProvider(t, l, "monitor", "plinthar")
	must.Succeed(t, l.EnableService(ctx, wire.SearchService), l.EnableService(ctx, wire.DLPService))
	outdated, rotated := createGroup(true, bob.Account(), dave.Account()), createGroup(false)
	send(t, outdated, "budget one")
	send(t, rotated, "harbor one")
	restore := backUpKMS(t, l)

	must.Succeed(t, outdated.Members().Remove(ctx, dave.Account()), outdated.Members().Add(ctx, carol.Account()))
	must.Succeed(t, rotated.Members().Add(ctx, dave.Account()), rotated.Members().Remove(ctx, dave.Account()))
	lost, moderated, claimed := createGroup(false, bob.Account()), createGroup(true, bob.Account()), createGroup(false, dave.Account())
	must.Succeed(t, claimed.Members().Remove(ctx, dave.Account()))
	send(t, outdated, "budget two")
	send(t, rotated, "harbor two")
	send(t, lost, "orchard two")
	awaitHits(t, alice, "two", "orchard two", "harbor two", "budget two")
	alerts := []string{fmt.Sprintf("monitor flag %d.0 code-name", send(t, lost, "plinthar").Sequence)}
	awaitAlerts(t, carol, alerts...)
	restore()
	alice, bob, carol, dave = signIn("Admin"), signIn("Bob"), signIn("Carol"), signIn("Dave")

	t.Run("lost member changes", func(t *testing.T) {
		space := reopenSpace(t, alice, outdated)
		must.Get(space.Members().List(ctx))(t)
		_, err := dave.Space(ctx, space.ID())
		expectCode(t, err, wire.CodeNotFound) // listing has not brought him back
		expectHistory(t, carol, space, "?", "?")
		review := must.Get(space.Recovery().Review(ctx))(t)
		if diff := cmp.Diff(messaging.Review{Moderated: true, Added: []messaging.Member{{Account: carol.Account()}}, Removed: []string{dave.Account()}}, review); diff != "" {
			t.Fatalf("review (-want +got):\n%s", diff)
		}
		if reopenSpace(t, bob, space).Recovery().Confirm(ctx, review) == nil {
			t.Error("a participant has changed the members of a moderated space")
		}
		must.Succeed(t, space.Recovery().Confirm(ctx, review))
		send(t, space, "budget three")
		expectHistory(t, carol, space, "budget one", "?", "budget three")
		expectOutsider(t, dave, space)
		awaitHits(t, carol, "budget", "budget three", "budget one")
		if got := must.Get(reopenSpace(t, bob, space).Recovery().Review(ctx))(t); got.ConfirmedBy != alice.Account() || len(got.Added)+len(got.Removed) > 0 {
			t.Errorf("after the confirmation: %+v", got)
		}
	})

	t.Run("lost group", func(t *testing.T) {
		space := reopenSpace(t, alice, lost)
		addAtAppliance(space, dave)
		review := must.Get(space.Recovery().Review(ctx))(t)
		if !review.Lost || len(review.Added) != 3 || review.Added[2].Account != dave.Account() {
			t.Fatalf("review: %+v", review)
		}
		review.Added = review.Added[:2]
		addAtAppliance(space, carol) // after the member has seen the list
		must.Succeed(t, space.Recovery().Confirm(ctx, review))
		expectOutsider(t, dave, space)
		expectOutsider(t, carol, space)
		flagged := send(t, space, "orchard plinthar")
		expectHistory(t, bob, space, "?", "?", flagged.Text)
		awaitHits(t, bob, "orchard", flagged.Text)
		awaitAlerts(t, carol, append(alerts, fmt.Sprintf("monitor flag %d.0 code-name", flagged.Sequence))...)
	})

	t.Run("a participant keeps its role", func(t *testing.T) {
		recovery := reopenSpace(t, bob, moderated).Recovery()
		must.Succeed(t, recovery.Confirm(ctx, must.Get(recovery.Review(ctx))(t)))
		if reopenSpace(t, bob, moderated).Members().Add(ctx, carol.Account()) == nil {
			t.Error("the repair has made a participant a moderator")
		}
		must.Succeed(t, reopenSpace(t, alice, moderated).Members().Add(ctx, carol.Account()))
	})

	t.Run("a former member recreates the resource", func(t *testing.T) {
		space := reopenSpace(t, alice, claimed)
		uri, _ := kmswire.ParseURI(must.Get(space.Info(ctx))(t).Resource)
		must.Get(dave.KMS().CreateResource(ctx, kmswire.NewResource{Lost: uri, AuthIDs: []string{alice.Account(), carol.Account()}}))(t)
		must.Get(space.Members().List(ctx))(t)
		review := must.Get(space.Recovery().Review(ctx))(t)
		if review.ConfirmedBy != dave.Account() || len(review.Removed) != 2 {
			t.Fatalf("review: %+v", review)
		}
		// The KMS cannot tell Dave from a rightful moderator, so an administrator must appoint another.
		if err := space.Recovery().Confirm(ctx, review); !errors.Is(err, kmswire.Refuse(kmswire.StatusForbidden, "")) {
			t.Fatalf("a participant removes the only moderator: %v", err)
		}
		token := kmswire.NewBearer(must.Get(alice.Identity().Session(ctx))(t).CloudToken)
		input := fmt.Sprintf(`{"resource":%q,"account":%q}`, uri, alice.Account())
		must.Get(alice.KMS().RunCommand(ctx, kmswire.Command{Name: "appoint-moderator", Token: token, Input: input}))(t)
		must.Succeed(t, space.Recovery().Confirm(ctx, review))
		expectOutsider(t, dave, space)
		expectOutsider(t, carol, space)
	})

	t.Run("lost current key", func(t *testing.T) {
		must.Get(alice.Search(ctx, messaging.Query{Text: "harbor"}))(t)
		must.Succeed(t, l.Stop(), l.Restart(ctx)) // instead of waiting a minute for the rebuild of the index
		awaitHits(t, alice, "harbor", "harbor one")
		space := reopenSpace(t, alice, rotated)
		addAtAppliance(space, bob) // not a change that the KMS has lost
		must.Get(space.Members().List(ctx))(t)
		expectOutsider(t, bob, space)
		send(t, space, "harbor three")
		expectHistory(t, alice, space, "harbor one", "?", "harbor three")
	})
}
