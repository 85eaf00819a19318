package provisioning

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/ldapdir"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// syncBatchCost bounds a transaction, so that users can sign in during a synchronization. A
	// membership costs 1.
	syncBatchCost = 2000
	syncUserCost  = 10
	// unguardedRemovals is the number of entries that may disappear at once, unless none remains.
	unguardedRemovals     = 5
	defaultRemovalPercent = 10
)

// exceedsRemovalLimit reports whether so many of all entries are lost that an administrator must decide.
func exceedsRemovalLimit(lost, total, maxPercent int) bool {
	return lost*100 > total*maxPercent && (lost > unguardedRemovals || lost > 1 && lost == total)
}

// ldapRun applies one snapshot of an LDAP directory.
type ldapRun struct {
	*provisioner
	sync            *ldapSync
	allowedRemovals int

	users  map[string]provisionedUser  // as stored, by external ID
	groups map[string]provisionedGroup // likewise

	removals  int
	blockedBy string // the finding of the mass removal guard
}

// syncStep is the change of one entry.
type syncStep struct {
	subject string
	cost    int
	apply   func(*store.Tx) error
}

func (r *ldapRun) applySnapshot(ctx context.Context, snapshot ldapdir.Snapshot) error {
	r.report.Users = len(snapshot.Users)
	for _, entry := range snapshot.Skipped {
		_ = r.noteProblem(0, entry.DN, core.BadRequest(errors.New(entry.Detail+"; "+entry.Hint)))
	}
	if err := r.core.View(ctx, r.load); err != nil {
		return err
	}
	listed := make(map[string]bool, len(snapshot.Users))
	for _, u := range snapshot.Users {
		listed[u.ID] = true
	}
	usersBlocked, groupsBlocked := r.guardRemovals(snapshot, listed)
	disabling, others := r.planUsers(snapshot, listed, usersBlocked)
	if err := r.applySteps(ctx, disabling); err != nil || usersBlocked {
		return err
	}
	if err := r.applySteps(ctx, others); err != nil || groupsBlocked || r.directory.LDAP.SkipGroups {
		return err
	}
	if !r.dryRun && len(others) > 0 { // adopted accounts may be in the groups already
		if err := r.core.View(ctx, r.load); err != nil {
			return err
		}
	}
	return r.applySteps(ctx, r.planGroups(snapshot))
}

func (r *ldapRun) load(tx *store.Tx) error {
	users, err := store.All(tx, listProvisioned, []any{r.directory.id}, scanProvisioned)
	if err != nil {
		return err
	}
	r.users, r.groups = make(map[string]provisionedUser, len(users)), map[string]provisionedGroup{}
	for _, u := range users {
		r.users[u.externalID] = u
	}
	groups, err := store.All(tx, listProvisionedGroups, []any{r.directory.id}, scanProvisionedGroup)
	for _, g := range groups {
		if err == nil {
			g.members, err = r.readMembers(tx, g.id)
			r.groups[g.externalID] = g
		}
	}
	return err
}

// guardRemovals reports whether so many users, or groups, have disappeared that a wrong filter or
// lost read access is the likely cause.
func (r *ldapRun) guardRemovals(snapshot ldapdir.Snapshot, listed map[string]bool) (usersBlocked, groupsBlocked bool) {
	activeUsers, lostUsers, remaining := 0, 0, map[string]bool{}
	for externalID, u := range r.users {
		remaining[u.account.ID] = listed[externalID]
		if u.account.State == core.Active {
			if activeUsers++; !listed[externalID] {
				lostUsers++
			}
		}
	}
	populated := map[string]bool{}
	for _, g := range snapshot.Groups {
		populated[g.ID] = len(g.Members) > 0
	}
	usedGroups, lostGroups := 0, 0
	for externalID, g := range r.groups {
		isRemaining := func(account string) bool { return remaining[account] }
		if !r.directory.LDAP.SkipGroups && slices.ContainsFunc(slices.Collect(maps.Keys(g.members)), isRemaining) {
			if usedGroups++; !populated[externalID] {
				lostGroups++
			}
		}
	}
	r.removals = lostUsers + lostGroups
	isMassRemoval := func(lost, total int) bool {
		return r.removals > r.allowedRemovals && exceedsRemovalLimit(lost, total, r.directory.LDAP.MaxRemovalPercent)
	}
	if usersBlocked = isMassRemoval(lostUsers, activeUsers); usersBlocked {
		r.blockedBy = fmt.Sprintf("%d of %d active users are no longer in the directory", lostUsers, activeUsers)
	} else if groupsBlocked = isMassRemoval(lostGroups, usedGroups); groupsBlocked {
		r.blockedBy = fmt.Sprintf("%d of %d groups have disappeared or lost all members", lostGroups, usedGroups)
	}
	return usersBlocked && !r.dryRun, groupsBlocked && !r.dryRun // a dry run shows what a confirmation would do
}

