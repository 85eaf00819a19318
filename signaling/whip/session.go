package whip

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"io"
	"log/slog"
	"mime"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/sdp"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// The media types of bodies.
const (
	typeOffer    = "application/sdp"
	typeFragment = "application/trickle-ice-sdpfrag" // RFC 8840 §9
)

// endpoint is the WHIP or the WHEP endpoint.
type endpoint struct {
	path      string
	direction sfu.Direction // of the client's media
	open      func(context.Context, signaling.StreamRequest) (*signaling.Stream, *sfu.Offer, error)
}

// session is one WHIP or WHEP session.
type session struct {
	url    string
	token  [sha256.Size]byte // of the bearer that it was made with
	from   netip.Prefix
	stream *signaling.Stream
	tagged sfu.Section // what its bundle goes by

	mu         sync.Mutex // held while ICE is restarted
	etag       string     // of the ICE session (RFC 9725 §4.3.1)
	ufrag, pwd string     // the client's
	ice        sfu.ICEParams
}

func (s *session) over() bool {
	select {
	case <-s.stream.Done():
		return true
	default:
		return false
	}
}

func newTag() string { return `"` + id.New("") + `"` }

// offer handles POST.
func (h *Handler) offer(w http.ResponseWriter, r *http.Request, e endpoint) {
	from := ratelimit.SourceOf(r.RemoteAddr)
	var p *Problem
	if h.selectLimits(r) == &h.linkViewers {
		from, p = netip.Prefix{}, h.admitLinkOffer(r) // its session counts toward no address
	} else {
		p = h.admitOffer(from)
	}
	if p != nil {
		refuse(w, p) // not logged, because nothing limits the rate of these
		return
	}
	if p = h.createSession(w, r, e, from); p == nil {
		return
	}
	h.mu.Lock()
	h.guests.leave(from)
	h.mu.Unlock()
	h.log.Warn("whip: offer refused", slog.String("path", truncate(r.URL.Path)), slog.Int("status", p.Status), slog.String("reason", p.Detail),
		slog.String("hint", p.Hint), slog.String("client", truncate(r.UserAgent())), slog.String("remote", r.RemoteAddr))
	refuse(w, p)
}

// createSession answers an offer, or returns why it is refused.
func (h *Handler) createSession(w http.ResponseWriter, r *http.Request, e endpoint, from netip.Prefix) *Problem {
	if !accepts(r, typeOffer) {
		return problem(http.StatusNotAcceptable, "the answer has the media type "+typeOffer, "include it in the Accept header")
	}
	text, p := body(w, r, typeOffer, sdp.MaxBytes)
	if p != nil {
		return p
	}
	caller, ok := h.caller(r)
	if !ok {
		return problem(http.StatusBadRequest, "the Authorization header is not of the form Bearer TOKEN", "")
	}
	o, foreign, err := sdp.ParseOffer(text)
	if err != nil {
		return problem(http.StatusBadRequest, "invalid offer: "+strings.TrimPrefix(err.Error(), "sdp: "), "send the WebRTC library's offer unmodified, with one BUNDLE group and rtcp-mux")
	}
	// Before the room is involved: even a failed join interrupts its end-to-end encryption.
	if err := sfu.CheckClientOffer(&o, e.direction); err != nil {
		return problem(http.StatusBadRequest, "unusable offer: "+err.Error(), "")
	}
	if e.direction == sfu.SendOnly {
		declineOrientation(&o, r.UserAgent())
	}
	query := r.URL.Query()
	screen := query.Get("source") == string(sfu.Screen)
	stream, answer, err := e.open(r.Context(), signaling.StreamRequest{
		Room: r.PathValue("room"), Caller: caller, Name: query.Get("name"), Client: truncate(r.UserAgent()), Remote: r.RemoteAddr,
		Screen: screen, Offer: o, Rejoin: r.Header.Get("Sotto-Rejoin"),
	})
	if err != nil {
		if p = h.relayOffer(w, r, text, screen, err); p == nil { // the connector limits its own sessions
			h.mu.Lock()
			defer h.mu.Unlock()
			h.guests.leave(from)
		}
		return p
	}
	s := &session{
		token: sha256.Sum256([]byte(caller.Bearer)), from: from, stream: stream, etag: newTag(),
		ufrag: o.ICE.Ufrag, pwd: o.ICE.Pwd, ice: answer.ICE,
	}
	for _, x := range answer.Sections {
		if !x.Rejected && (s.tagged.MID == "" || x.MID == answer.Tagged) {
			s.tagged = sfu.Section{MID: x.MID, Kind: x.Kind}
		}
	}
	name := id.Secret()
	s.url = e.path + r.PathValue("room") + "/" + name
	if err := s.commit(r.Context()); err != nil {
		stream.Close()
		return fromService(err)
	}
	h.mu.Lock()
	if h.sessions[name] == nil {
		h.sessions[name] = s
	} else { // adopted meanwhile: the meeting has left and come back
		h.guests.leave(from)
	}
	h.mu.Unlock()
	h.log.Debug("whip: session created", slog.String("stream", stream.ID()), slog.String("path", e.path))

	w.Header().Set("Location", s.url)
	w.Header().Set("ETag", s.etag)
	w.Header().Set("Accept-Patch", typeFragment)
	for _, x := range stream.ICEServers() { // RFC 9725 §4.6
		for _, u := range x.URLs {
			w.Header().Add("Link", link(u, x))
		}
	}
	w.Header().Set("Content-Type", typeOffer)
	w.WriteHeader(http.StatusCreated)
	_, _ = io.WriteString(w, sdp.WriteAnswer(*answer, foreign)) // if the client has gone, its transport times out
	return nil
}

