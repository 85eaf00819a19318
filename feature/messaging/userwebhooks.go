package messaging

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/egressguard"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/outbox"
	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/feature/messaging/webhooks"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// Grants checks the lineage of webhooks and push subscriptions, and lists webhooks as grants.
type Grants interface {
	Check(context.Context, grant.Lineage) error
	AddSource(grant.Kind, grant.Source)
}

// openUserWebhooks starts the delivery of the webhooks that users and bots register.
func openUserWebhooks(m *Messaging, service *spaces.Config) (*webhooks.Service, error) {
	guard, err := egressguard.New(m.cfg.Settings)
	if err != nil {
		return nil, err
	}
	var hooks *webhooks.Service
	dispatcher := outbox.NewDispatcher(outbox.DispatcherConfig{
		Store: m.cfg.Store, Transport: guard.NewTransport(), Log: m.cfg.Log,
		Resolve: func(ctx context.Context, name string) (outbox.Endpoint, error) {
			w, err := hooks.Resolve(ctx, name)
			if errors.Is(err, webhooks.ErrInactive) {
				return outbox.Endpoint{}, outbox.ErrNoEndpoint
			} else if err != nil {
				return outbox.Endpoint{}, err
			}
			secret, err := webhook.ParseSecret(w.Secret)
			return outbox.Endpoint{URL: w.URL, Secrets: []webhook.Secret{secret}}, err
		},
	})
	hooks = webhooks.New(webhooks.Config{
		Database: service.Database, Queue: webhookQueue{dispatcher}, CheckURL: guard.CheckURL, FormatSecret: webhook.NewSecret,
		CheckLineage: m.cfg.Grants.Check,
		FetchAccess: func(ctx context.Context, owner webhooks.Owner) (webhooks.Access, error) {
			return fetchAccess(ctx, m.cfg.IdentityClient, owner, featureswitch.Messaging)
		},
	})
	m.cfg.Grants.AddSource(grant.Webhook, hooks)
	service.Observers, service.Publishers = append(service.Observers, hooks.Observe), append(service.Publishers, hooks)
	m.policy.eraser.Hooks = append(m.policy.eraser.Hooks, hooks.Forget)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_webhooks", func() (webhook.Stats, error) { return dispatcher.Stats(), nil })
	m.AddTask("messaging webhooks", dispatcher.Run)
	return hooks, nil
}

type webhookQueue struct{ *outbox.Dispatcher }

// Describe implements webhooks.Queue.
func (q webhookQueue) Describe(tx *store.Tx, w *wire.Webhook) error {
	status, err := q.ReadStatus(tx, w.ID)
	w.Queued, w.Disabled, w.LastError = status.Queued, status.Disabled, status.LastError
	w.LastStatus, w.BadCertificate = status.ClassifyLastError()
	return err
}

// fetchAccess asks the identity service whether the owner of a webhook may still use a feature.
func fetchAccess(ctx context.Context, identity *http.Client, owner webhooks.Owner, feature string) (webhooks.Access, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	user, _, _ := strings.Cut(owner.Account, "@")
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://identity/v1/access?"+url.Values{"user": {user}, "thumbprint": {owner.Approval}, "feature": {feature}}.Encode(), nil)
	if err != nil {
		return 0, err
	}
	response, err := identity.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	var access identitywire.Access
	_ = json.NewDecoder(io.LimitReader(response.Body, 4<<10)).Decode(&access) // an error has no state
	switch access.State {
	case identitywire.AccessActive:
		return webhooks.Active, nil
	case identitywire.AccessSuspended:
		return webhooks.Suspended, nil
	case identitywire.AccessRevoked:
		return webhooks.Revoked, nil
	}
	return 0, fmt.Errorf("identity service: %s", response.Status)
}
