package member

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	identityProtocol = "sotto-identity/1"

	siteProbeInterval = 400 * time.Millisecond
	siteProbePeers    = 3 // in each interval
	// siteSettleTime is how long gossip and the local services may need to notice that the link is back.
	siteSettleTime = 30 * time.Second
	// siteRecheckDelay lets a poll finish before it can be interrupted again.
	siteRecheckDelay = 3 * time.Second
)

var errSiteCutOff = errors.New("the site is cut off")

// SiteFollower follows the identity service. *issuer.Follower implements it.
type SiteFollower interface {
	NoteCutOff()
	IsCutOff() bool
	Reconnect()
}

// siteLink is the state of the link between this node's site and the others.
type siteLink struct {
	isCutOff atomic.Bool
	// returned is the node that answered first after a cut, for siteSettleTime.
	returned atomic.Pointer[node.Info]
}

// WatchSiteLink tells a follower when the site is cut off, and connects it to the identity service of
// another site as soon as one answers. Gossip, TCP and the database's pool all back off, so waiting for
// them would delay revocations by many seconds. own is this node's identity service.
func (p *PeerServices) WatchSiteLink(ctx context.Context, isCutOff func() bool, own *LocalService, follower SiteFollower) error {
	var returnedAt time.Time
	for run.Sleep(ctx, siteProbeInterval) {
		if time.Since(returnedAt) > siteSettleTime {
			p.site.returned.Store(nil)
		}
		if !isCutOff() {
			continue
		}
		wasReturned := p.site.returned.Swap(nil) != nil
		p.site.isCutOff.Store(true)
		follower.NoteCutOff()
		peer := p.awaitOtherSite(ctx, func() bool { return isCutOff() || follower.IsCutOff() })
		p.site.isCutOff.Store(false)
		if peer != nil {
			p.member.log.Info("asking another site for revocations", "node", peer.ID)
			p.links.CloseIdle(peer.ID)
			p.site.returned.Store(peer)
			if !wasReturned { // the loop repeats while only the appliance's database is down
				own.evictClients()
			}
			follower.Reconnect()
		}
		returnedAt = time.Now()
		run.Sleep(ctx, siteRecheckDelay)
	}
	return nil
}

// awaitOtherSite returns a node of another region whose identity service works, or nil once none is
// needed. It ignores what gossip says of the nodes, and its attempts overlap.
func (p *PeerServices) awaitOtherSite(ctx context.Context, isNeeded func() bool) *node.Info {
	var probes sync.WaitGroup
	defer probes.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var first atomic.Pointer[node.Info]
	region := p.member.Members.Self().Region
	for ctx.Err() == nil && isNeeded() {
		peers := slices.DeleteFunc(p.member.Members.List(), func(n node.Info) bool { return n.Region == region || n.WitnessOnly })
		for _, i := range rand.Perm(len(peers))[:min(len(peers), siteProbePeers)] {
			probes.Go(func() {
				if conn, err := p.dialChannel(ctx, peers[i].ID, identityProtocol); err == nil {
					first.CompareAndSwap(nil, &peers[i])
					cancel()
					_ = conn.Close() // it was only a check
				}
			})
		}
		run.Sleep(ctx, siteProbeInterval)
	}
	return first.Load()
}

// siteReplayCache makes a cut-off site ask for a DPoP nonce without waiting for the database.
type siteReplayCache struct {
	dpop.ReplayCache
	site *siteLink
}

// Add implements dpop.ReplayCache.
func (c siteReplayCache) Add(proof [16]byte, expires time.Time) (bool, error) {
	if c.site.isCutOff.Load() {
		return false, errSiteCutOff
	}
	return c.ReplayCache.Add(proof, expires)
}
