// Package httptunnel encodes HTTP requests and responses as messages for the secure channel
// (docs/reference/identity-api.md §1.1): one JSON object each, padded so that its length reveals little.
//
// Clients start with [FromHTTP], servers with [Answer].
//
// A tunnelled request reaches its handler as an ordinary HTTP request would, with only a small
// allowlist of headers. The package does not transport the messages.
package httptunnel

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// Lengths of texts, padding included.
const (
	MaxRequest  = 64 << 10
	MaxResponse = 192 << 10
	step        = 256
)

// headers are those of requests that are looked at.
var headers = map[string]bool{"authorization": true, "dpop": true, "idempotency-key": true, "if-match": true}

// ErrMalformed is a text that is none.
var ErrMalformed = errors.New("httptunnel: malformed")

// Request is a request as a text.
type Request struct {
	ID      string            `json:"id"`
	Method  string            `json:"method"`
	Path    string            `json:"path"` // with the query
	Headers map[string]string `json:"headers,omitempty"`
	Body    json.RawMessage   `json:"body,omitempty"`
}

// Response is a response as a text. A body that is not JSON comes as a string.
type Response struct {
	ID      string            `json:"id"`
	Status  int               `json:"status"`
	Headers map[string]string `json:"headers,omitempty"`
	Body    json.RawMessage   `json:"body,omitempty"`
}

// Text returns the text of a request or response.
func Text[T Request | Response](of T) ([]byte, error) {
	text, err := json.Marshal(of)
	if err != nil {
		return nil, fmt.Errorf("httptunnel: %w", err)
	}
	return append(text, bytes.Repeat([]byte{' '}, (step-len(text)%step)%step)...), nil
}

// ParseRequest reads a request.
func ParseRequest(text []byte) (Request, error) {
	var r Request
	if len(text) > MaxRequest || json.Unmarshal(text, &r) != nil || len(r.ID) < 1 || len(r.ID) > 64 {
		return r, ErrMalformed
	}
	u, err := url.ParseRequestURI(r.Path)
	if err != nil || u.Host != "" || !strings.HasPrefix(r.Path, "/") || strings.HasPrefix(r.Path, "//") || !methods[r.Method] {
		return r, ErrMalformed
	}
	for name, value := range r.Headers {
		if !headers[name] || strings.ContainsAny(value, "\r\n\x00") {
			return r, ErrMalformed
		}
	}
	return r, nil
}

var methods = map[string]bool{http.MethodGet: true, http.MethodPost: true, http.MethodPut: true, http.MethodDelete: true}

// ParseResponse reads a response.
func ParseResponse(text []byte) (Response, error) {
	var r Response
	if len(text) > MaxResponse || json.Unmarshal(text, &r) != nil || r.ID == "" || r.Status < 200 || r.Status > 599 {
		return r, ErrMalformed
	}
	return r, nil
}

// Answer has a handler answer a request that came as a text. What is none is answered 400, under an id if it has one.
func Answer(ctx context.Context, h http.Handler, text []byte) []byte {
	r, err := ParseRequest(text)
	if err != nil {
		return refusal(r.ID, http.StatusBadRequest, "malformed tunnelled request")
	}
	request, err := http.NewRequestWithContext(ctx, r.Method, r.Path, bytes.NewReader(r.Body))
	if err != nil {
		return refusal(r.ID, http.StatusBadRequest, "malformed tunnelled request")
	}
	request.RequestURI = r.Path
	for name, value := range r.Headers {
		request.Header.Set(name, value)
	}
	if len(r.Body) > 0 {
		request.Header.Set("Content-Type", "application/json")
	}
	w := &recorder{header: http.Header{}, status: http.StatusOK}
	h.ServeHTTP(w, request)
	out := Response{ID: r.ID, Status: w.status, Headers: map[string]string{}}
	for name := range w.header {
		out.Headers[strings.ToLower(name)] = w.header.Get(name)
	}
	if body := bytes.TrimSpace(w.body.Bytes()); len(body) > 0 {
		out.Body = body
		if !strings.Contains(w.header.Get("Content-Type"), "json") {
			if out.Body, err = json.Marshal(string(body)); err != nil {
				return refusal(r.ID, http.StatusInternalServerError, "cannot encode the response")
			}
		}
	}
	answer, err := Text(out)
	if err != nil || len(answer) > MaxResponse {
		return refusal(r.ID, http.StatusInternalServerError, "response too large; request fewer items")
	}
	return answer
}

func refusal(id string, status int, detail string) []byte {
	body, _ := json.Marshal(map[string]any{"status": status, "title": http.StatusText(status), "detail": detail, "code": "bad_request"}) // texts and a number
	text, _ := Text(Response{ID: id, Status: status, Headers: map[string]string{"content-type": "application/problem+json"}, Body: body})
	return text
}

// recorder keeps what a handler answers.
type recorder struct {
	header http.Header
	status int
	wrote  bool
	body   bytes.Buffer
}

// Header implements http.ResponseWriter.
func (w *recorder) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter. The first status counts.
func (w *recorder) WriteHeader(status int) {
	if !w.wrote {
		w.status, w.wrote = status, true
	}
}

// Write implements http.ResponseWriter.
func (w *recorder) Write(b []byte) (int, error) {
	w.wrote = true
	return w.body.Write(b)
}

// FromHTTP returns a request that was made for net/http as a text says it.
func FromHTTP(id string, r *http.Request) (Request, error) {
	out := Request{ID: id, Method: r.Method, Path: r.URL.RequestURI(), Headers: map[string]string{}}
	for name := range r.Header {
		if name := strings.ToLower(name); headers[name] {
			out.Headers[name] = r.Header.Get(name)
		}
	}
	if r.Body == nil {
		return out, nil
	}
	body, err := io.ReadAll(r.Body)
	if err := errors.Join(err, r.Body.Close()); err != nil {
		return out, fmt.Errorf("httptunnel: %w", err)
	}
	if len(body) > 0 {
		out.Body = body
	}
	return out, nil
}

// HTTP returns a response as net/http has it.
func (r Response) HTTP(to *http.Request) *http.Response {
	out := &http.Response{
		StatusCode: r.Status, Status: fmt.Sprintf("%d %s", r.Status, http.StatusText(r.Status)), Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: http.Header{}, Request: to,
	}
	for name, value := range r.Headers {
		out.Header.Set(name, value)
	}
	body := []byte(r.Body)
	var text string
	if !strings.Contains(out.Header.Get("Content-Type"), "json") && json.Unmarshal(r.Body, &text) == nil {
		body = []byte(text)
	}
	out.Body, out.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return out
}
