// Package rpc implements calls between processes as HTTP requests with JSON bodies.
//
// The caller uses a [Client], and the callee serves the result of [NewHandler]. Each link keeps its
// own paths, limits and error bodies, because processes of different releases call each other.
//
// Guarantees:
//   - A handler reads at most Server.MaxRequestBytes, and Call at most Client.MaxResponseBytes.
//   - Both sides report their versions, and refuse an outdated peer.
//   - The package never repeats a call.
package rpc

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/internal/version"
)

const maxErrorBytes = 64 << 10

// Client calls one peer.
type Client struct {
	// Send is the RoundTrip method of a transport, or the Do method of an http.Client.
	Send func(*http.Request) (*http.Response, error)
	// MaxResponseBytes and Timeout apply to Call. A zero Timeout leaves the deadline to the context.
	MaxResponseBytes int64
	Timeout          time.Duration
	// DecodeError, if set, returns the error in the body of a failed call, or nil if it has none.
	DecodeError func(body []byte) error
}

// StatusError is a failure that the peer has reported in a form that Client.DecodeError does not know.
type StatusError struct {
	Path   string
	Status int
	Body   string
}

// Error implements error.
func (e *StatusError) Error() string {
	return fmt.Sprintf("call %s: status %d: %.200s", e.Path, e.Status, e.Body)
}

// Call sends in and decodes the response into out. If in is nil, the request has no body; if out is
// nil, the body of the response is ignored.
func (c Client) Call(ctx context.Context, method, url string, in, out any) error {
	if c.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Timeout)
		defer cancel()
	}
	response, err := c.OpenJSON(ctx, method, url, in)
	if err != nil {
		return err
	}
	defer response.Close()
	if out == nil {
		return nil
	}
	text, err := io.ReadAll(http.MaxBytesReader(nil, response, c.MaxResponseBytes))
	if err == nil {
		err = json.Unmarshal(text, out)
	}
	if err != nil {
		return fmt.Errorf("read the response of %s: %w", url, err)
	}
	return nil
}

// OpenJSON is Open with in, unless it is nil, as the JSON body.
func (c Client) OpenJSON(ctx context.Context, method, url string, in any) (io.ReadCloser, error) {
	if in == nil {
		return c.Open(ctx, method, url, nil)
	}
	text, err := json.Marshal(in)
	if err != nil {
		return nil, err
	}
	return c.Open(ctx, method, url, bytes.NewReader(text))
}

// Open sends a request and returns the body of a response with status 200 or 204. The body may be an
// endless stream: the caller limits and closes it.
func (c Client) Open(ctx context.Context, method, url string, body io.Reader) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, method, url, body)
	if err != nil {
		return nil, err
	}
	version.Report(request.Header)
	response, err := c.Send(request)
	if err != nil {
		return nil, fmt.Errorf("call %s: %w", request.URL.Path, err)
	}
	if err := version.CheckHeader("the peer", response.Header); err != nil {
		_ = response.Body.Close()
		return nil, fmt.Errorf("call %s: %w", request.URL.Path, err)
	}
	if response.StatusCode == http.StatusOK || response.StatusCode == http.StatusNoContent {
		return response.Body, nil
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(response.Body, maxErrorBytes)) // the status alone reports the failure
	if c.DecodeError != nil {
		if err := c.DecodeError(text); err != nil {
			return nil, err
		}
	}
	return nil, &StatusError{request.URL.Path, response.StatusCode, string(bytes.TrimSpace(text))}
}

// Server holds the conventions of the handlers of one link.
type Server struct {
	MaxRequestBytes int64
	Header          http.Header // added to successful responses
	// WriteError answers a failed call. The suggested status is 400 for a malformed or oversized
	// request, and otherwise 500. If WriteError is nil, the error is sent as plain text.
	WriteError func(w http.ResponseWriter, r *http.Request, status int, err error)
}

// NewHandler returns a handler that decodes a request, calls handle and encodes its result.
func NewHandler[In, Out any](s Server, handle func(context.Context, In) (Out, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in In
		if !s.ReadRequest(w, r, &in) {
			return
		}
		out, err := handle(r.Context(), in)
		if err != nil {
			s.writeError(w, r, http.StatusInternalServerError, err)
			return
		}
		maps.Copy(w.Header(), s.Header.Clone())
		_ = json.NewEncoder(w).Encode(out) // the caller may have disconnected
	})
}

// ReadRequest decodes the body of a request, or answers with an error and reports false.
func (s Server) ReadRequest(w http.ResponseWriter, r *http.Request, in any) bool {
	if version.CheckRequest(w, r) != nil {
		return false
	}
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, s.MaxRequestBytes)).Decode(in)
	if err != nil {
		s.writeError(w, r, http.StatusBadRequest, err)
	}
	return err == nil
}

func (s Server) writeError(w http.ResponseWriter, r *http.Request, status int, err error) {
	if s.WriteError == nil {
		http.Error(w, err.Error(), status)
		return
	}
	s.WriteError(w, r, status, err)
}
