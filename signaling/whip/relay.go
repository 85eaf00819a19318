package whip

import (
	"crypto/sha256"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/signaling/internal/frontend"
	"github.com/sotto-edge/sotto/signaling/sdp"
	"github.com/sotto-edge/sotto/signaling/whiprelay"
)

// relayedTag is the entity tag of every relayed session, because none can restart ICE.
const relayedTag = `"1"`

func nameRelayedSession(r *http.Request, name string) whiprelay.Session {
	bearer, _ := frontend.Bearer(r)
	sum := sha256.Sum256([]byte(bearer))
	return whiprelay.Session{ID: name, TokenHash: sum[:]}
}

// relayOffer has a streaming connector answer an offer that the meeting has refused, if one can.
func (h *Handler) relayOffer(w http.ResponseWriter, r *http.Request, offer string, screen bool, refusal error) *Problem {
	connector := h.cfg.FindConnector()
	publisher, ok := errors.AsType[*whiprelay.PlaintextError](refusal)
	if !ok || connector == nil {
		return fromService(refusal)
	}
	session := nameRelayedSession(r, whiprelay.SessionPrefix+id.Secret())
	bearer, _ := frontend.Bearer(r)
	answer, err := connector.Publish(r.Context(), whiprelay.Offer{Token: bearer, Room: publisher.Room, Name: publisher.Name, Screen: screen, SDP: offer, Session: session, Credential: publisher.Credential})
	if errors.Is(err, whiprelay.ErrNoConnector) {
		p := fromService(refusal)
		p.Hint += "; or have the operator set streaming.ingest_listen and approve the streaming connector"
		return p
	} else if err != nil {
		return fromService(err)
	}
	w.Header().Set("Location", r.URL.Path+"/"+session.ID)
	w.Header().Set("ETag", relayedTag)
	w.Header().Set("Accept-Patch", typeFragment)
	w.Header().Set("Content-Type", typeOffer)
	w.WriteHeader(http.StatusCreated)
	_, _ = io.WriteString(w, answer) // if the client has gone, its transport times out
	return nil
}

// routeSession serves the session URLs of streaming connectors, and leaves the others to local.
func (h *Handler) routeSession(local http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		connector := h.cfg.FindConnector()
		if connector == nil || !strings.HasPrefix(r.PathValue("id"), whiprelay.SessionPrefix) {
			local(w, r)
			return
		}
		p, status := h.admitRequest(r), http.StatusNoContent
		switch {
		case p != nil:
		case !connector.FindSession(r.Context(), nameRelayedSession(r, r.PathValue("id")), r.Method == http.MethodDelete):
			p = nothingHere()
		case r.Method == http.MethodDelete:
			status = http.StatusOK
		case r.Method == http.MethodPatch: // the connector needs no candidates
			_, p = body(w, r, typeFragment, sdp.MaxFragmentBytes)
			if restart, _ := matches(r.Header.Values("If-Match"), relayedTag); restart { // RFC 9725 §4.3.1
				p = problem(http.StatusUnprocessableEntity, "a session at the streaming connector cannot restart ICE", "send a new offer")
			}
		}
		if p != nil {
			refuse(w, p)
			return
		}
		w.WriteHeader(status)
	}
}
