package gateway

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	registrationSyncInterval = time.Second
	registrationSyncTimeout  = 10 * time.Second
	registrationBatch        = 500 // users in one transaction
)

// registrationSync saves the registrar's bindings in the database, and adopts those of the previous
// process: a UDP phone does not notice a restart. When failover has removed another gateway's lease, it
// adopts that gateway's bindings and registers the trunks again.
type registrationSync struct {
	g       *Gateway
	saved   map[string][]store.Binding // by user
	peers   []store.Lease
	claimed bool // no orphaned bindings are known
}

func (s *registrationSync) run(ctx context.Context) {
	s.saved = map[string][]store.Binding{}
	for failing := false; ctx.Err() == nil; run.Sleep(ctx, registrationSyncInterval) {
		bounded, cancel := context.WithTimeout(ctx, registrationSyncTimeout)
		err := errors.Join(s.followPeers(bounded), s.adoptBindings(bounded), s.saveBindings(bounded))
		if cancel(); err != nil && !failing && ctx.Err() == nil {
			s.g.log.Warn("sip: saving registrations failed; they may not survive this gateway", "error", err)
		}
		failing = err != nil
	}
	final, cancel := context.WithTimeout(context.WithoutCancel(ctx), syncTimeout)
	defer cancel()
	if err := s.saveBindings(final); err != nil {
		s.g.log.Warn("sip: the latest registrations were not saved", "error", err)
	}
}

func (s *registrationSync) followPeers(ctx context.Context) error {
	if !s.g.cfg.Store.Shared() {
		return nil
	}
	peers, _, err := s.g.cfg.Store.ReadLeases(ctx, false)
	if err != nil {
		return err
	}
	// The lease of a site that is cut off remains. The clocks of gateways agree within peerRequestLifetime.
	peers = slices.DeleteFunc(peers, func(l store.Lease) bool {
		return s.g.cfg.Store.Peers.MayBeCutOff(l) && time.Since(l.RenewedAt) > peerRequestLifetime
	})
	for _, known := range s.peers {
		if !slices.ContainsFunc(peers, func(l store.Lease) bool { return l.Owner == known.Owner }) {
			s.claimed = false
			s.g.trunks.refreshRegistrations()
		}
	}
	s.peers = peers
	return s.g.board.peers.sync(ctx, peers)
}

func (s *registrationSync) adoptBindings(ctx context.Context) error {
	if s.claimed {
		return nil
	}
	byUser, more, err := s.g.cfg.Store.Bindings.ClaimOrphans(ctx, registrationBatch)
	if err != nil {
		return err
	}
	s.claimed = !more
	for user, bindings := range byUser {
		for _, b := range bindings {
			// Calls use the gateway whose binding expires last, so the original one wins if it returns.
			s.g.agent.Registrar().Adopt(ua.Binding{
				User: user, Contact: b.Contact, Peer: ua.Peer{Transport: ua.Transport(b.Transport), Addr: b.Source, Local: b.Local},
				UserAgent: b.UserAgent, Expires: b.ExpiresAt.Add(-time.Millisecond),
			})
		}
	}
	if len(byUser) > 0 {
		s.g.log.Info("sip: registrations taken over", "accounts", len(byUser))
	}
	return nil
}

func (s *registrationSync) saveBindings(ctx context.Context) error {
	current, changed := map[string][]store.Binding{}, map[string][]store.Binding{}
	for user := range s.saved {
		current[user] = nil
	}
	for _, b := range s.g.agent.Bindings("") {
		current[b.User] = append(current[b.User], store.Binding{
			Contact: b.Contact, Transport: string(b.Peer.Transport), Source: b.Peer.Addr, Local: b.Peer.Local, UserAgent: b.UserAgent, ExpiresAt: b.Expires,
		})
	}
	for user, bindings := range current {
		if len(changed) < registrationBatch && !slices.Equal(bindings, s.saved[user]) {
			changed[user] = bindings
		}
	}
	if len(changed) == 0 {
		return nil
	}
	err := s.g.cfg.Store.Bindings.Save(ctx, changed)
	if err == nil {
		maps.Copy(s.saved, changed)
		maps.DeleteFunc(s.saved, func(_ string, bindings []store.Binding) bool { return len(bindings) == 0 })
	}
	return err
}

// FindRegistration implements phonelink.Registrar.
func (g *Gateway) FindRegistration(_ context.Context, target string) (expiresAt time.Time, _ error) {
	if callID, ok := strings.CutPrefix(target, phoneline.TargetPrefix); ok {
		return g.rankLeg(callID), nil
	}
	if account, ok := findAccount(g.cfg.Store.Snapshot(), target); ok {
		for _, b := range g.agent.Bindings(account.Username) {
			if b.Expires.After(expiresAt) {
				expiresAt = b.Expires
			}
		}
	}
	return expiresAt, nil
}
