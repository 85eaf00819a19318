package ws

import (
	"net/http"

	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// hostPINHandler serves POST /api/v1/meetings/{room}/host-pin.
type hostPINHandler struct {
	svc      *signaling.Service
	readBody func(http.ResponseWriter, *http.Request, any) bool
}

func (h hostPINHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body wire.HostPINRequest
	if h.readBody(w, r, &body) {
		reply, err := signaling.ManageHostPIN(r.Context(), h.svc, readCaller(r), r.PathValue("room"), body)
		respondOrRefuse(w, http.StatusOK, reply, err)
	}
}
