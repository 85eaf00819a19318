package identitylink

import (
	"bytes"
	"io"
	"net/http"
)

// Send sends a request of the appliance to this node's identity service or, while that is down, to
// another node's. Unlike Feed, it also fails over requests with a body.
func (l *Link) Send(r *http.Request) (*http.Response, error) {
	if l.Peers == nil {
		return l.Feed.Do(r)
	}
	w := &responseBuffer{header: http.Header{}, status: http.StatusOK}
	l.Admin.ServeHTTP(w, r)
	return &http.Response{StatusCode: w.status, Header: w.header, Body: io.NopCloser(w), ContentLength: int64(w.Len()), Request: r}, nil
}

type responseBuffer struct {
	bytes.Buffer
	header http.Header
	status int
}

// Header implements http.ResponseWriter.
func (w *responseBuffer) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter.
func (w *responseBuffer) WriteHeader(status int) { w.status = status }
