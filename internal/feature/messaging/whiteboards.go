package messaging

import (
	"github.com/sotto-edge/sotto/internal/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/feature/messaging/whiteboards"
	"github.com/sotto-edge/sotto/internal/featureswitch"
	"github.com/sotto-edge/sotto/internal/obs"
)

func (c Config) hasWhiteboards(domain string) bool {
	return c.Accounts.HasOptedIn(domain, featureswitch.Whiteboard)
}

func registerWhiteboards(m *Messaging, rules spaces.ContentRules, publishers []spaces.Publisher) {
	s := &whiteboards.Service{Database: m.cfg.Database, Rules: rules, Publishers: publishers, IsEnabled: m.cfg.hasWhiteboards}
	s.Register(m.server)
	s.RegisterLink(&m.content.Core)
	m.policy.eraser.Hooks = append(m.policy.eraser.Hooks, whiteboards.Forget)
	m.policy.preserver.Removers = append(m.policy.preserver.Removers, whiteboards.Remove)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_whiteboard", func() (whiteboards.Stats, error) { return s.Stats(), nil })
}
