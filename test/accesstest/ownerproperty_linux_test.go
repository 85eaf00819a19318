package accesstest

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var (
	ownersSeed  = flag.Uint64("owners-seed", 1, "seed of TestMeetingsFollowTheirOwners")
	ownersSteps = flag.Int("owners-steps", 300, "operations of TestMeetingsFollowTheirOwners")
)

// ruledRoom is the model of a room.
type ruledRoom struct {
	id                string
	owner             *roomUser // in the space: its moderator
	inSpace, personal bool
	closed            bool
	sessions          []ruledSession
	// Non-members try these: a member's rejoin token, and the moderator's host token.
	leakedPass, leakedHostToken string
}

type ruledSession struct {
	*ruledClient
	admitted bool // by a host, and not a member since
}

type ownersRun struct {
	ownerLab
	last              *lab.Node
	random            *rand.Rand
	space             *messaging.Space
	moderator, guest  *roomUser
	users             []*roomUser
	members, disabled map[*roomUser]bool
	rooms             []*ruledRoom
	offline           []*ruledClient
	outcomes          map[string]int
}

// Joins through both nodes mix with removals, leavers, transfers, new links and restarts, while clients go
// offline and send late and repeated requests. After each, the meetings of the cluster must hold exactly
// those whom the owners' present rules allow or a host has admitted.
func TestMeetingsFollowTheirOwners(t *testing.T) {
	suite.Require(t, suite.Access)
	s := startGrantCluster(t)
	l := newOwnerCluster(s)
	run := &ownersRun{
		ownerLab: l, last: s.far.Node, random: rand.New(rand.NewPCG(*ownersSeed, 0)), moderator: l.addUser("moderator"), guest: l.newGuest(),
		members: map[*roomUser]bool{}, disabled: map[*roomUser]bool{}, outcomes: map[string]int{},
	}
	for _, name := range []string{"ann", "bob", "cyd", "dan"} {
		u := l.addUser(name)
		run.users, run.members[u] = append(run.users, u), true
	}
	run.space = run.moderator.createSpace(run.users...)
	operations := append(slices.Repeat([]func() string{run.joinRoom}, 10),
		run.toggleMember, run.toggleMember, run.toggleAccount, run.transferRooms, run.replaceOrClose, run.dropClients, run.dropClients, run.restartNode)
	var slowest time.Duration
	for step := range *ownersSteps {
		run.replenishRooms()
		outcome := pickRandom(run.random, operations)()
		run.outcomes[outcome]++
		began := time.Now()
		run.applyRules()
		if err := must.Poll(must.Context(t), run.compareMeetings); err != nil {
			t.Fatalf("seed %d, step %d (%s): %v", *ownersSeed, step, outcome, err)
		}
		slowest = max(slowest, time.Since(began))
		run.recoverClients(false)
	}
	t.Logf("%v; the slowest change took effect in %v", run.outcomes, slowest)
	for outcome := range strings.FieldsSeq("entered admitted refused removed disabled transferred replaced closed disconnected resumed dismissed restarted") {
		if run.outcomes[outcome] == 0 {
			t.Errorf("no step had the outcome %q; run more", outcome)
		}
	}
}

func (run *ownersRun) pickActive(others ...*roomUser) *roomUser {
	return pickRandom(run.random, slices.DeleteFunc(slices.Concat(run.users, others), func(u *roomUser) bool { return run.disabled[u] }))
}

// pickRoom prefers open rooms.
func (run *ownersRun) pickRoom() *ruledRoom {
	for {
		if r := pickRandom(run.random, run.rooms); !r.closed || run.random.IntN(len(run.rooms)) == 0 {
			return r
		}
	}
}

// replenishRooms keeps two rooms of the space, a personal room and two others open.
func (run *ownersRun) replenishRooms() {
	open := slices.DeleteFunc(slices.Clone(run.rooms), func(r *ruledRoom) bool { return r.closed })
	for _, r := range []*ruledRoom{{inSpace: true}, {inSpace: true}, {personal: true}, {}, {}} {
		if i := slices.IndexFunc(open, func(o *ruledRoom) bool { return o.inSpace == r.inSpace && o.personal == r.personal }); i >= 0 {
			open = slices.Delete(open, i, i+1)
			continue
		}
		var created grantReply
		switch r.owner = run.moderator; {
		case !r.inSpace:
			r.owner = run.pickActive()
			created = r.owner.api.create("/meetings", `{"personal":%t}`, r.personal)
		case len(run.rooms)%2 == 0:
			created = r.owner.scheduleInSpace(run.space.ID())
		default:
			created = r.owner.api.create("/meetings", `{"space":%q}`, run.space.ID())
		}
		r.id, r.leakedHostToken = created.Room, created.HostToken
		run.rooms = append(run.rooms, r)
		if r.personal { // the model knows a waiting room only in the space
			host := run.awaitJoin(r.owner, run.nodes[0], r.id)
			host.request(2, "door", `,"door":{"lobby":false,"locked":false}`)
			host.request(3, "leave", "")
		}
	}
}

// awaitJoin retries, because the node may not know yet that an account is enabled again.
func (run *ownersRun) awaitJoin(u *roomUser, node appliancelab.Client, room string) (joined roomSocket) {
	must.WaitFor(run.t, "a join", func() bool {
		var token grantReply
		_, body := u.api.send(http.MethodPost, "/meetings/"+room+"/token", "{}")
		_ = json.Unmarshal([]byte(body), &token) // as in grantCaller.create
		joined = roomVisitor{node, run.t, run.url, room}.joinWith("", token.Token, "")
		return joined.Participant != ""
	})
	return joined
}

