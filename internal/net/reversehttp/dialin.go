package reversehttp

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/version"
)

// Dialer keeps a WebSocket open to a server that calls Accept. All fields are required.
type Dialer struct {
	URL     string
	Token   string       // sent as a bearer token (RFC 6750 §2.1)
	Client  *http.Client // with a transport of package egress
	Timeout time.Duration
	// Unauthorized is reported if the server refuses the token. It should name the remedy.
	Unauthorized error
	// OnError receives the failures to connect, except for consecutive repetitions.
	OnError func(error)
}

// Run calls serve with one connection after the other until the context ends. It closes a
// connection when serve returns.
func (d Dialer) Run(ctx context.Context, serve func(*Conn)) {
	retry := run.Backoff{Shortest: 100 * time.Millisecond, Longest: 2 * time.Second, Steady: time.Second}
	for lastErr := ""; ; {
		var connected time.Duration
		if conn, err := d.dial(ctx); err == nil {
			start := time.Now()
			serve(conn)
			_ = conn.Close()
			lastErr, connected = "", time.Since(start)
		} else if err.Error() != lastErr && ctx.Err() == nil {
			lastErr = err.Error()
			d.OnError(err)
		}
		if !retry.Wait(ctx, connected) {
			return
		}
	}
}

func (d Dialer) dial(ctx context.Context) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	socket, response, err := websocket.Dial(ctx, d.URL, &websocket.DialOptions{
		HTTPClient: d.Client, HTTPHeader: version.Report(http.Header{"Authorization": {"Bearer " + d.Token}}),
	})
	if response != nil && response.StatusCode == http.StatusUnauthorized {
		return nil, d.Unauthorized
	}
	if err = version.CheckHandshake(response, err); err != nil {
		if socket != nil {
			_ = socket.CloseNow()
		}
		return nil, err
	}
	return wrapSocket(socket), nil
}

// Authenticator checks the bearer tokens of the processes that dial in.
type Authenticator struct {
	Matches func(token string) bool // nil: no token is valid
	Refused atomic.Int64
}

// Authenticate reports whether a request has a valid token. If not, it counts the request and sets
// the challenge (RFC 6750 §3); the caller then answers 401 in the format of its link.
func (a *Authenticator) Authenticate(w http.ResponseWriter, r *http.Request) bool {
	if token, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); a.Matches != nil && a.Matches(token) {
		budget.Release(r.Context())
		return true
	}
	a.Refused.Add(1)
	w.Header().Set("WWW-Authenticate", "Bearer")
	return false
}

// Accept upgrades the authenticated request of a Dialer, unless that is outdated. If it fails, it has
// answered the request.
func Accept(w http.ResponseWriter, r *http.Request) (*Conn, error) {
	if err := version.CheckRequest(w, r); err != nil {
		return nil, err
	}
	socket, err := websocket.Accept(w, r, nil)
	if err != nil {
		return nil, err
	}
	return wrapSocket(socket), nil
}
