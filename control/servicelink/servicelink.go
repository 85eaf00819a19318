// Package servicelink has the parts that the appliance's links to its services share: the token of
// a remote service, the admin API's proxy, and the dialer of a local socket.
package servicelink

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"time"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const minTokenLength = 16

// LoadAuthorizer returns a function that authenticates a remote service of the domain by the token
// in a file. Without a file it returns nil, and no service may connect. Errors name the
// configuration key.
func LoadAuthorizer(key, file, domain string) (func(domain, presented string) bool, error) {
	if file == "" {
		return nil, nil
	}
	line, err := LoadToken(key, file)
	if err != nil {
		return nil, err
	}
	bearer := token.NewBearer(line)
	return func(claimed, presented string) bool { return bearer.Matches(presented) && claimed == domain }, nil
}

// LoadToken returns the bearer token in a file, or "" without a file. Errors name the option.
func LoadToken(option, file string) (string, error) {
	if file == "" {
		return "", nil
	}
	line, err := textfile.ReadToken(file)
	if err != nil {
		return "", fmt.Errorf("%s: %w", option, err)
	}
	if len(line) < minTokenLength {
		return "", fmt.Errorf("%s: %s has %d characters; at least %d are required", option, file, len(line), minTokenLength)
	}
	return line, nil
}

// NewAdminProxy forwards admin API requests to a service, which authorizes them itself. The
// appliance's own admin token is never forwarded.
func NewAdminProxy(name string, transport http.RoundTripper) http.Handler {
	return &httputil.ReverseProxy{
		Transport: transport,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: name})
			if r.Out.Header.Get("DPoP") == "" {
				r.Out.Header.Del("Authorization")
			}
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
			problem.New(http.StatusServiceUnavailable, "the "+name+" service is not responding", "run `sotto doctor` for details").Write(w)
		},
	}
}

// KeepDialing connects to the Unix socket of a child service whenever it is up, and calls serve with
// each connection, until the context ends or serve fails. It does not report a failure to connect,
// because the readiness probe does.
func KeepDialing(ctx context.Context, socket string, serve func(context.Context, net.Conn) error) error {
	retry := run.Backoff{Shortest: 20 * time.Millisecond, Longest: 500 * time.Millisecond, Steady: time.Second}
	for {
		start := time.Now()
		if conn, err := unixsock.Dial(ctx, socket); err == nil {
			if err := serve(ctx, conn); err != nil {
				return err
			}
		}
		if !retry.Wait(ctx, time.Since(start)) {
			return nil
		}
	}
}
