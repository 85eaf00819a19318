package messaging

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// ErrNoIncomingWebhooks means that the installation does not receive incoming webhooks.
var ErrNoIncomingWebhooks = errors.New("messaging: incoming webhooks are turned off; the operator sets messaging.inbound_listen")

// WebhookSender describes the incoming webhook or the mail address that sent a message.
type WebhookSender struct {
	Name     string `json:"name"`               // of the webhook when it posted, according to the KMS
	Username string `json:"username,omitempty"` // as the request claimed; it proves nothing
	Mail     bool   `json:"mail,omitempty"`     // it came by mail; Username is then "ADDRESS (NAME)" of the From field
}

// IncomingWebhook is a secret URL that posts to a group.
type IncomingWebhook struct {
	ID      string // ID@DOMAIN is the sender of its messages
	Name    string
	URL     string // only from Create and Regenerate
	Owner   string // the account that obtained the URL
	Paused  bool   // the owner is no longer a member; Regenerate resumes it
	Created time.Time
	Used    time.Time // of the last request; zero: never
}

func convertSource(s kmswire.Source) IncomingWebhook {
	return IncomingWebhook{ID: s.ID, Name: s.Name, Owner: s.Owner, Paused: s.Paused, Created: s.Created, Used: s.Used}
}

// IncomingWebhooks manages the incoming webhooks of a group of the account's own organization
// (docs/develop/incoming-webhooks.md). Changes need the right to change the members.
type IncomingWebhooks struct {
	space   *Space
	sources kms.Sources
}

// IncomingWebhooks returns the incoming webhooks of the space. It sends no request.
func (s *Space) IncomingWebhooks() IncomingWebhooks {
	resource, _ := kmswire.ParseURI(s.resource) // the KMS client refuses the zero URI
	return IncomingWebhooks{s, s.client.keys.kms.Sources(resource)}
}

// List returns the webhooks, oldest first.
func (w IncomingWebhooks) List(ctx context.Context) (webhooks []IncomingWebhook, _ error) {
	sources, err := w.sources.List(ctx)
	for _, s := range sources {
		webhooks = append(webhooks, convertSource(s))
	}
	return webhooks, err
}

// Create adds a webhook with a name of up to 64 characters. Its URL cannot be read again.
func (w IncomingWebhooks) Create(ctx context.Context, name string) (IncomingWebhook, error) {
	return w.issueURL(ctx, func(secret string) (kmswire.Source, error) {
		return w.sources.Create(ctx, strings.TrimSpace(name), secret)
	})
}

// Regenerate replaces the URL of a webhook, and makes the account its owner.
func (w IncomingWebhooks) Regenerate(ctx context.Context, id string) (IncomingWebhook, error) {
	return w.issueURL(ctx, func(secret string) (kmswire.Source, error) { return w.sources.Update(ctx, id, "", secret) })
}

// Rename changes the name under which later messages appear.
func (w IncomingWebhooks) Rename(ctx context.Context, id, name string) error {
	_, err := w.sources.Update(ctx, id, strings.TrimSpace(name), "")
	return err
}

// Delete removes a webhook. Its messages remain.
func (w IncomingWebhooks) Delete(ctx context.Context, id string) error {
	return w.sources.Delete(ctx, id)
}

func (w IncomingWebhooks) issueURL(ctx context.Context, storeSecret func(string) (kmswire.Source, error)) (IncomingWebhook, error) {
	var inbound wire.Inbound
	if err := w.space.client.api.call(ctx, http.MethodGet, "/inbound", nil, &inbound); err != nil {
		return IncomingWebhook{}, err
	} else if inbound.URL == "" {
		return IncomingWebhook{}, ErrNoIncomingWebhooks
	}
	secret := rand.Text()
	source, err := storeSecret(secret)
	if err != nil {
		return IncomingWebhook{}, err
	}
	webhook := convertSource(source)
	webhook.URL = inbound.URL + "/" + w.space.id + "/" + secret
	return webhook, nil
}
