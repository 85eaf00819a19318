package reversehttp

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

// ServeTunnel turns an HTTP/2 request of DialTunnel into a byte stream. serve owns the connection,
// and returns when it is closed.
func ServeTunnel(w http.ResponseWriter, r *http.Request, serve func(context.Context, net.Conn)) {
	near, far := net.Pipe()
	var copying sync.WaitGroup
	defer copying.Wait()
	defer r.Body.Close()
	defer near.Close()
	copying.Go(func() { serve(r.Context(), far) })
	copying.Go(func() {
		_, _ = io.Copy(near, r.Body) // either end may close first
		_ = near.Close()
	})
	buffer := make([]byte, 32<<10)
	for http.NewResponseController(w).Flush() == nil {
		n, err := near.Read(buffer)
		if err != nil {
			return
		}
		if _, err := w.Write(buffer[:n]); err != nil {
			return
		}
	}
}

// DialTunnel opens a byte stream to a handler that calls ServeTunnel. open sends the request with
// the given body and returns the body of the response. The context bounds only the dialing.
func DialTunnel(ctx context.Context, open func(context.Context, io.Reader) (io.ReadCloser, error)) (net.Conn, error) {
	lifetime, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, cancel)()
	near, far := net.Pipe()
	stream, err := open(lifetime, requestBody{far})
	if err != nil {
		cancel()
		_ = far.Close()
		return nil, err
	}
	t := &tunnel{Conn: near, cancel: cancel}
	t.copying.Go(func() {
		_, _ = io.Copy(far, stream) // either end may close first
		_ = far.Close()
		_ = stream.Close()
	})
	return t, nil
}

// requestBody is the sending half of a tunnel. The transport closes it as soon as the response has
// ended, when the last bytes of that may not have been read yet.
type requestBody struct{ net.Conn }

// Close only interrupts a Read.
func (b requestBody) Close() error { return b.SetReadDeadline(time.Unix(1, 0)) }

type tunnel struct {
	net.Conn
	cancel  context.CancelFunc
	copying sync.WaitGroup
}

// Close implements net.Conn.
func (t *tunnel) Close() error {
	err := t.Conn.Close()
	t.cancel()
	t.copying.Wait()
	return err
}