func (run *ownersRun) joinRoom() string {
	r, u, node := run.pickRoom(), run.pickActive(run.guest), pickRandom(run.random, run.nodes)
	if r.closed || run.disabled[r.owner] {
		u.awaitTokenStatus(r.id, http.StatusGone)
		return "refused"
	}
	if !r.inSpace || run.members[u] {
		joined := run.awaitJoin(u, node, r.id)
		r.leakedPass = joined.Pass
		run.keepSession(r, u, joined, false)
		return "entered"
	}
	roomVisitor{node, run.t, run.url, r.id}.joinWith(mustKnock, u.requestToken(r.id, r.leakedHostToken), r.leakedPass)
	if run.random.IntN(2) == 0 {
		return "kept waiting"
	}
	host := run.moderator.join(asHost, r.id, "", "")
	run.keepSession(r, u, u.knockAndEnter(r.id, host, 2), true)
	host.request(3, "leave", "")
	return "admitted"
}

func (run *ownersRun) keepSession(r *ruledRoom, u *roomUser, s roomSocket, admitted bool) {
	r.sessions = append(r.sessions, ruledSession{&ruledClient{room: r, user: u, roomSocket: s, requestID: 10}, admitted})
	s.watchRemoval()
}

func (run *ownersRun) toggleMember() string {
	u, ctx := run.pickActive(), must.Context(run.t)
	if run.members[u] = !run.members[u]; !run.members[u] {
		run.dropSome(u)
		actor := pickRandom(run.random, []*roomUser{u, run.moderator})
		must.Succeed(run.t, must.Get(actor.Space(ctx, run.space.ID()))(run.t).Members().Remove(ctx, u.Account()))
		return "removed"
	}
	must.Succeed(run.t, run.space.Members().Add(ctx, u.Account()))
	for _, r := range run.rooms {
		if r.inSpace && !r.closed { // a join makes the meeting see even a membership that the next step ends
			run.awaitJoin(u, pickRandom(run.random, run.nodes), r.id).request(2, "leave", "")
		}
	}
	return "added"
}

func (run *ownersRun) toggleAccount() string {
	u := pickRandom(run.random, run.users)
	if !run.disabled[u] && len(run.disabled) == 2 {
		return "skipped"
	} else if !run.disabled[u] {
		run.disabled[u] = true
		run.dropSome(u)
		run.runCtl("users", "disable", u.id)
		return "disabled"
	}
	delete(run.disabled, u)
	run.runCtl("users", "enable", u.id)
	u.signIn()
	must.WaitFor(run.t, "the restored membership", func() bool {
		_, err := u.Space(run.t.Context(), run.space.ID())
		return err == nil || !run.members[u]
	})
	return "enabled"
}

func (run *ownersRun) transferRooms() string {
	i := slices.IndexFunc(run.rooms, func(r *ruledRoom) bool { return !r.closed && run.disabled[r.owner] })
	if i < 0 {
		return "skipped"
	}
	from, to := run.rooms[i].owner, run.pickActive()
	run.runCtl("users", "transfer", from.id, to.id, "--only", "meetings")
	for _, r := range run.rooms {
		if r.owner == from && !r.personal {
			r.owner = to
		}
	}
	return "transferred"
}

func (run *ownersRun) replaceOrClose() string {
	r := run.pickRoom()
	if r.closed || run.disabled[r.owner] {
		return "skipped"
	}
	if other := run.pickActive(); other != r.owner {
		other.expect("DELETE /rooms/"+r.id, "", http.StatusNotFound, string(wire.NotFound))
	}
	successor := *r
	if r.closed = true; run.random.IntN(3) == 0 {
		r.owner.expect("DELETE /rooms/"+r.id, "", http.StatusOK, "")
		return "closed"
	}
	link := r.owner.api.create("/rooms/"+r.id+"/replace-link", "")
	successor.id, successor.leakedHostToken, successor.sessions = link.Room, link.HostToken, nil
	run.rooms = append(run.rooms, &successor)
	return "replaced"
}

// applyRules removes from the model the sessions that must end.
func (run *ownersRun) applyRules() {
	for _, r := range run.rooms {
		var kept []ruledSession
		for _, s := range r.sessions {
			s.admitted = s.admitted && !run.members[s.user]
			if r.closed || run.disabled[r.owner] || run.disabled[s.user] || r.inSpace && !run.members[s.user] && !s.admitted {
				run.outcomes["disconnected"]++
				s.excluded = true
			} else {
				kept = append(kept, s)
			}
		}
		r.sessions = kept
	}
}

func (run *ownersRun) compareMeetings() error {
	var listed struct{ Conferences []admin.Conference }
	if err := run.first.Admin(run.t.Context(), http.MethodGet, "/conferences", nil, &listed); err != nil {
		return err
	}
	var got, want []string
	for _, c := range listed.Conferences {
		for _, p := range c.Participants {
			got = append(got, c.Room+" "+p.ID)
		}
	}
	for _, r := range run.rooms {
		for _, s := range r.sessions {
			want = append(want, r.id+" "+s.Participant)
		}
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		return fmt.Errorf("the meetings hold %q, want %q", got, want)
	}
	return nil
}
