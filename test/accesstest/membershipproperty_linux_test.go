package accesstest

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var (
	membershipSeed  = flag.Uint64("membership-seed", 1, "seed of TestMembershipAgreement")
	membershipSteps = flag.Int("membership-steps", 500, "operations of TestMembershipAgreement")
)

// Members, moderators, bots, outsiders and leavers send random changes to the appliance and to the
// KMS. Each must accept exactly those that the model allows, and give access to exactly its members
// (X3).
func TestMembershipAgreement(t *testing.T) {
	suite.Require(t, suite.Access)
	admin := wrapAdmin(t, messaginglab.Start(t, "[messaging]\nwrites_per_second = 1000\n"))
	run := &membershipRun{t: t, random: rand.New(rand.NewPCG(*membershipSeed, 0)), disabled: map[*spaceUser]bool{}, outcomes: map[string]int{}}
	for _, name := range []string{"Bob", "Carol", "Dave", "Erin"} {
		run.users = append(run.users, admin.inviteColleague(name))
	}
	run.users = append(run.users, admin.createBot("Bot1"), admin.createBot("Bot2"))
	// Succession depends on the order of the random IDs, so a seed must select users in that order.
	slices.SortFunc(run.users, func(a, b *spaceUser) int { return strings.Compare(a.Account(), b.Account()) })
	bots, persons := run.users[:2], run.users[2:]
	direct := []*modelSpace{run.createSpace(wire.Direct, persons[0], persons[1]), run.createSpace(wire.Direct, bots[0], persons[2])}
	var groups []*modelSpace
	for step := range *membershipSteps {
		switch {
		case step%20 == 0:
			active := slices.DeleteFunc(slices.Clone(run.users), func(u *spaceUser) bool { return run.disabled[u] })
			run.random.Shuffle(len(active), func(i, j int) { active[i], active[j] = active[j], active[i] })
			groups = append(groups[max(0, len(groups)-3):], run.createSpace(wire.Group, active[:2+run.random.IntN(len(active)-1)]...))
		case step%20 == 10:
			candidates := persons
			if len(run.disabled) == 2 {
				candidates = slices.DeleteFunc(slices.Clone(persons), func(u *spaceUser) bool { return !run.disabled[u] })
			}
			run.toggleAccount(pickRandom(run.random, candidates), slices.Concat(direct, groups))
		case step%20 == 5:
			run.changeMembers(pickRandom(run.random, direct))
		default:
			run.changeMembers(pickRandom(run.random, groups))
		}
	}
	if t.Log(run.outcomes); len(run.outcomes) != 4 {
		t.Error("the run lacks a kind of outcome")
	}
}

