package member

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/roomcopy"
)

const catchUpInterval = 100 * time.Millisecond

// mustWait keeps people out of this node's meetings between the return of the link and the removal of those
// who were revoked during the cut. The other side may notice the return first. The opposite direction needs no
// wait, because the owner of a meeting checks each credential itself.
func (s *localSite) mustWait(service string, entry node.ID, entryHasOutage bool) bool {
	r := s.routing
	switch {
	case service == serviceAdmin:
		return false
	case !r.IsCutOff():
		return s.isBehind.Load()
	}
	s.isBehind.Store(true)
	n, _ := r.Members.Get(entry)
	return !entryHasOutage && n.Region != r.cfg.Settings.Cluster.Region
}

// mergeBeforeLeaving stores the site's changes of a room before a client reaches its meeting in another region,
// so that the meeting has the site's rules before it admits the site's participants.
func (s *localSite) mergeBeforeLeaving(ctx context.Context, service, room string, owner node.ID) error {
	if service == serviceAdmin || !s.rooms.HasRuleChanges(room) {
		return nil
	}
	if n, _ := s.routing.Members.Get(owner); n.Region == s.routing.cfg.Settings.Cluster.Region {
		return nil
	}
	err := s.rooms.MergeFirst(ctx, room)
	if instance, ok := s.findCurrentInstance(room); ok && errors.Is(err, store.ErrUnavailable) && s.routing.directory.RunsInstance(owner, room, instance) {
		return nil // it is the site's own meeting, whose checkpoint had the rules
	}
	return err
}

// siteInstance is a meeting that runs or ran on this node.
type siteInstance struct {
	id    uint64
	owned bool
	rules roomcopy.Record // when the node last gained or lost it
}

// noteInstance records a meeting that this node has gained or lost.
func (s *localSite) noteInstance(room string, id uint64, owned bool) {
	if s.rooms == nil {
		return
	}
	if known, ok := s.instances.Load(room); owned || ok && known.(siteInstance).id == id && known.(siteInstance).owned {
		s.instances.Store(room, siteInstance{id, owned, s.rooms.GetRules(room)})
	}
}

// findCurrentInstance returns this node's last meeting in a room, unless a later one has changed the site's rules.
func (s *localSite) findCurrentInstance(room string) (id uint64, ok bool) {
	known, _ := s.instances.Load(room)
	instance, ok := known.(siteInstance)
	return instance.id, ok && (instance.owned || instance.rules == s.rooms.GetRules(room))
}

func (s *localSite) forgetInstances() {
	for room, instance := range s.instances.Range {
		if name := room.(string); !s.routing.directory.HasMeeting(name) && !s.rooms.HasChanges(name) {
			s.instances.CompareAndDelete(room, instance)
		}
	}
}

// catchUp applies the revocations of a cut, unless another one begins. A database or an identity service that
// stays silent for siteSettleTime has an outage of its own, during which meetings stay open.
func (s *localSite) catchUp(ctx context.Context) {
	r, deadline := s.routing, time.Now().Add(siteSettleTime)
	for err := s.readRevocations(ctx); err != nil; err = s.readRevocations(ctx) {
		if !run.Sleep(ctx, catchUpInterval) || r.IsCutOff() {
			return
		}
		if time.Now().After(deadline) {
			r.log.Warn("admitting participants although the revocations of the cut cannot be read", "err", err)
			break
		}
	}
	ctx, cancel := context.WithTimeout(ctx, siteSettleTime)
	defer cancel()
	s.signaling.EndRevokedSessions(ctx)
	s.isBehind.Store(false)
}

func (s *localSite) readRevocations(ctx context.Context) error {
	cfg := &s.routing.cfg
	if cfg.Accounts != nil && cfg.Accounts.IsCutOff() {
		return issuer.ErrCutOff
	}
	ctx, cancel := context.WithTimeout(ctx, siteRecheckDelay)
	defer cancel()
	return cfg.RefreshGrants(ctx)
}
