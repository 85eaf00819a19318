package messaging

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/feature/messaging/admin"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/feature/messaging/whiteboards"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

func (c Config) hasWhiteboards(domain string) bool {
	return c.Accounts.HasOptedIn(domain, featureswitch.Whiteboard)
}

func (c Config) restrictWhiteboard(caller api.Caller, r *http.Request) error {
	return whiteboards.ImposeFilePolicy(c.Database, caller, r)
}

// AllowsAllFiles reports whether an organization has no file rule and requires no inspection.
func (m *Messaging) AllowsAllFiles(ctx context.Context, domain string) (allowed bool, err error) {
	err = m.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		allowed, err = whiteboards.AllowsAllFiles(tx, domain)
		return err
	})
	return allowed, err
}

func registerWhiteboards(m *Messaging, rules spaces.ContentRules, publishers []spaces.Publisher) {
	s := &whiteboards.Service{Database: m.cfg.Database, Rules: rules, Publishers: publishers, IsEnabled: m.cfg.hasWhiteboards}
	s.Register(m.server)
	admin.RegisterSettings(m.policy.admin, whiteboards.Settings)
	s.RegisterLink(&m.content.Core)
	m.policy.eraser.Hooks = append(m.policy.eraser.Hooks, whiteboards.Forget)
	m.policy.preserver.Removers = append(m.policy.preserver.Removers, whiteboards.Remove)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_whiteboard", func() (whiteboards.Stats, error) { return s.Stats(), nil })
}
