package messaging

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// IsBot reports whether an account is a bot (docs/develop/bots.md).
func IsBot(account string) bool { return wire.IsBot(account) }

// SignInWithKey returns the Config.SignIn of a bot, whose key is Config.Key.
func SignInWithKey(id string) func(context.Context, *identity.Client) error {
	return func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignInWithKey(ctx, id)
		return err
	}
}

// ApproveIntegration lets an integration act as this account through the API gateway, and returns its
// bearer token, which cannot be shown again. The token begins with the ID of the approval and a dot.
// It fails with ErrNoConsent unless the organization has enabled the gateway.
func (c *Client) ApproveIntegration(ctx context.Context, integration string) (token string, err error) {
	return approveIntegration(ctx, c, integration, false)
}

// ApproveIntegrationWithMembers is ApproveIntegration for a token that also has the scope
// members:write, with which it can add and remove members.
func (c *Client) ApproveIntegrationWithMembers(ctx context.Context, integration string) (token string, err error) {
	return approveIntegration(ctx, c, integration, true)
}

func approveIntegration(ctx context.Context, c *Client, integration string, members bool) (string, error) {
	resource, err := c.createResource(ctx, kmswire.NewResource{Moderated: true, Count: 1})
	if err != nil {
		return "", err
	}
	var prepared wire.PreparedToken
	if err := c.Services().Call(ctx, wire.GatewayService, wire.PrepareOperation, wire.TokenRequest{Key: resource.Current.String(), Members: members}, &prepared); err != nil {
		return "", err
	}
	var approval identitywire.Approval
	request := identitywire.NewApproval{Integration: integration, Thumbprint: prepared.Thumbprint}
	if err := c.identity.Do(ctx, http.MethodPost, "/v1/approvals", request, &approval); err != nil {
		return "", err
	}
	return approval.ID + "." + prepared.Secret, nil
}

// Webhook is a URL that receives the metadata of an account's messages.
type Webhook struct {
	ID        string    `json:"id"`
	URL       string    `json:"url"`
	Events    []string  `json:"events,omitempty"` // empty: all
	Space     string    `json:"space,omitempty"`  // empty: all
	Created   time.Time `json:"created"`
	Secret    string    `json:"secret,omitempty"` // signs the requests; only Create returns it
	Queued    int64     `json:"queued"`
	Disabled  bool      `json:"disabled"` // the receiver has answered 410
	LastError string    `json:"lastError,omitempty"`
}

// Webhooks manages the account's webhooks.
type Webhooks struct{ client *Client }

// Webhooks returns the manager of the account's webhooks.
func (c *Client) Webhooks() Webhooks { return Webhooks{c} }

// Create registers the URL, Events and Space of a webhook. It makes one attempt.
func (w Webhooks) Create(ctx context.Context, in Webhook) (created Webhook, err error) {
	err = w.client.api.do(ctx, http.MethodPost, "/webhooks", wire.NewWebhook{URL: in.URL, Events: in.Events, Space: in.Space}, &created)
	return created, err
}

// List returns the webhooks with their delivery state.
func (w Webhooks) List(ctx context.Context) ([]Webhook, error) {
	var list struct{ Webhooks []Webhook }
	err := w.client.api.call(ctx, http.MethodGet, "/webhooks", nil, &list)
	return list.Webhooks, err
}

// Delete deletes a webhook and its queued events.
func (w Webhooks) Delete(ctx context.Context, id string) error {
	return w.client.api.call(ctx, http.MethodDelete, "/webhooks/"+url.PathEscape(id), nil, nil)
}
