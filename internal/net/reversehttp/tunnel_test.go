package reversehttp

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"testing"
)

func TestTunnelDeliversWhatPrecedesItsEnd(t *testing.T) {
	near, far := net.Pipe()
	var serving sync.WaitGroup
	defer serving.Wait()
	defer near.Close()
	serving.Go(func() {
		Serve(t.Context(), Wrap(far), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			ServeTunnel(w, r, func(_ context.Context, conn net.Conn) {
				_, _ = conn.Write([]byte("last words")) // the other end checks it
				_ = conn.Close()
			})
		}))
	})
	client, err := Open(t.Context(), Wrap(near))
	if err != nil {
		t.Fatal(err)
	}
	for range 500 {
		conn, err := DialTunnel(t.Context(), func(ctx context.Context, body io.Reader) (io.ReadCloser, error) {
			request, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://peer/", body)
			response, err := client.RoundTrip(request)
			if err != nil {
				return nil, err
			}
			return response.Body, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(conn)
		if _ = conn.Close(); string(got) != "last words" {
			t.Fatalf("read %q, %v", got, err)
		}
	}
}
