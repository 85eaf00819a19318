// Package dlp implements the plaintext service that has the organization's data loss prevention
// providers check each message (docs/administer/compliance.md#check-messages-with-a-dlp-provider).
//
// List [Definition] in the content process, and configure providers with [SetProvider] or in the
// console.
//
// Guarantees:
//   - Each provider has its own cursors, so its outage delays no other.
//   - A cursor advances only after the verdicts up to it have been applied.
package dlp

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/compliance"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/keyring"
)

const (
	reloadInterval  = time.Second
	renewalInterval = time.Hour
)

// Definition is the DLP service.
var Definition = newDefinition()

func newDefinition() content.Definition {
	approved := new(approvedProviders)
	return content.Definition{Name: wire.DLPService, Type: keyring.DLP, ListTasks: approved.describeProviders, New: func(env content.Env) (content.Service, error) {
		s := &service{env: env, approved: approved}
		// Subscribing here leaves no gap between the report that the service runs and its first check.
		_, err := s.reload(context.Background())
		return content.Service{Run: s.run}, err
	}}
}

func (a *approvedProviders) describeProviders(dir string) (names []string) {
	providers, _ := a.mergeWithFile(dir) // the service logs the error
	for _, p := range providers {
		names = append(names, fmt.Sprintf("%s%q", contentlink.DLPTaskPrefix, p.Name))
	}
	return names
}

// service keeps one checker running for each configured provider.
type service struct {
	env       content.Env
	providers []Provider
	approved  *approvedProviders
	renewed   time.Time
}

func (s *service) newSubscription(p Provider) compliance.Subscription {
	return compliance.Subscription{Domain: s.env.Domain, Service: wire.DLPService, Name: p.Name, SkipHistory: !p.History}
}

// reload reads the configuration and updates the subscriptions. After an error, the previous
// providers remain.
func (s *service) reload(ctx context.Context) (changed bool, err error) {
	if err := s.approved.fetchProviders(ctx, s.env.Keys); err != nil {
		return false, err
	}
	providers, err := s.approved.mergeWithFile(s.env.Dir)
	if changed = !slices.Equal(providers, s.providers); err != nil || !changed && time.Since(s.renewed) < renewalInterval {
		return false, err
	}
	for _, p := range providers {
		if _, err := compliance.Subscribe.Call(ctx, s.env.Core, s.newSubscription(p)); err != nil {
			return false, err
		}
	}
	for _, old := range s.providers {
		if !slices.ContainsFunc(providers, func(p Provider) bool { return p.Name == old.Name }) {
			if _, err := compliance.Unsubscribe.Call(ctx, s.env.Core, s.newSubscription(old)); err != nil {
				return false, err
			}
		}
	}
	s.providers, s.renewed = providers, time.Now()
	return changed, nil
}

func (s *service) run(ctx context.Context) error {
	for ctx.Err() == nil {
		group := run.NewGroup(ctx)
		for _, p := range s.providers {
			group.Go(p.Name, func(ctx context.Context) error { return s.runChecker(ctx, p) })
		}
		s.waitForChange(group.Context())
		if err := group.Stop(); err != nil {
			return err
		}
	}
	return nil
}

func (s *service) runChecker(ctx context.Context, p Provider) error {
	endpoint, err := newEndpoint(p)
	if err != nil {
		return err
	}
	defer endpoint.transport.CloseIdleConnections()
	c := &checker{env: s.env, provider: p, endpoint: endpoint, done: map[string]bool{}}
	c.env.Log = s.env.Log.With("provider", p.Name)
	return content.Follow(ctx, c.env, s.newSubscription(p).CursorName(), compliance.ReadChanges, c.consume, c.trackProvider)
}

func (s *service) waitForChange(ctx context.Context) {
	for lastErr := ""; run.Sleep(ctx, reloadInterval); {
		switch changed, err := s.reload(ctx); {
		case changed:
			return
		case err != nil && err.Error() != lastErr && ctx.Err() == nil:
			lastErr = err.Error()
			s.env.Log.Error("DLP providers not reloaded", "err", err)
		}
	}
}
