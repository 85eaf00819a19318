package adminaccess

import (
	"bytes"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/id"
)

// MaySeeRoomIDs reports whether the principal can issue join tokens, and so gains nothing from a room ID.
func (p Principal) MaySeeRoomIDs() bool { return p.HasPermission(MeetingsCreate) }

// ProtectRooms lets the parameter room of every operation be a reference, and replaces the room IDs
// in responses with references unless the caller [Principal.MaySeeRoomIDs]. It belongs inside [Gate.Wrap], and
// leaves the requests alone that the Gate does not authorize.
func ProtectRooms(rooms *id.Rooms, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Context().Value(requestKey{}) == nil {
			next.ServeHTTP(w, r)
			return
		}
		if r = resolveRooms(rooms, r); GetPrincipal(r.Context()).MaySeeRoomIDs() {
			next.ServeHTTP(w, r)
			return
		}
		response := &redactingWriter{ResponseWriter: w, rooms: rooms}
		next.ServeHTTP(response, r)
		_ = response.writePending(len(response.pending)) // the client may have disconnected
	})
}

// resolveRooms returns the request with canonical room IDs in its path and query.
func resolveRooms(rooms *id.Rooms, r *http.Request) *http.Request {
	r = r.Clone(r.Context())
	given := r.PathValue("room")
	if room, ok := rooms.Resolve(given); ok {
		r.URL.Path, r.URL.RawPath = strings.Replace(r.URL.Path, given, room, 1), strings.Replace(r.URL.RawPath, given, room, 1)
	}
	query, err := url.ParseQuery(r.URL.RawQuery) // the operation refuses a malformed one
	if room, ok := rooms.Resolve(query.Get("room")); ok && err == nil && len(query["room"]) == 1 {
		query.Set("room", room)
		r.URL.RawQuery = query.Encode()
	}
	return r
}

// routeCodePattern matches the meeting code of a SIP route.
var routeCodePattern = regexp.MustCompile(`"meeting": ?"\d{3}-\d{3}-\d{4}"`)

// redactingWriter redacts the headers of a response, and its body line by line unless that is media
// or an archive.
type redactingWriter struct {
	http.ResponseWriter
	rooms           *id.Rooms
	started, binary bool
	pending         []byte // an incomplete line
}

// WriteHeader implements http.ResponseWriter.
func (w *redactingWriter) WriteHeader(status int) {
	header := w.Header()
	kind, _, _ := strings.Cut(header.Get("Content-Type"), ";")
	w.started, w.binary = true, kind == "video/mp4" || kind == "application/zip" || kind == "multipart/byteranges"
	if !w.binary {
		header.Del("Content-Length")
	}
	for _, values := range header {
		for i, value := range values {
			values[i] = string(w.rooms.Redact([]byte(value)))
		}
	}
	w.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (w *redactingWriter) Write(p []byte) (int, error) {
	if !w.started {
		w.WriteHeader(http.StatusOK)
	}
	if w.binary {
		return w.ResponseWriter.Write(p)
	}
	w.pending = append(w.pending, p...)
	if last := bytes.LastIndexByte(p, '\n'); last >= 0 {
		return len(p), w.writePending(len(w.pending) - len(p) + last + 1)
	}
	return len(p), nil
}

func (w *redactingWriter) writePending(n int) error {
	if n == 0 {
		return nil
	}
	_, err := w.ResponseWriter.Write(routeCodePattern.ReplaceAllLiteral(w.rooms.Redact(w.pending[:n]), []byte(`"meeting":"meeting-code"`)))
	w.pending = w.pending[n:]
	return err
}

// Unwrap supports http.ResponseController.
func (w *redactingWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
