package accesstest

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var (
	moderatorSeed   = flag.Uint64("moderator-seed", 1, "seed of TestSpacesKeepAModerator")
	moderatorRounds = flag.Int("moderator-rounds", 60, "rounds of TestSpacesKeepAModerator")
)

// In each round, several members add, remove, promote, demote and leave at the same moment, from the Go
// client and from the TypeScript client. Whatever the order, the KMS and the appliance each have a
// moderator before any repair, and agree once the members have listed the space. Between some rounds, a
// participant tries to take the space over. The seed selects the changes, and their order varies. Row X3.
func TestSpacesKeepAModerator(t *testing.T) {
	suite.SkipIfShort(t)
	site := messaginglab.Start(t, "[messaging]\nwrites_per_second = 1000\n")
	admin := wrapAdmin(t, site)
	run := &moderatorRun{t: t, random: rand.New(rand.NewPCG(*moderatorSeed, 0)), script: startMemberDriver(t, site), accepted: map[string]int{}}
	for _, name := range []string{"Bob", "Carol", "Dave", "Erin", "Frank"} {
		run.users = append(run.users, admin.inviteColleague(name))
	}
	run.bot = admin.createBot("Bot")
	var members map[string]bool
	for round := range *moderatorRounds {
		if round%6 == 0 || len(run.selectUsers(members)) == 0 {
			members = run.createSpace()
		}
		run.changeAtOnce(members)
		for _, read := range []func() map[string]bool{run.readKMS, run.readAppliance} {
			if members = read(); len(members) > 0 && !slices.Contains(slices.Collect(maps.Values(members)), true) {
				t.Fatalf("round %d: no moderator among %v", round, members)
			}
		}
		if members = run.settle(); round%3 == 2 {
			members = run.attemptTakeover(members)
		}
	}
	if t.Log(run.accepted); len(run.accepted) < 10 {
		t.Error("a kind of change has never succeeded from one of the clients")
	}
}

type moderatorRun struct {
	t        *testing.T
	random   *rand.Rand
	script   *memberDriver
	users    []*spaceUser
	bot      *spaceUser
	resource kmswire.Resource
	accepted map[string]int // by client and kind of change
}

func (r *moderatorRun) createSpace() map[string]bool {
	users := slices.Clone(r.users)
	r.random.Shuffle(len(users), func(i, j int) { users[i], users[j] = users[j], users[i] })
	r.resource = users[0].createUnmarked(wire.Group, r.random.IntN(3) == 0, r.bot, users[1], users[2], users[3])
	must.Succeed(r.t, users[0].openSpace(r.resource).Members().Promote(must.Context(r.t), users[1].Account()))
	return r.readKMS()
}

func (r *moderatorRun) selectUsers(members map[string]bool) []*spaceUser {
	return slices.DeleteFunc(slices.Clone(r.users), func(u *spaceUser) bool { _, present := members[u.Account()]; return !present })
}

// changeAtOnce lets every moderator and some participants make one change each.
func (r *moderatorRun) changeAtOnce(members map[string]bool) {
	var (
		group sync.WaitGroup
		mu    sync.Mutex
	)
	present := r.selectUsers(members)
	for _, actor := range present {
		if !members[actor.Account()] && r.random.IntN(3) == 0 {
			continue
		}
		kind := pickRandom(r.random, []string{"add", "add", "promote", "promote", "demote", "remove", "leave"})
		action, target, usesScript := kind, pickRandom(r.random, present), r.random.IntN(2) == 0
		switch kind {
		case "add":
			target = pickRandom(r.random, r.users)
		case "leave":
			action, target = "remove", actor
		}
		group.Go(func() {
			err := r.act(usesScript, actor, action, target.Account())
			r.t.Logf("%.8s: %s (TypeScript %t): %s %s: %v", r.resource.URI.ID, actor.name, usesScript, action, target.name, err)
			if mu.Lock(); err == nil {
				r.accepted[fmt.Sprint(usesScript, " ", kind)]++
			}
			mu.Unlock()
		})
	}
	group.Wait()
}

func (r *moderatorRun) act(usesScript bool, actor *spaceUser, action, target string) error {
	ctx, id := must.Context(r.t), r.resource.URI.ID.String()
	if usesScript {
		return r.script.run(ctx, memberCommand{Email: messaginglab.Email(actor.name), Space: id, Action: action, Target: target})
	}
	space, err := actor.Space(ctx, id)
	if err != nil {
		return err
	}
	switch members := space.Members(); action {
	case "add":
		return members.Add(ctx, target)
	case "promote":
		return members.Promote(ctx, target)
	case "demote":
		return members.Demote(ctx, target)
	case "remove":
		return members.Remove(ctx, target)
	default:
		_, err := members.List(ctx)
		return err
	}
}

