package messaging

import (
	"cmp"

	"github.com/sotto-edge/sotto/control/egressguard"
	"github.com/sotto-edge/sotto/feature/messaging/push"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// openPush starts Web Push notifications of new messages. It returns nil if they are disabled.
func openPush(m *Messaging, service *spaces.Config) (*push.Service, error) {
	m.policy.eraser.Hooks = append(m.policy.eraser.Hooks, push.Forget)
	cfg := m.cfg.Settings.Messaging.MessagingPush
	if !cfg.PushEnabled {
		return nil, nil
	}
	guard, err := egressguard.New(m.cfg.Settings)
	if err != nil {
		return nil, err
	}
	contact := cmp.Or(cfg.PushContact, m.cfg.Settings.Server.URL, push.DeriveContact(m.cfg.Certificate.Leaf().DNSNames, m.cfg.URL))
	s, err := push.New(push.Config{
		Database: service.Database, Secret: m.cfg.Seed.Derive("web push").Key(), Contact: contact,
		Guard: guard, CheckLineage: m.cfg.Grants.Check, IsActive: m.hub.IsActive, Log: m.cfg.Log, Dependencies: m.cfg.Dependencies,
	})
	if err != nil {
		return nil, err
	}
	service.Publishers = append(service.Publishers, s)
	m.cfg.OnSignOut(s.NoteSignOut)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_push", func() (push.Stats, error) { return s.Stats(), nil })
	m.AddTask("messaging push", s.Run)
	return s, nil
}
