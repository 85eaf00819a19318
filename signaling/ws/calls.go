package ws

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// mountCalls adds the routes with which an application manages the telephone calls of a meeting.
func (h *Handler) mountCalls() {
	const callsPath, codesPath = "/api/v1/meetings/{room}/calls", "/api/v1/meetings/{room}/call-codes"
	h.mux.Handle("POST "+callsPath, takesBody, serveApplication(h, func(ctx context.Context, c applicationCall[wire.PlaceCallRequest]) (any, error) {
		return c.PlaceCall(ctx, c.room, c.body)
	}))
	h.mux.Handle("GET "+callsPath, takesNothing, serveApplication(h, func(ctx context.Context, c applicationCall[struct{}]) (any, error) {
		return c.ListCalls(ctx, c.room)
	}))
	h.mux.HandleUnchecked(callsPath, wrongMethod("GET, POST"))
	h.mux.Handle("DELETE "+callsPath+"/{id}", takesNothing, serveApplication(h, func(ctx context.Context, c applicationCall[struct{}]) (any, error) {
		return c.EndCall(ctx, c.room, c.request.PathValue("id"))
	}))
	h.mux.HandleUnchecked(callsPath+"/{id}", wrongMethod(http.MethodDelete))
	h.mux.Handle("POST "+codesPath, takesBody, serveApplication(h, func(ctx context.Context, c applicationCall[wire.CallCodeRequest]) (any, error) {
		code, err := c.CreateCallCode(ctx, c.room, c.body)
		if err == nil {
			dialIn := h.findDialIn(c.request)
			code.Numbers, code.SIPHost = dialIn.Numbers, dialIn.SIPHost
		}
		return code, err
	}))
	h.mux.HandleUnchecked(codesPath, wrongMethod(http.MethodPost))
}
