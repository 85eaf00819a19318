package ws

import (
	"net/http"

	"github.com/sotto-edge/sotto/signaling/internal/frontend"
)

func (h *Handler) serveAccess(w http.ResponseWriter, r *http.Request) {
	caller := readCaller(r)
	caller.Loopback = !h.cfg.DistrustLoopback && frontend.Loopback(r, h.cfg.Origins)
	respond(w, http.StatusOK, h.svc.DescribeAccess(r.Context(), caller))
}
