package member

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/feature/cluster/gossip"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/cadence"
)

const (
	// The shares of lost round trips from which a link is suspended, and below which it is used again.
	unusableLoss, usableLoss = 0.25, 0.1
	// lossSlices divides a measurement. A cut loses whole slices, and parts of at most two.
	lossSlices, minLossySlices = 10, 6
	maxLossTargets             = 6
)

// linkQuality is the result of measuring the path to one node.
type linkQuality int

const (
	linkUnclear linkQuality = iota
	linkSilent
	linkUsable
	linkLossy
)

// classifyLink takes whether each probe was answered, in the order of sending.
func classifyLink(answered []bool) linkQuality {
	lost, lossySlices := 0, 0
	for slice := range slices.Chunk(answered, len(answered)/lossSlices) {
		if slices.Contains(slice, true) && slices.Contains(slice, false) {
			lossySlices++
		}
		for _, ok := range slice {
			if !ok {
				lost++
			}
		}
	}
	switch loss := float64(lost) / float64(len(answered)); {
	case lost == len(answered):
		return linkSilent
	case loss < usableLoss:
		return linkUsable
	case loss >= unusableLoss && lossySlices >= minLossySlices:
		return linkLossy
	}
	return linkUnclear
}

// lossyLink turns a link on which TCP only stalls into a clean cut, so that an autonomous site uses its copy
// (docs/design/failover.md#a-site-that-is-cut-off).
type lossyLink struct {
	member      *Member
	isSuspended atomic.Bool
}

// watch measures the link while statements stall or it is suspended, until the context ends. Only a node
// whose own statements do not stall is evidence, because the database is then on its side of the link.
func (l *lossyLink) watch(ctx context.Context) error {
	defer l.setSuspended(false)
	for cadence.Await(ctx, siteInterval) {
		if !l.isSuspended.Load() && !l.member.witness.IsStalling() {
			continue
		}
		var isLossy, isUsable, isAnswered bool
		for _, echoes := range l.measure(ctx) {
			quality := classifyLink(echoes.Answered)
			isLossy = isLossy || quality == linkLossy && !echoes.IsPeerStalling
			isUsable = isUsable || quality == linkUsable && (!echoes.IsPeerStalling || l.isSuspended.Load())
			isAnswered = isAnswered || quality != linkSilent
		}
		switch was := l.isSuspended.Load(); {
		case ctx.Err() != nil:
		case !was && isLossy && !isUsable:
			l.member.log.Warn("suspending the link to the other sites: it loses too many packets")
			l.setSuspended(true)
		case was && (isUsable && !isLossy || !isAnswered): // a real cut needs no help
			l.member.log.Info("resuming the link to the other sites")
			l.setSuspended(false)
		}
	}
	return nil
}

func (l *lossyLink) isRemote(id node.ID) bool {
	n, _ := l.member.Members.Get(id)
	return n.Region != l.member.Members.Self().Region
}

func (l *lossyLink) measure(ctx context.Context) []gossip.Echoes {
	targets := slices.DeleteFunc(l.member.routing.ListOthers(), func(n node.Info) bool { return !l.isRemote(n.ID) })
	rand.Shuffle(len(targets), func(i, j int) { targets[i], targets[j] = targets[j], targets[i] })
	results := make([]gossip.Echoes, min(len(targets), maxLossTargets))
	var measuring sync.WaitGroup
	for i := range results {
		measuring.Go(func() { results[i] = l.member.Members.MeasureLoss(ctx, targets[i]) })
	}
	measuring.Wait()
	return results
}

// setSuspended stops or resumes all that this process sends over the link, except for gossip's datagrams.
func (l *lossyLink) setSuspended(suspended bool) {
	m := l.member
	l.isSuspended.Store(suspended)
	m.routing.cfg.Database.SetSuspended(suspended)
	m.witness.SetSuspended(suspended)
	var blocked []node.ID
	for _, n := range m.Members.List() {
		if suspended && l.isRemote(n.ID) {
			blocked = append(blocked, n.ID)
		}
	}
	m.Links.SetBlocked(blocked)
}
