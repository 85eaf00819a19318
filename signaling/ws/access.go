package ws

import (
	"net/http"

	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/internal/frontend"
)

func (h *Handler) serveAccess(w http.ResponseWriter, r *http.Request) {
	local := !h.cfg.DistrustLoopback && frontend.Loopback(r, h.cfg.Origins)
	respond(w, http.StatusOK, h.svc.DescribeAccess(r.Context(), signaling.Caller{Loopback: local, Remote: r.RemoteAddr}))
}
