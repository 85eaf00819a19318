package backend

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/signaling/wire"
)

const webhookPath = "/application/webhook"

// SetWebhook makes an HTTPS URL the one receiver of the events of the application's rooms. The result
// has the signing secret, which is the same for the same key and URL.
func (a Application) SetWebhook(ctx context.Context, url string) (w wire.Webhook, err error) {
	err = a.callAPI(ctx, http.MethodPut, webhookPath, wire.WebhookRequest{URL: url}, &w)
	return w, err
}

// GetWebhook returns the state of the webhook, or fails with wire.NotFound.
func (a Application) GetWebhook(ctx context.Context) (w wire.Webhook, err error) {
	err = a.callAPI(ctx, http.MethodGet, webhookPath, nil, &w)
	return w, err
}

// DeleteWebhook deletes the webhook and its queued events.
func (a Application) DeleteWebhook(ctx context.Context) error {
	return a.callAPI(ctx, http.MethodDelete, webhookPath, nil, new(struct{}))
}
