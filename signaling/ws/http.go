package ws

import (
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"reflect"
	"strconv"

	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/auth"
	"github.com/sotto-edge/sotto/signaling/internal/frontend"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// maxBody bounds the body of an HTTP call: two tokens and a name.
const maxBody = 8 << 10

// The usual inputs of a call. One that takes a body reads it with Handler.body.
var takesNothing, takesBody = strictapi.Input{}, strictapi.Input{Body: true}

// readCaller returns the sender of a request. It leaves Loopback to the calls that trust it.
func readCaller(r *http.Request) signaling.Caller {
	caller := auth.GetCaller(r.Context())
	caller.Bearer, _ = frontend.Bearer(r)
	caller.Remote = r.RemoteAddr
	return caller
}

func (h *Handler) openMeeting(w http.ResponseWriter, r *http.Request) {
	var body wire.MeetingRequest
	if !h.body(w, r, &body) {
		return
	}
	if _, ok := frontend.Bearer(r); !ok {
		refuse(w, http.StatusBadRequest, &wire.Error{
			Code: wire.BadRequest, Message: "the Authorization header is not of the form Bearer TOKEN", Hint: "",
		})
		return
	}
	caller := readCaller(r)
	caller.Loopback = !h.cfg.DistrustLoopback && frontend.Loopback(r, h.cfg.Origins)
	m, err := h.svc.OpenMeeting(r.Context(), caller, body)
	if err != nil {
		refuse(w, frontend.Status(err), err)
		return
	}
	policy, err := signaling.Encryption{Service: h.svc}.Policy(r.Context(), m.Room)
	if err != nil {
		refuse(w, frontend.Status(err), err)
		return
	}
	m.URL = formatRoomURL(r, m.Room, policy)
	respond(w, http.StatusCreated, m)
}

func (h *Handler) joinToken(w http.ResponseWriter, r *http.Request) {
	var body wire.TokenRequest
	if !h.body(w, r, &body) {
		return
	}
	var t wire.TokenReply
	var err error
	switch caller := readCaller(r); {
	case apptoken.IsKey(caller.Bearer):
		t, err = h.svc.IssueApplicationToken(r.Context(), caller.Bearer, r.PathValue("room"), body)
	case h.cfg.Schedule != nil:
		t, err = h.cfg.Schedule.JoinToken(r.Context(), caller, r.PathValue("room"), body)
	default:
		t, err = h.svc.JoinToken(r.Context(), caller, r.PathValue("room"), body)
	}
	if err != nil {
		refuse(w, frontend.Status(err), err)
		return
	}
	respond(w, http.StatusOK, t)
}

func (h *Handler) roomCode(w http.ResponseWriter, r *http.Request) {
	var body wire.CodeRequest
	if !h.body(w, r, &body) {
		return
	}
	c, err := h.svc.RoomCode(r.Context(), r.PathValue("room"), body)
	if err != nil {
		refuse(w, frontend.Status(err), err)
		return
	}
	respond(w, http.StatusOK, c)
}

func (h *Handler) watchToken(w http.ResponseWriter, r *http.Request) {
	var body wire.WatchRequest
	if !h.body(w, r, &body) {
		return
	}
	t, err := h.svc.WatchToken(r.Context(), readCaller(r), r.PathValue("room"), body)
	if err != nil {
		refuse(w, frontend.Status(err), err)
		return
	}
	respond(w, http.StatusOK, t)
}

// wrongMethod answers for a path that takes another method.
func wrongMethod(takes string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Allow", takes) // RFC 9110 §15.5.6
		refuse(w, http.StatusMethodNotAllowed, &wire.Error{
			Code: wire.BadRequest, Message: "the method " + r.Method + " is not allowed for this path", Hint: "use " + takes,
		})
	}
}

func notFound(w http.ResponseWriter, _ *http.Request) {
	refuse(w, http.StatusNotFound, &wire.Error{Code: wire.NotFound, Message: "path not found"})
}

// proxyHint is the remedy for a refused origin.
const proxyHint = "if the origin is this server's address behind a reverse proxy, set server.url to it"

// body reads the JSON body of a call from a page that may make it. An empty one stands for {}.
func (h *Handler) body(w http.ResponseWriter, r *http.Request, into any) bool {
	if !frontend.SameOrigin(r, h.cfg.Origins) {
		refuse(w, http.StatusForbidden, &wire.Error{
			Code: wire.Forbidden, Message: "cross-origin request refused", Hint: proxyHint,
		})
		return false
	}
	text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	var large *http.MaxBytesError
	switch {
	case errors.As(err, &large):
		refuse(w, http.StatusRequestEntityTooLarge, &wire.Error{
			Code: wire.TooLarge, Message: "the body exceeds " + strconv.Itoa(maxBody) + " bytes",
		})
		return false
	case err != nil:
		refuse(w, http.StatusBadRequest, &wire.Error{Code: wire.BadRequest, Message: "the body could not be read"})
		return false
	case len(text) == 0:
		return true
	}
	// A form of another site can send JSON as text/plain without being asked for leave; application/json it cannot.
	if kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || kind != "application/json" {
		refuse(w, http.StatusUnsupportedMediaType, &wire.Error{
			Code: wire.BadRequest, Message: "the body is not JSON", Hint: "send it with Content-Type: application/json",
		})
		return false
	}
	if refusal := strictapi.CheckFields(text, reflect.TypeOf(into)); refusal != nil {
		refuseInput(w, refusal)
		return false
	}
	if refusal := wire.DecodeBody(text, into); refusal != nil {
		refuse(w, frontend.Status(refusal), refusal)
		return false
	}
	return true
}

func refuseInput(w http.ResponseWriter, refusal *strictapi.Refusal) {
	refuse(w, http.StatusBadRequest, &wire.Error{Code: wire.BadRequest, Message: refusal.Problem, Hint: refusal.Remedy})
}

func refuse(w http.ResponseWriter, status int, err error) {
	var e *wire.Error
	if !errors.As(err, &e) {
		e = &wire.Error{Code: wire.Internal, Message: "internal server error", Hint: "see the server log"}
	}
	if status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Bearer realm="sotto"`) // RFC 9110 §11.6.1
	}
	if e.RetryAfterMs > 0 {
		w.Header().Set("Retry-After", strconv.Itoa((e.RetryAfterMs+999)/1000))
	}
	respond(w, status, wire.HTTPError{Error: *e})
}

func respond(w http.ResponseWriter, status int, body any) {
	text, err := json.Marshal(body)
	if err != nil {
		http.Error(w, "internal", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store") // tokens
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	_, _ = w.Write(append(text, '\n'))
}