// attemptTakeover lets a participant send requests to one server at a time, and returns the members
// after the repair. No request may create a moderator.
func (r *moderatorRun) attemptTakeover(members map[string]bool) map[string]bool {
	present := r.selectUsers(members)
	participants := slices.DeleteFunc(slices.Clone(present), func(u *spaceUser) bool { return members[u.Account()] })
	if len(participants) == 0 {
		return members
	}
	actor := pickRandom(r.random, participants)
	others := slices.DeleteFunc(present, func(u *spaceUser) bool { return u == actor })
	check := func(request string, err error) {
		r.t.Logf("%s: %s: %v", actor.name, request, err)
		for server, now := range map[string]map[string]bool{"KMS": r.readKMS(), "appliance": r.readAppliance()} {
			for account, moderates := range now {
				if moderates && !members[account] {
					r.t.Fatalf("%s has made %s a moderator at the %s", actor.name, account, server)
				}
			}
		}
	}
	current := must.Get(actor.KMS().Resource(must.Context(r.t), r.resource.URI))(r.t)
	check("replace all members", r.replaceMembers(actor, pickRandom(r.random, r.users)))
	for _, target := range others {
		if r.random.IntN(2) == 0 {
			check("remove "+target.name+" at the KMS", actor.changeAtKMS(current, target, roleRemoved))
		} else {
			check("remove "+target.name+" at the appliance", actor.callAppliance(http.MethodPatch, r.getPath()+"/members", wire.MemberChange{Remove: []string{target.Account()}}, nil))
		}
	}
	var challenge wire.RoleChallenge
	must.Succeed(r.t, actor.callAppliance(http.MethodGet, r.getPath()+"/roles", nil, &challenge))
	ticket := must.Get(actor.KMS().CertifyRoles(must.Context(r.t), r.resource.URI, challenge.Challenge))(r.t)
	check("copy the roles", actor.callAppliance(http.MethodPut, r.getPath()+"/roles", wire.RoleTicket{Epoch: challenge.Epoch, Ticket: ticket}, nil))
	return r.settle()
}

// replaceMembers asks the appliance to remove all members, including the actor, and to add one.
func (r *moderatorRun) replaceMembers(actor, added *spaceUser) error {
	return actor.callAppliance(http.MethodPatch, r.getPath()+"/members", wire.MemberChange{
		Remove: slices.Sorted(maps.Keys(r.readAppliance())), Add: []wire.Member{{Account: added.Account(), Role: wire.Participant}},
	}, nil)
}

func (r *moderatorRun) getPath() string { return "/spaces/" + r.resource.URI.ID.String() }

// settle lets the members list the space until both servers agree. If no person is a member at both,
// nobody can repair it, and settle returns no members.
func (r *moderatorRun) settle() map[string]bool {
	for attempt := 0; ; attempt++ {
		kms, appliance := r.readKMS(), r.readAppliance()
		if maps.Equal(kms, appliance) {
			return kms
		}
		listers := slices.DeleteFunc(r.selectUsers(kms), func(u *spaceUser) bool { _, routed := appliance[u.Account()]; return !routed })
		if len(listers) == 0 {
			return nil
		} else if attempt == 3 {
			r.t.Fatalf("members and whether they moderate:\nKMS       %v\nappliance %v", kms, appliance)
		}
		usesScript := r.random.IntN(2) == 0
		for _, user := range listers {
			r.t.Logf("%s (TypeScript %t) lists: %v", user.name, usesScript, r.act(usesScript, user, "list", ""))
		}
	}
}

func (r *moderatorRun) readKMS() map[string]bool {
	members := map[string]bool{}
	for _, user := range append(slices.Clone(r.users), r.bot) {
		if resource, err := user.KMS().Resource(must.Context(r.t), r.resource.URI); err == nil {
			for _, a := range resource.Authorizations {
				id, _, _ := strings.Cut(a.AuthID, "@")
				members[id+"@"+resource.URI.Host] = a.Role == kmswire.Moderator
			}
			break
		}
	}
	return members
}

func (r *moderatorRun) readAppliance() map[string]bool {
	members := map[string]bool{}
	for _, user := range append(slices.Clone(r.users), r.bot) {
		var routed wire.Members
		if user.callAppliance(http.MethodGet, r.getPath()+"/members", nil, &routed) == nil {
			for _, m := range routed.Members {
				members[m.Account] = m.Role == wire.Moderator
			}
			break
		}
	}
	return members
}

// memberDriver runs the TypeScript client under Node.js.
type memberDriver struct {
	mu      sync.Mutex
	input   *json.Encoder
	results []chan string // by the ID of the command
}

type memberCommand struct {
	ID     int    `json:"id"`
	Email  string `json:"email"`
	Space  string `json:"space"`
	Action string `json:"action"`
	Target string `json:"target"`
}

