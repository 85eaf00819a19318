package identity

import (
	"cmp"
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

const (
	flowLifetime     = 10 * time.Minute
	responsePartSize = 48_000
	maxResponseSize  = 12 * responsePartSize
)

// ProviderSignIn describes a sign-in through the organization's identity provider (docs/administer/sso.md).
type ProviderSignIn struct {
	// Email is the address of the account. Its domain selects the provider.
	Email string
	// Origin is that of the web client, such as https://meet.example.org. The provider must list it.
	Origin string
	// DeviceName is shown in the user's list of devices.
	DeviceName string
	// Visit opens a URL in a browser on this computer, or asks the user to. It need not wait.
	Visit func(ctx context.Context, url string) error
	// ReadCode returns a TOTP code or a recovery code if the service asks for one. It may be nil.
	ReadCode func(context.Context) (string, error)
	// Port is the port on 127.0.0.1 that receives the response, at least 1024. The default is a free one.
	Port uint16
}

// SignInWithProvider signs this device in with single sign-on. The user authenticates in a browser,
// which hands the provider's response to a listener on the loopback interface (RFC 8252 §7.3). It waits
// at most ten minutes for that. The session is the same as after SignIn.
func (c *Client) SignInWithProvider(ctx context.Context, with ProviderSignIn) (wire.Session, error) {
	last, err := with.fetchResponse(ctx, c)
	for ; err == nil && len(last.Response) > responsePartSize; last.Part++ {
		part := last
		part.Response, last.Response = last.Response[:responsePartSize], last.Response[responsePartSize:]
		err = c.send(ctx, http.MethodPost, "/v1/sso/parts", "", part, nil)
	}
	if err != nil {
		return wire.Session{}, err
	}
	step, err := c.sendStep(ctx, "/v1/sso/responses", last)
	if err != nil {
		return wire.Session{}, err
	}
	session, err := codeReader(with.ReadCode).finishSignIn(ctx, c, step)
	if err == nil && !strings.EqualFold(session.User.Email, strings.TrimSpace(with.Email)) {
		return wire.Session{}, errors.Join(fmt.Errorf("identity: the browser signed in as %s, not as %s", session.User.Email, with.Email), c.SignOut(ctx))
	}
	return session, err
}

// fetchResponse begins a flow and returns what the browser brings back from the provider.
func (p ProviderSignIn) fetchResponse(ctx context.Context, c *Client) (out wire.SSOResponse, err error) {
	if p.Email == "" || p.Origin == "" || p.Visit == nil {
		return out, errors.New("identity: ProviderSignIn needs Email, Origin and Visit")
	}
	ctx, cancel := context.WithTimeout(ctx, flowLifetime)
	defer cancel()
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: int(p.Port)})
	if err != nil {
		return out, fmt.Errorf("identity: listen for the browser: %w", err)
	}
	defer func() { _ = listener.Close() }()
	var flow wire.SSOFlow
	start := wire.SSOStart{Email: p.Email, Origin: p.Origin, DeviceName: p.DeviceName, LoopbackPort: listener.Addr().(*net.TCPAddr).Port}
	if err := c.send(ctx, http.MethodPost, "/v1/sso/flows", "", start, &flow); err != nil {
		return out, fmt.Errorf("identity: begin single sign-on for %s: %w", p.Email, err)
	}
	if u, err := url.Parse(flow.URL); err != nil || u.Scheme != "https" && u.Scheme != "http" {
		return out, fmt.Errorf("identity: %q is not the URL of a web page", flow.URL)
	}
	receiver := loopbackReceiver{flow.State, make(chan url.Values, 1)}
	defer receiver.serve(listener)()
	if err := p.Visit(ctx, flow.URL); err != nil {
		return out, err
	}
	select {
	case response := <-receiver.responses:
		if response.Has("canceled") {
			return out, errors.New("identity: the sign-in was canceled in the browser")
		}
		return wire.SSOResponse{Flow: flow.Flow, Response: response.Encode()}, nil
	case <-ctx.Done():
		return out, fmt.Errorf("identity: wait for the browser: %w", ctx.Err())
	}
}

// loopbackReceiver accepts the first form that has the state of its flow. Any web page can post to it.
type loopbackReceiver struct {
	state     string
	responses chan url.Values
}

func (l loopbackReceiver) serve(listener net.Listener) (stop func()) {
	server := &http.Server{Handler: l, ReadTimeout: time.Minute}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) })
	return func() {
		_ = server.Close()
		serving.Wait()
	}
}

// ServeHTTP implements http.Handler.
func (l loopbackReceiver) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxResponseSize)
	if r.ParseForm() != nil || subtle.ConstantTimeCompare([]byte(cmp.Or(r.PostForm.Get("state"), r.PostForm.Get("RelayState"))), []byte(l.state)) != 1 {
		http.Error(w, "this is not the response to the sign-in in progress", http.StatusBadRequest)
		return
	}
	w.WriteHeader(http.StatusNoContent)       // the browser stays on its page
	_ = http.NewResponseController(w).Flush() // before the server is closed
	select {
	case l.responses <- r.PostForm:
	default:
	}
}
