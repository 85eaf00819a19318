package ws

import (
	"net/http"
	"net/url"

	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func (h *Handler) findDialIn(r *http.Request) wire.DialIn {
	origin, err := url.Parse(h.findLinkOrigin(r))
	if err != nil {
		return wire.DialIn{}
	}
	return signaling.FindDialIn(r.Context(), h.svc, origin.Hostname())
}

func (h *Handler) serveDialIn(w http.ResponseWriter, r *http.Request) {
	respond(w, http.StatusOK, h.findDialIn(r))
}
