package turnserver

import (
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/policy"
)

// buildRules converts the reloadable keys of a validated configuration.
func (s *Server) buildRules(cfg config.TURN) (rules turn.Rules, err error) {
	rules = turn.Rules{
		Peers:      newPeerPolicy(cfg.TURNAccess, cfg.AllowPeers, cfg.DenyPeers),
		Sources:    policy.NewSources(parsePrefixes(cfg.AllowSources), parsePrefixes(cfg.DenySources)),
		Alternates: parseAlternates(cfg.Alternates), TLSAlternates: parseAlternates(cfg.TLSAlternates),
		Limits: turn.Limits{
			Allocations: cfg.Allocations, UserAllocations: cfg.UserAllocations, UserBytes: float64(cfg.UserBytes), RealmBytes: float64(cfg.TotalBytes),
		},
	}
	if rules.Auth, err = newDefaultAuthority(cfg, s.seed, s.alone); err != nil {
		return turn.Rules{}, err
	}
	for _, r := range cfg.Realms {
		authority, err := newAuthority(auth.Config{Realm: r.Name}, s.seed, r.Users, r.Secrets)
		if err != nil {
			return turn.Rules{}, fmt.Errorf("turn.realms: %s: %w", r.Name, err)
		}
		rules.Realms = append(rules.Realms, turn.Realm{
			Auth: authority, Peers: newPeerPolicy(cfg.TURNAccess, r.AllowPeers, r.DenyPeers), Serves: r.Serves,
			Limits: turn.Limits{
				Allocations: r.Allocations, UserAllocations: r.UserAllocations, UserBytes: float64(r.UserBytes), RealmBytes: float64(r.TotalBytes),
			},
		})
	}
	return rules, nil
}

func parseAlternates(entries []string) (alternates []turn.Alternate) {
	for _, text := range entries {
		if address, domain, ok := config.ParseAlternate(text); ok {
			alternates = append(alternates, turn.Alternate{Address: address, Domain: domain})
		}
	}
	return alternates
}

// Reload applies the credentials, access rules and limits of a new configuration, and calls applyRest
// for the rest of the process. If that or anything before it fails, the server keeps its rules.
func (s *Server) Reload(cfg config.Static, applyRest func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := s.current.WithReloaded(cfg)
	rules, err := s.buildRules(next.TURN)
	if err != nil {
		return err
	}
	if err := s.filterSources(next.TURN); err != nil {
		return err
	}
	if err := applyRest(); err != nil {
		return errors.Join(err, s.filterSources(s.current.TURN))
	}
	s.current = next
	s.profile.Store(digestSettings(next.TURN, s.seed))
	if server := s.server.Load(); server != nil {
		return server.Reload(rules) // WithReloaded has kept the realms, so it does not fail
	}
	err = s.authority.Replace(rules.Auth)
	rules.Auth = s.authority
	s.rules = rules
	return err
}

// filterSources gives the packet filter, if there is one, the lists of sources.
func (s *Server) filterSources(cfg config.TURN) error {
	if s.engine.filter == nil {
		return nil
	}
	return s.engine.filter.SetNetworks(parsePrefixes(cfg.AllowSources), parsePrefixes(cfg.DenySources))
}
