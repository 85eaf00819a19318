package ws

import (
	"cmp"
	"net/http"

	"github.com/sotto-edge/sotto/signaling/internal/frontend"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// findShareAddress returns the address for other devices. Only a client on the server's own machine
// needs it, and only such a client learns it.
func (h *Handler) findShareAddress(r *http.Request) wire.ShareAddress {
	if h.cfg.ShareAddress == nil || !frontend.Loopback(r, nil) {
		return wire.ShareAddress{Problem: wire.ShareForwarded}
	}
	return h.cfg.ShareAddress()
}

func (h *Handler) serveShareAddress(w http.ResponseWriter, r *http.Request) {
	respond(w, http.StatusOK, h.findShareAddress(r))
}

// findLinkOrigin returns the origin of a link that the client will pass on.
func (h *Handler) findLinkOrigin(r *http.Request) string {
	return cmp.Or(h.findShareAddress(r).URL, "https://"+r.Host)
}