// admitOffer counts an offer from an address, and the session that it may create.
func (h *Handler) admitOffer(from netip.Prefix) *Problem {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sweep()
	if wait, ok := h.guests.offer(from, time.Now()); !ok {
		p := problem(http.StatusTooManyRequests, "too many offers from this address", "try again later")
		p.retryAfter = wait
		return p
	}
	if !h.guests.enter(from) {
		return problem(http.StatusTooManyRequests, "too many sessions from this address", "end unused sessions with DELETE")
	}
	return nil
}

// admitRequest counts a request to a session URL.
func (h *Handler) admitRequest(r *http.Request) *Problem {
	limits := h.selectLimits(r)
	admit := limits.request
	if IsFeed(r) {
		admit = limits.poll
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if admit(ratelimit.SourceOf(r.RemoteAddr), time.Now()) {
		return nil
	}
	p := problem(http.StatusTooManyRequests, "too many requests from this address", "try again later")
	p.retryAfter = time.Second
	return p
}

// truncate shortens a client's text for logs.
func truncate(text string) string {
	const limit = 128
	if len(text) > limit {
		return strings.ToValidUTF8(text[:limit], "")
	}
	return text
}

// authorize returns the session of the URL if the request has its token. Otherwise it responds and returns nil.
func (h *Handler) authorize(w http.ResponseWriter, r *http.Request) *session {
	if p := h.admitRequest(r); p != nil {
		refuse(w, p)
		return nil
	}
	caller, ok := h.caller(r)
	if !ok {
		refuse(w, problem(http.StatusBadRequest, "the Authorization header is not of the form Bearer TOKEN", ""))
		return nil
	}
	s := h.find(r)
	if s == nil {
		refuse(w, nothingHere())
		return nil
	}
	sum := sha256.Sum256([]byte(caller.Bearer))
	if subtle.ConstantTimeCompare(sum[:], s.token[:]) != 1 {
		refuse(w, problem(http.StatusUnauthorized, "the session was created with another token", "send the token that created it"))
		return nil
	}
	return s
}

// get handles GET and HEAD of a session, which has no representation (RFC 9725 §4.1).
func (h *Handler) get(w http.ResponseWriter, r *http.Request) {
	if h.authorize(w, r) != nil {
		w.WriteHeader(http.StatusNoContent)
	}
}

// end handles DELETE.
func (h *Handler) end(w http.ResponseWriter, r *http.Request) {
	s := h.authorize(w, r)
	if s == nil {
		return
	}
	s.stream.Close()
	<-s.stream.Done() // somebody else may be at it
	h.mu.Lock()
	h.sweep()
	h.mu.Unlock()
	if err := s.stream.Commit(r.Context(), nil); err != nil {
		refuse(w, fromService(err))
		return
	}
	w.WriteHeader(http.StatusOK)
}

// patch handles trickle ICE and ICE restarts (RFC 9725 §4.3).
func (h *Handler) patch(w http.ResponseWriter, r *http.Request) {
	s := h.authorize(w, r)
	if s == nil {
		return
	}
	text, p := body(w, r, typeFragment, sdp.MaxFragmentBytes)
	if p != nil {
		refuse(w, p)
		return
	}
	match := r.Header.Values("If-Match")
	if len(match) == 0 {
		refuse(w, problem(http.StatusPreconditionRequired, "If-Match is missing", "send the ETag of the ICE session, or * to restart ICE"))
		return
	}
	f, err := sdp.ParseFragment(text)
	if err != nil {
		refuse(w, problem(http.StatusBadRequest, "invalid SDP fragment: "+strings.TrimPrefix(err.Error(), "sdp: "), ""))
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	any, named := matches(match, s.etag)
	if !any && !named {
		w.Header().Set("ETag", s.etag)
		refuse(w, problem(http.StatusPreconditionFailed, "If-Match does not match the ETag of the ICE session", "another request has restarted ICE"))
		return
	}
	// Candidates of another m-section may come with its own, unused credentials.
	changed := f.Ufrag != "" && (f.Ufrag != s.ufrag || f.Pwd != s.pwd) && (any || f.MID == "" || f.MID == s.tagged.MID)
	switch {
	case any && f == sdp.Fragment{}:
		refuse(w, problem(http.StatusBadRequest, "an ICE restart requires ice-ufrag and ice-pwd", "for trickle ICE, send the ETag in If-Match"))
		return
	case !changed && (!any || f.Ufrag == ""): // candidates, which the server does not need
		w.WriteHeader(http.StatusNoContent)
		return
	case changed:
		ice, err := s.stream.Restart(r.Context(), sfu.ICEParams{Ufrag: f.Ufrag, Pwd: f.Pwd})
		if err != nil {
			refuse(w, fromService(err))
			return
		}
		s.ufrag, s.pwd, s.ice, s.etag = f.Ufrag, f.Pwd, ice, newTag()
	} // else it is the same restart again, whose answer was lost
	if err := s.commit(r.Context()); err != nil {
		refuse(w, fromService(err))
		return
	}
	w.Header().Set("ETag", s.etag)
	w.Header().Set("Content-Type", typeFragment)
	w.WriteHeader(http.StatusOK)
	_, _ = io.WriteString(w, sdp.WriteFragment(s.tagged, s.ice))
}

// matches reads If-Match (RFC 9110 §13.1.1): any entity, or this one by a strong comparison.
func matches(values []string, etag string) (any, named bool) {
	for _, v := range values {
		for t := range strings.SplitSeq(v, ",") {
			switch strings.TrimSpace(t) {
			case "*", `"*"`: // RFC 9725 §4.3.3 shows it in quotes
				any = true
			case etag:
				named = true
			}
		}
	}
	return any, named
}

// accepts reads Accept (RFC 9110 §12.5.1). None accepts everything.
func accepts(r *http.Request, kind string) bool {
	values := r.Header.Values("Accept")
	if len(values) == 0 {
		return true
	}
	group, _, _ := strings.Cut(kind, "/")
	for _, v := range values {
		for part := range strings.SplitSeq(v, ",") {
			t, parameters, err := mime.ParseMediaType(strings.TrimSpace(part))
			if err != nil || t != kind && t != group+"/*" && t != "*/*" {
				continue
			}
			if q, err := strconv.ParseFloat(parameters["q"], 64); err != nil || q > 0 {
				return true
			}
		}
	}
	return false
}

// body reads the text of a request, which must be of that kind.
func body(w http.ResponseWriter, r *http.Request, kind string, most int64) (string, *Problem) {
	if t, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || t != kind {
		return "", problem(http.StatusUnsupportedMediaType, "the body is not of type "+kind, "send it with Content-Type: "+kind)
	}
	text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, most))
	var large *http.MaxBytesError
	switch {
	case errors.As(err, &large):
		return "", problem(http.StatusRequestEntityTooLarge, "the body exceeds "+strconv.FormatInt(most, 10)+" bytes", "")
	case err != nil:
		return "", problem(http.StatusBadRequest, "the body could not be read", "")
	}
	return string(text), nil
}

func link(u string, s wire.ICEServer) string {
	l := "<" + u + `>; rel="ice-server"`
	if s.Username != "" {
		l += "; username=" + quoted(s.Username) + "; credential=" + quoted(s.Credential) + `; credential-type="password"`
	}
	return l
}

// quoted is a quoted-string of RFC 9110 §5.6.4.
func quoted(s string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(s) + `"`
}