// planUsers returns the steps for leavers, which run first, and for the other users that differ from
// their accounts. An entry that is marked as disabled is no effect of a wrong filter, so it applies
// even if removals are blocked.
func (r *ldapRun) planUsers(snapshot ldapdir.Snapshot, listed map[string]bool, removalsBlocked bool) (disabling, others []syncStep) {
	for _, externalID := range slices.Sorted(maps.Keys(r.users)) {
		if u := r.users[externalID]; !listed[externalID] && !removalsBlocked && (u.status != removedFromDirectory || u.account.State == core.Active) {
			disabling = append(disabling, r.planUser(u.account.Email, sourceUser{externalID: externalID, userName: u.userName, status: removedFromDirectory}))
		}
	}
	var joining []syncStep
	claimed := map[string]bool{} // the addresses of new users, which a dry run does not store
	for _, entry := range snapshot.Users {
		in := sourceUser{externalID: entry.ID, userName: cleanText(entry.UserName, 256), name: entry.Name, addresses: []string{entry.Email}, status: core.Active}
		if entry.Disabled {
			in.status = core.Disabled
		}
		email, _, _ := input.ParseEmail(entry.Email) // putUser reports a bad one
		u, known := r.users[entry.ID]
		switch {
		case entry.StatusUnknown && (!known || u.status != core.Active): // it may be a leaver's
		case known && u.status == in.status && u.account.Email == email && u.userName == strings.ToLower(in.userName) &&
			u.account.Name == chooseName(in.name, email) && (!entry.Disabled || u.account.State == core.Disabled):
		case known && entry.Disabled:
			disabling = append(disabling, r.planUser(entry.DN, in))
		case known:
			others = append(others, r.planUser(entry.DN, in))
		case entry.Disabled && (!r.directory.AdoptExisting || claimed[email]):
		case claimed[email]:
			_ = r.noteProblem(0, entry.DN, core.BadRequest(errors.New("another entry has the address "+email)))
		case entry.Disabled:
			joining = append(joining, r.planUser(entry.DN, in))
		default:
			claimed[email] = email != ""
			joining = append(joining, r.planUser(entry.DN, in))
		}
	}
	return disabling, append(others, joining...) // a rename frees its address first
}

// planUser returns a step that reads the account again, because an administrator may have changed it.
func (r *ldapRun) planUser(subject string, in sourceUser) syncStep {
	return syncStep{subject, syncUserCost, func(tx *store.Tx) error {
		was, err := core.QueryOne(tx, provisionedByExternalID, scanProvisioned, in.externalID, r.directory.id)
		if errors.Is(err, store.ErrNone) && in.status != core.Active { // a leaver gets no new account
			email, _, _ := input.ParseEmail(strings.Join(in.addresses, ""))
			a, err := r.findByAddress(tx, email)
			if err != nil || a.State != core.Active {
				return err
			}
		} else if err != nil && !errors.Is(err, store.ErrNone) {
			return err
		}
		u, err := r.putUser(tx, was, in)
		if err == nil && r.dryRun {
			r.users[in.externalID] = u
		}
		return err
	}}
}

// planGroups empties a group that has disappeared instead of deleting it, because rules name its ID.
func (r *ldapRun) planGroups(snapshot ldapdir.Snapshot) (steps []syncStep) {
	plan := func(subject, externalID, name string, members map[string]bool) {
		was := r.groups[externalID]
		if was.id == "" && len(members) == 0 || name == was.name && maps.Equal(members, was.members) {
			return
		}
		steps = append(steps, syncStep{subject, syncUserCost + len(members), func(tx *store.Tx) error {
			_, err := r.putGroup(tx, was, externalID, name, members)
			return err
		}})
	}
	listed := map[string]bool{}
	for _, g := range snapshot.Groups {
		members := make(map[string]bool, len(g.Members))
		for _, externalID := range g.Members {
			if u, ok := r.users[externalID]; ok && u.status != removedFromDirectory {
				members[u.account.ID] = true
			}
		}
		listed[g.ID] = true
		plan(g.DN, g.ID, cleanText(g.Name, 256), members)
	}
	for externalID, g := range r.groups {
		if !listed[externalID] {
			plan(g.name, externalID, g.name, nil)
		}
	}
	return steps
}

// applySteps runs steps in bounded transactions. A step with a problem is reported and skipped.
func (r *ldapRun) applySteps(ctx context.Context, steps []syncStep) error {
	transact := r.core.Update
	if r.dryRun {
		transact = r.core.View
	}
	for len(steps) > 0 {
		n, before := 0, r.report
		for cost := 0; n < len(steps) && cost < syncBatchCost; n++ {
			cost += steps[n].cost
		}
		if err := transact(ctx, func(tx *store.Tx) error {
			if r.report = before; !r.dryRun { // a transaction may run again
				if err := r.sync.renewLease(tx, r.directory); err != nil {
					return err
				}
			}
			for _, step := range steps[:n] {
				if err := r.noteProblem(0, step.subject, step.apply(tx)); err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			r.report = before
			return err
		}
		steps = steps[n:]
	}
	return nil
}