func pickRandom[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

type membershipRun struct {
	t        *testing.T
	random   *rand.Rand
	users    []*spaceUser
	disabled map[*spaceUser]bool
	outcomes map[string]int
}

func (r *membershipRun) createSpace(kind string, members ...*spaceUser) *modelSpace {
	s := &modelSpace{direct: kind == wire.Direct, moderated: kind == wire.Group && r.random.IntN(2) == 0, creator: members[0]}
	s.resource = s.creator.createUnmarked(kind, s.moderated, members[1:]...)
	if s.firstKey = s.resource.Current; s.direct {
		must.Succeed(r.t, pickRandom(r.random, members).markResource(s.resource, kmswire.MarkDirect))
	}
	for _, user := range members {
		r.t.Logf("%.8s: %s, moderated %t, has %s", s.resource.URI.ID, kind, s.moderated, user.name)
		s.members = append(s.members, &modelMember{user: user, moderator: user == s.creator})
	}
	must.Succeed(r.t, r.compareWithModel(s))
	return s
}

// toggleAccount disables or enables an account. A leaver goes on using its client.
func (r *membershipRun) toggleAccount(user *spaceUser, spaces []*modelSpace) {
	t, ctx := r.t, must.Context(r.t)
	if r.disabled[user] {
		must.Get(user.site.Ctl(ctx, "users", "enable", messaginglab.Email(user.name)))(t)
		user.Client = must.Get(user.site.SignIn(ctx, user.name))(t)
		delete(r.disabled, user)
	} else {
		must.Get(user.site.Ctl(ctx, "users", "disable", messaginglab.Email(user.name)))(t)
		r.disabled[user] = true
	}
	t.Logf("%s: disabled %t", user.name, r.disabled[user])
	for _, s := range spaces {
		s.setSuspended(user, r.disabled[user])
		must.Eventually(t, func() error { return r.compareWithModel(s) })
	}
}

func (r *membershipRun) changeMembers(s *modelSpace) {
	t, present := r.t, s.listPresent(nil)
	if len(present) == 0 {
		return
	}
	actor, target := pickRandom(r.random, r.users), pickRandom(r.random, r.users)
	if r.random.IntN(3) > 0 {
		actor = pickRandom(r.random, present).user
	}
	role := pickRandom(r.random, []string{wire.Participant, wire.Participant, wire.Participant, wire.Moderator, roleRemoved, roleRemoved})
	resource := s.resource
	if role == roleRemoved {
		m := pickRandom(r.random, s.members)
		if target = m.user; m.suspended {
			resource = m.authorizedIn
		}
	}
	allowed := s.allowsChange(actor, target, role) && (role == roleRemoved || !r.disabled[target])
	repairer := slices.IndexFunc(r.users, func(u *spaceUser) bool { return u != target && s.allowsChange(u, target, role) })
	outcome := "accepted by both"
	switch route := r.random.IntN(4); {
	case !allowed:
		outcome = "refused by both"
	case route == 0 && repairer >= 0 && !r.disabled[target]:
		outcome = "made at the KMS only"
		must.Succeed(t, actor.changeAtKMS(s.resource, target, role))
	case route == 1 && repairer >= 0 && role == wire.Participant && !s.canRead(target):
		outcome, allowed = "made at the appliance only", false
		must.Succeed(t, actor.changeAtAppliance(s.resource, target, role))
		expectErrorText(t, target.fetchKey(s.firstKey), "403")
	}
	t.Logf("%.8s: %s makes %s %s: %s", s.resource.URI.ID, actor.name, target.name, role, outcome)
	if r.outcomes[outcome]++; strings.HasSuffix(outcome, "only") {
		must.Get(r.users[repairer].openSpace(s.resource).Members().List(must.Context(t)))(t)
	} else if kms, appliance := actor.changeAtKMS(resource, target, role), actor.changeAtAppliance(s.resource, target, role); (kms == nil) != allowed || (appliance == nil) != allowed {
		t.Fatalf("the KMS answers %v, and the appliance %v", kms, appliance)
	}
	if allowed {
		s.applyChange(target, role)
	}
	must.Succeed(t, r.compareWithModel(s))
}

// compareWithModel checks every user's access, the roles and the key rotation. It repairs nothing.
func (r *membershipRun) compareWithModel(s *modelSpace) error {
	path := "/spaces/" + s.resource.URI.ID.String()
	for _, user := range r.users {
		kms, appliance := user.fetchKey(s.firstKey), user.callAppliance(http.MethodGet, path+"/messages?limit=1", nil, nil)
		if want := s.canRead(user); (kms == nil) != want || (appliance == nil) != want {
			return fmt.Errorf("%s: %s can read: %t, but the KMS answers %w, and the appliance %w", path, user.name, want, kms, appliance)
		}
	}
	present := s.listPresent(nil)
	if len(present) == 0 || s.direct {
		return nil
	}
	var routed wire.Members
	resource, err := present[0].user.KMS().Resource(must.Context(r.t), s.resource.URI)
	if err := errors.Join(err, present[0].user.callAppliance(http.MethodGet, path+"/members", nil, &routed)); err != nil {
		return err
	}
	model, kms, appliance := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, m := range present {
		model[m.user.Account()] = m.isModerator()
	}
	for _, a := range resource.Authorizations {
		user, _, _ := strings.Cut(a.AuthID, "@")
		kms[user+"@"+resource.URI.Host] = a.Role == kmswire.Moderator
	}
	for _, m := range routed.Members {
		appliance[m.Account] = m.Role == wire.Moderator
	}
	if !maps.Equal(kms, model) || !maps.Equal(appliance, model) {
		return fmt.Errorf("%s: members and whether they moderate:\nmodel     %v\nKMS       %v\nappliance %v", path, model, kms, appliance)
	}
	if s.mustRotate && resource.Current == s.resource.Current {
		return fmt.Errorf("%s: the key was not rotated", path)
	}
	s.resource, s.mustRotate = resource, false
	return nil
}
