package ws

import (
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// embedders are the origins of Config.Embedders.
type embedders []string

// allowOrigin reports whether an embedder's page makes the request, and lets it read the response.
func (e embedders) allowOrigin(w http.ResponseWriter, r *http.Request) bool {
	origin := r.Header.Get("Origin")
	if !slices.Contains(e, origin) {
		return false
	}
	w.Header().Set("Access-Control-Allow-Origin", origin)
	return true
}

func (e embedders) answerPreflight(w http.ResponseWriter, r *http.Request) {
	if e.allowOrigin(w, r) {
		w.Header().Set("Access-Control-Allow-Headers", "Content-Type")
	}
	w.WriteHeader(http.StatusNoContent)
}

func (h *Handler) resetLinks(w http.ResponseWriter, r *http.Request) {
	if embedders(h.cfg.Embedders).allowOrigin(w, r) {
		r = r.Clone(r.Context())
		r.Header.Del("Origin") // the body carries the credential
	}
	var body wire.ResetLinksRequest
	if h.body(w, r, &body) {
		reply, err := signaling.ResetLinks(r.Context(), h.svc, readCaller(r), r.PathValue("room"), body)
		respondOrRefuse(w, http.StatusOK, reply, err)
	}
}
