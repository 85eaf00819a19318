package messaging

import (
	"github.com/sotto-edge/sotto/feature/messaging/calls"
	"github.com/sotto-edge/sotto/feature/messaging/federation"
	"github.com/sotto-edge/sotto/feature/messaging/push"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// registerCalls serves the calls of spaces. notifications is nil without Web Push, and peers without federation.
func registerCalls(m *Messaging, operations *spaces.Service, publishers []spaces.Publisher, notifications *push.Service, peers *federation.Service) {
	cfg := calls.Config{
		Database: m.policy.learner.WrapDatabase(), Spaces: operations.Spaces, Messages: operations.Messages, Publishers: publishers,
		CheckContact: m.policy.contacts.CheckWrite,
	}
	if peers != nil {
		cfg.OnRing = append(cfg.OnRing, peers.Ring)
	}
	var ringer *push.Ringer
	if notifications != nil {
		ringer = push.NewRinger(notifications)
		cfg.OnRing, cfg.OnChatCopy = append(cfg.OnRing, ringer.Ring), notifications.DropNotice
		if peers != nil {
			peers.OnRing = func(account, space string, sequence int64) { ringer.RingGuest(peers, account, space, sequence) }
		}
		m.AddTask("call push", ringer.Run)
	}
	registerPhoneCalls(m, ringer)
	s := calls.New(cfg)
	s.Register(m.server)
	m.Calls = s
	m.policy.eraser.ListCopies = calls.ListCopies
	m.policy.eraser.Hooks = append(m.policy.eraser.Hooks, calls.Forget)
	m.policy.preserver.Removers = append(m.policy.preserver.Removers, calls.Remove)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_calls", func() (calls.Stats, error) { return s.Stats(), nil })
}
