package ws

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/internal/frontend"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const webhookPath = "/api/v1/application/webhook"

// applicationWebhooks stores the webhook of each application. Its methods take the ID of a verified key.
type applicationWebhooks interface {
	SetWebhook(ctx context.Context, keyID, url string) (wire.Webhook, error)
	GetWebhook(ctx context.Context, keyID string) (wire.Webhook, error)
	DeleteWebhook(ctx context.Context, keyID string) error
}

// applicationCall is an authenticated request of an application.
type applicationCall[Body any] struct {
	signaling.Application
	room    string
	body    Body
	request *http.Request
}

// serveApplication returns the handler of a call that needs an API key.
func serveApplication[Body any](h *Handler, call func(context.Context, applicationCall[Body]) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		bearer, _ := frontend.Bearer(r)
		application, err := signaling.AuthenticateApplication(r.Context(), h.svc, bearer)
		if err != nil {
			refuse(w, frontend.Status(err), err)
			return
		}
		if c := (applicationCall[Body]{Application: application, room: r.PathValue("room"), request: r}); h.body(w, r, &c.body) {
			reply, err := call(r.Context(), c)
			respondOrRefuse(w, http.StatusOK, reply, err)
		}
	}
}

func (h *Handler) mountApplication() {
	mount := func(method, path string, in strictapi.Input, handle http.HandlerFunc) {
		h.mux.Handle(method+" "+path, in, handle)
		h.mux.HandleUnchecked(path, wrongMethod(method))
	}
	mount(http.MethodGet, "/api/v1/meetings/{room}/participants", takesNothing, serveApplication(h, func(ctx context.Context, c applicationCall[struct{}]) (any, error) {
		return c.ListParticipants(ctx, c.room)
	}))
	mount(http.MethodPost, "/api/v1/meetings/{room}/mute", takesBody, serveApplication(h, func(ctx context.Context, c applicationCall[wire.MuteRequest]) (any, error) {
		return c.MuteParticipant(ctx, c.room, c.body)
	}))
	mount(http.MethodPost, "/api/v1/meetings/{room}/remove", takesBody, serveApplication(h, func(ctx context.Context, c applicationCall[wire.RemoveRequest]) (any, error) {
		return c.RemoveParticipant(ctx, c.room, c.body)
	}))
	mount(http.MethodPost, "/api/v1/meetings/{room}/end", takesNothing, serveApplication(h, func(ctx context.Context, c applicationCall[struct{}]) (any, error) {
		return struct{}{}, c.EndMeeting(ctx, c.room)
	}))
	h.mountCalls()

	webhooks := h.cfg.Webhooks
	if webhooks == nil {
		return
	}
	h.mux.Handle("PUT "+webhookPath, takesBody, serveApplication(h, func(ctx context.Context, c applicationCall[wire.WebhookRequest]) (any, error) {
		return webhooks.SetWebhook(ctx, c.GetKeyID(), c.body.URL)
	}))
	h.mux.Handle("GET "+webhookPath, takesNothing, serveApplication(h, func(ctx context.Context, c applicationCall[struct{}]) (any, error) {
		return webhooks.GetWebhook(ctx, c.GetKeyID())
	}))
	h.mux.Handle("DELETE "+webhookPath, takesNothing, serveApplication(h, func(ctx context.Context, c applicationCall[struct{}]) (any, error) {
		return struct{}{}, webhooks.DeleteWebhook(ctx, c.GetKeyID())
	}))
	h.mux.HandleUnchecked(webhookPath, wrongMethod("GET, PUT, DELETE"))
}
