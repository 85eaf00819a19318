package admin

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
)

// Webhooks administers the configured receivers of webhooks.
type Webhooks interface {
	ListWebhooks(ctx context.Context) ([]Webhook, error)
	// EnableWebhook returns an error that wraps ErrNotFound if no endpoint has the name.
	EnableWebhook(ctx context.Context, name string) error
}

// Webhook is the state of a receiver.
type Webhook struct {
	Name      string `json:"name" doc:"Name in webhooks.endpoints, or url: and a hash for an entry of webhooks.urls."`
	Host      string `json:"host"`
	Disabled  bool   `json:"disabled" doc:"The receiver has answered 410, and gets no events."`
	Queued    int64  `json:"queued" doc:"Events that await delivery."`
	LastError string `json:"lastError,omitempty" doc:"Why the last attempt failed."`
}

// WebhookList is the response of GET /admin/v1/webhooks.
type WebhookList struct {
	Webhooks []Webhook `json:"webhooks" nullable:"false"`
}

func registerWebhooks(api huma.API, o operations) {
	type response struct{ Body WebhookList }
	huma.Register(api, adminaccess.Require(adminaccess.StatusRead, huma.Operation{
		OperationID: "list-webhooks", Method: http.MethodGet, Path: "/admin/v1/webhooks",
		Summary: "List the receivers of webhooks", Errors: []int{http.StatusUnauthorized},
	}), func(ctx context.Context, _ *nothing) (*response, error) {
		out := &response{WebhookList{Webhooks: []Webhook{}}}
		if o.cfg.Webhooks == nil {
			return out, nil
		}
		list, err := o.cfg.Webhooks.ListWebhooks(ctx)
		if err != nil {
			return nil, o.refusal("list webhooks", err)
		}
		out.Body.Webhooks = append(out.Body.Webhooks, list...)
		return out, nil
	})
	huma.Register(api, adminaccess.Require(adminaccess.NodesWrite, huma.Operation{
		OperationID: "enable-webhook", Method: http.MethodPost, Path: "/admin/v1/webhooks/{name}/enable",
		Summary: "Resume delivery to a disabled or paused receiver", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), func(ctx context.Context, in *struct {
		Name string `path:"name" maxLength:"64"`
	},
	) (*nothing, error) {
		err := ErrNotFound
		if o.cfg.Webhooks != nil {
			err = o.cfg.Webhooks.EnableWebhook(ctx, in.Name)
		}
		if err != nil {
			return nil, o.refusal("enable webhook "+in.Name, err)
		}
		return nil, nil
	})
}
