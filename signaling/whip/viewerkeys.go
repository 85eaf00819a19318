package whip

import (
	"cmp"
	"encoding/json"
	"net/http"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/internal/frontend"
)

// linkViewerLimits apply to each source of requests with the token of an existing viewer link. A
// whole audience may be behind one NAT, so only the room limits the number of its sessions.
var linkViewerLimits = Config{OffersPerSecond: 100, OfferBurst: 2000}

// findLinkViewer verifies the token of an encrypted viewer link.
func (h *Handler) findLinkViewer(r *http.Request) (v signaling.LinkViewer, p *Problem) {
	token, _ := frontend.Bearer(r)
	if !e2eeformat.IsViewerToken(token) {
		return v, problem(http.StatusUnauthorized, "the token of an encrypted viewer link is required", "")
	}
	if err := v.Find(h.svc, r.PathValue("room"), token); err != nil {
		return v, fromService(err)
	}
	return v, nil
}

// selectLimits returns the limits that apply to a request.
func (h *Handler) selectLimits(r *http.Request) *guests {
	if _, p := h.findLinkViewer(r); p == nil {
		return &h.linkViewers
	}
	return &h.guests
}

// admitLinkOffer counts an offer with the token of an existing viewer link.
func (h *Handler) admitLinkOffer(r *http.Request) *Problem {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sweep()
	if _, ok := h.linkViewers.offer(ratelimit.SourceOf(r.RemoteAddr), time.Now()); ok {
		return nil
	}
	p := problem(http.StatusTooManyRequests, "too many offers from this address", "try again later")
	p.retryAfter = time.Second
	return p
}

// serveKeys handles a viewer's long poll for the wrapped keys of the epochs after a given one.
func (h *Handler) serveKeys(w http.ResponseWriter, r *http.Request) {
	if p := h.admitRequest(r); p != nil {
		refuse(w, p)
		return
	}
	viewer, p := h.findLinkViewer(r)
	if p != nil {
		refuse(w, p)
		return
	}
	query := r.URL.Query()
	after, err := strconv.ParseUint(cmp.Or(query.Get("after"), "0"), 10, 32)
	if err != nil {
		refuse(w, problem(http.StatusBadRequest, "parameter after: want the number of an epoch", ""))
		return
	}
	if query.Has("alarm") {
		viewer.CountAlarm(query.Get("alarm"))
	}
	keys, err := viewer.AwaitKeys(r.Context(), int64(after))
	if err != nil {
		refuse(w, fromService(err))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(keys) // the client may have disconnected
}
