package messaging

import (
	"github.com/sotto-edge/sotto/internal/feature/messaging/calls"
	"github.com/sotto-edge/sotto/internal/feature/messaging/push"
	"github.com/sotto-edge/sotto/internal/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/obs"
)

// registerCalls serves the calls of spaces. notifications is nil if Web Push is disabled.
func registerCalls(m *Messaging, messages spaces.Messages, publishers []spaces.Publisher, notifications *push.Service) {
	cfg := calls.Config{Database: m.cfg.Database, Messages: messages, Publishers: publishers}
	if notifications != nil {
		ringer := push.NewRinger(notifications)
		cfg.OnRing = ringer.Ring
		m.AddTask("call push", ringer.Run)
	}
	s := calls.New(cfg)
	s.Register(m.server)
	m.policy.eraser.Hooks = append(m.policy.eraser.Hooks, calls.Forget)
	m.policy.preserver.Removers = append(m.policy.preserver.Removers, calls.Remove)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_calls", func() (calls.Stats, error) { return s.Stats(), nil })
}
