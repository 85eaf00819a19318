package dbsetup

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// The steps toward a membership of etcd. The first three are the names of its calls.
const (
	actionAdd     = "add"
	actionPromote = "promote"
	actionRemove  = "remove"
	actionKeep    = "keep" // this machine is a member
	actionSkip    = "skip" // there are enough members without it
)

var errMembershipChanged = errors.New("the membership of etcd is still changing")

// planMembership returns the next step that makes a machine a member of etcd.
//
// A new member is a learner, which does not count for the quorum. The second member remains one until
// the third joins, because two voters would both be needed. etcd 3.4 allows only one learner, so the
// third promotes it first.
func planMembership(members []etcdMember, self netip.Addr, hasData bool, removed []netip.Addr) (action string, target etcdMember) {
	find := func(matches func(etcdMember) bool) bool {
		i := slices.IndexFunc(members, matches)
		if i >= 0 {
			target = members[i]
		}
		return i >= 0
	}
	isStale := func(m etcdMember) bool { return m.addr == self || slices.Contains(removed, m.addr) }
	switch {
	case hasData && find(func(m etcdMember) bool { return m.addr == self }):
		return actionKeep, target
	case find(func(m etcdMember) bool { return m.IsLearner && !isStale(m) }):
		return actionPromote, target
	case find(isStale): // a member that has lost its data must not vote again
		return actionRemove, target
	case len(members) >= dbcluster.Size:
		return actionSkip, target
	}
	return actionAdd, etcdMember{addr: self}
}

// joinEtcd follows planMembership until this machine is a member, or is not needed. It returns the
// last step and the members.
func (m Machine) joinEtcd(ctx context.Context, etcd *etcdClient, removed []netip.Addr) (action string, members []etcdMember, _ error) {
	isUsable := hasEtcdData() && !m.isEtcdFailing(ctx, etcd)
	if hasEtcdData() && !isUsable {
		fmt.Fprintln(m.Out, "This machine's member of etcd cannot start, so it is replaced.")
	}
	if err := await(ctx, startTimeout, etcd.checkQuorum); err != nil {
		return "", nil, err
	}
	err := await(ctx, stepTimeout, func(ctx context.Context) (err error) {
		if members, err = etcd.listMembers(ctx); err != nil {
			return err
		}
		if err := m.setAsideIfGivenUp(ctx, etcd); err != nil {
			return err
		}
		var target etcdMember
		switch action, target = planMembership(members, m.Addr, isUsable, removed); action {
		case actionKeep, actionSkip:
			return nil
		case actionAdd:
			members = append(members, target)
			if err := eraseEtcdData(ctx); err != nil {
				return err
			}
			return etcd.changeMember(ctx, action, target)
		case actionPromote:
			err = promoteLearner(ctx, etcd, target)
		case actionRemove:
			if err = etcd.changeMember(ctx, action, target); err == nil && target.addr != m.Addr {
				fmt.Fprintf(m.Out, "Removed the former server at %s from etcd.\n", target.addr)
			}
		}
		if err == nil {
			err = errMembershipChanged
		}
		return err
	})
	return action, members, err
}

// isEtcdFailing reports whether this machine's etcd exits again and again. One that only lacks its
// peers keeps running.
func (m Machine) isEtcdFailing(ctx context.Context, etcd *etcdClient) bool {
	countRestarts := func() int {
		count, _ := strconv.Atoi(systemd.ReadProperty(ctx, etcdUnit, "NRestarts")) // 0 for a unit that has not run
		return count
	}
	first := countRestarts()
	for began := time.Now(); time.Since(began) < startTimeout && etcd.checkMember(ctx, m.Addr) != nil && run.Sleep(ctx, time.Second); {
		if countRestarts() >= first+2 {
			return true
		}
	}
	return false
}

// promoteLearner gives a vote only to a member whose servers work. etcd would also promote one that
// has just stopped.
func promoteLearner(ctx context.Context, etcd *etcdClient, learner etcdMember) error {
	health, err := dbcluster.NewObserver().ReadHealth(ctx)
	if err == nil && !health.FindServer(learner.addr).IsWorking() {
		err = errors.New("its PostgreSQL does not follow the primary")
	}
	if err == nil {
		err = etcd.checkMember(ctx, learner.addr)
	}
	if err != nil {
		return fmt.Errorf("the node at %s has not finished its join: %w; repeat that join, or run `sotto ctl node remove` on a member", learner.addr, err)
	}
	return etcd.changeMember(ctx, actionPromote, learner)
}

// completeQuorum promotes the learner if it is the third member.
func completeQuorum(ctx context.Context, etcd *etcdClient) error {
	return await(ctx, stepTimeout, func(ctx context.Context) error {
		members, err := etcd.listMembers(ctx)
		i := slices.IndexFunc(members, func(m etcdMember) bool { return m.IsLearner })
		if err != nil || i < 0 || len(members) < dbcluster.Size {
			return err
		}
		return promoteLearner(ctx, etcd, members[i])
	})
}