func startMemberDriver(t *testing.T, site *messaginglab.Lab) *memberDriver {
	suite.RequireTool(t, "vite")
	cmd := exec.Command(suite.RequireTool(t, "node"), "../../web/sdk/test/memberdriver.ts", site.URL, messaginglab.Password)
	cmd.Env, cmd.Stderr = append(os.Environ(), "NODE_TLS_REJECT_UNAUTHORIZED=0", "NODE_NO_WARNINGS=1"), t.Output() // the lab's certificate is self-signed
	input, output := must.Get(cmd.StdinPipe())(t), must.Get(cmd.StdoutPipe())(t)
	must.Succeed(t, cmd.Start())
	d := &memberDriver{input: json.NewEncoder(input)}
	var reader sync.WaitGroup
	reader.Go(func() {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			var result struct {
				ID    int
				Error string
			}
			if json.Unmarshal(lines.Bytes(), &result) == nil {
				d.mu.Lock()
				d.results[result.ID] <- result.Error
				d.mu.Unlock()
			}
		}
	})
	t.Cleanup(func() {
		must.Succeed(t, input.Close())
		reader.Wait()
		must.Succeed(t, cmd.Wait())
	})
	return d
}

func (d *memberDriver) run(ctx context.Context, command memberCommand) error {
	result := make(chan string, 1)
	d.mu.Lock()
	command.ID, d.results = len(d.results), append(d.results, result)
	err := d.input.Encode(command)
	d.mu.Unlock()
	if err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case text := <-result:
		if text != "" {
			return errors.New(text)
		}
		return nil
	}
}

// The roles of a space with the default settings, one change at a time.
func TestModeratorRoles(t *testing.T) {
	admin := wrapAdmin(t, messaginglab.Start(t, ""))
	bob, carol, dave := admin.inviteColleague("Bob"), admin.inviteColleague("Carol"), admin.inviteColleague("Dave")
	ctx := must.Context(t)
	run := &moderatorRun{t: t, users: []*spaceUser{admin, bob, carol, dave}, bot: admin.inviteColleague("Owner").createBot("Bot")}
	run.resource = admin.createUnmarked(wire.Group, false, run.bot, bob, carol, dave)
	membersOf := func(u *spaceUser) messaging.Members { return u.openSpace(run.resource).Members() }
	expectModerators := func(members map[string]bool, want ...*spaceUser) {
		t.Helper()
		for _, u := range append(run.users, run.bot) {
			if members[u.Account()] != slices.Contains(want, u) {
				t.Fatalf("%s moderates: %t", u.name, members[u.Account()])
			}
		}
	}
	expectAtBoth := func(want ...*spaceUser) {
		t.Helper()
		expectModerators(run.readKMS(), want...)
		expectModerators(run.readAppliance(), want...)
	}

	bob.expectBothRefuse(run.resource, admin, roleRemoved, "only a moderator can remove the last moderator")
	expectErrorText(t, run.replaceMembers(bob, bob), "only a moderator can remove the last moderator")
	expectErrorText(t, membersOf(bob).Demote(ctx, admin.Account()), "only a moderator")
	if err := membersOf(admin).Demote(ctx, admin.Account()); !errors.Is(err, messaging.ErrLastModerator) {
		t.Errorf("the last moderator gives up the role: %v", err)
	}
	must.Succeed(t, membersOf(admin).Promote(ctx, carol.Account(), dave.Account()))

	// A moderator cannot keep a ticket for after a demotion.
	path := run.getPath() + "/roles"
	var challenge wire.RoleChallenge
	must.Succeed(t, dave.callAppliance(http.MethodGet, path, nil, &challenge))
	ticket := must.Get(dave.KMS().CertifyRoles(ctx, run.resource.URI, challenge.Challenge))(t)
	must.Succeed(t, membersOf(carol).Demote(ctx, dave.Account()))
	expectErrorText(t, dave.callAppliance(http.MethodPut, path, wire.RoleTicket{Epoch: challenge.Epoch, Ticket: ticket}, nil), "have changed")
	expectErrorText(t, dave.callAppliance(http.MethodPut, path, wire.RoleTicket{Epoch: challenge.Epoch + 1, Ticket: ticket}, nil), "has not issued")
	must.Succeed(t, membersOf(carol).Demote(ctx, carol.Account()))
	expectAtBoth(admin)

	// The last moderator's client fails between the two servers. Any member completes the change.
	must.Succeed(t, admin.changeAtKMS(run.resource, admin, roleRemoved))
	must.Get(membersOf(dave).List(ctx))(t)
	if expectAtBoth(bob); len(run.readAppliance()) != 4 {
		t.Errorf("members at the appliance: %v", run.readAppliance())
	}
}
