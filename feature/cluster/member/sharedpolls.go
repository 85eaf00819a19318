package member

import (
	"bytes"
	"context"
	"maps"
	"net/http"
	"strings"
	"time"

	"golang.org/x/sync/singleflight"
)

// sharedPollTimeout exceeds the longest wait for a wrapped key, including a takeover.
const sharedPollTimeout = 30 * time.Second

// shareKeyPolls joins equal, concurrent requests for the keys of a viewer link into one. All viewers
// of a link have one token and wait for the same epoch, so they cost one request between two nodes.
func shareKeyPolls(next http.Handler) http.Handler {
	var polls singleflight.Group
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet || !strings.HasSuffix(r.URL.Path, "/keys") || r.URL.Query().Has("alarm") {
			next.ServeHTTP(w, r)
			return
		}
		shared := r.Clone(context.WithoutCancel(r.Context())) // it may outlive the client that starts it
		shared.Body = http.NoBody
		select {
		case result := <-polls.DoChan(r.URL.RequestURI()+" "+r.Header.Get("Authorization"), func() (any, error) {
			ctx, cancel := context.WithTimeout(shared.Context(), sharedPollTimeout)
			defer cancel()
			response := &bufferedResponse{header: http.Header{}, status: http.StatusOK}
			next.ServeHTTP(response, shared.WithContext(ctx))
			return response, nil
		}):
			response := result.Val.(*bufferedResponse)
			maps.Copy(w.Header(), response.header.Clone())
			w.WriteHeader(response.status)
			_, _ = w.Write(response.body.Bytes()) // the client may have disconnected
		case <-r.Context().Done():
		}
	})
}

type bufferedResponse struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (b *bufferedResponse) Header() http.Header         { return b.header }
func (b *bufferedResponse) WriteHeader(status int)      { b.status = status }
func (b *bufferedResponse) Write(p []byte) (int, error) { return b.body.Write(p) }
