package federation

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/version"
)

const (
	// accountHeader names the account for which a guest appliance makes a request.
	accountHeader = "Sotto-Account"

	callTimeout       = 10 * time.Second
	maxDocumentBytes  = 16 << 20 // of a batch, and of a response that this package parses
	requestsPerSecond = 1000     // from one peer, on one node
)

// peer is the appliance of another installation.
type peer struct {
	cfg         *Config
	domain, url string
	key         keyCache
	backlog     backlog
	limiter     *rate.Limiter
	pageLimiter *rate.Limiter // of POST /memberships
	health      *dependency.Tracker
	// down is set while batches fail. Requests of clients then fail at once.
	down             atomic.Bool
	outdatedRefusals atomic.Int64
	// heard is signaled by an authenticated request from a peer that is down.
	heard chan struct{}
	// accountsChanged is signaled when the peer announces a change in the state of its accounts.
	accountsChanged chan struct{}
	// refused is signaled when the local policy refuses communication with the peer.
	refused chan struct{}
	// routesStale is signaled when the memberships at the peer must be fetched again.
	routesStale chan struct{}
	// departed is signaled when a departure has been stored for the peer.
	departed chan struct{}
}

func newPeer(cfg *Config, domain, url string) *peer {
	return &peer{
		cfg: cfg, domain: domain, url: url, limiter: rate.NewLimiter(requestsPerSecond, 5*requestsPerSecond), heard: make(chan struct{}, 1),
		accountsChanged: make(chan struct{}, 1), refused: make(chan struct{}, 1), routesStale: make(chan struct{}, 1), departed: make(chan struct{}, 1),
		health: cfg.Dependencies.Track(dependency.Service{
			Name:   "messaging of the peer " + domain,
			Remedy: "check the link, kms.peers and kms.peer_roots_file on both sides; if the federation has ended, remove the peer from kms.peers",
		}),
		pageLimiter: rate.NewLimiter(membershipPagesPerSecond, membershipPagesPerSecond),
		backlog:     backlog{lost: true, ready: make(chan struct{}, 1)}, // an earlier process may have ended with events in its backlog
	}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func drain(c chan struct{}) {
	select {
	case <-c:
	default:
	}
}

// reportFailure has the peer probed, and returns the error for a client.
func (p *peer) reportFailure(cause error) error {
	if cause != nil {
		p.cfg.Log.Debug("federation request failed", "peer", p.domain, "err", cause)
		signal(p.backlog.ready)
	}
	return wire.Errorf(wire.CodeUnavailable, "the installation of %s is unreachable; repeat the request", p.domain)
}

// newRequest returns an authenticated request. account is empty for the appliance's own requests.
func (p *peer) newRequest(ctx context.Context, method, path, account string, body io.Reader) (*http.Request, error) {
	request, err := http.NewRequestWithContext(ctx, method, p.url+BasePath+path, body)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", formatCredentials(p.cfg.Key, p.cfg.Domain, p.domain, time.Now()))
	version.Report(request.Header)
	request.Header.Set("Content-Type", "application/json")
	if account != "" {
		request.Header.Set(accountHeader, account)
	}
	return request, nil
}

// send returns a successful response. A *wire.Problem is a refusal that the client may see; any
// other error is a failure of the link.
func (p *peer) send(request *http.Request) (*http.Response, error) {
	response, err := p.cfg.Transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if err = p.checkVersion(response.Header); err == nil && response.StatusCode >= http.StatusOK && response.StatusCode < http.StatusMultipleChoices {
		return response, nil
	}
	defer response.Body.Close()
	if err != nil {
		return nil, err
	}
	var problem wire.Problem
	_ = json.NewDecoder(io.LimitReader(response.Body, 8<<10)).Decode(&problem) // a proxy's error page has no code
	// A client would take these codes for the end of its own session.
	endsSession := response.StatusCode == http.StatusUnauthorized || problem.Code == wire.CodeUnauthorized || problem.Code == wire.CodeNonce
	if response.StatusCode < http.StatusBadRequest || problem.Code == "" || endsSession {
		return nil, fmt.Errorf("status %d %q", response.StatusCode, problem.Detail)
	}
	problem.Status = response.StatusCode
	return nil, &problem
}

// exchange makes a JSON request. in and out may be nil.
func (p *peer) exchange(ctx context.Context, method, path, account string, in, out any) (err error) {
	var body []byte
	if in != nil {
		if body, err = json.Marshal(in); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	request, err := p.newRequest(ctx, method, path, account, bytes.NewReader(body))
	if err != nil {
		return err
	}
	response, err := p.send(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if out == nil {
		return nil
	}
	return json.NewDecoder(io.LimitReader(response.Body, maxDocumentBytes)).Decode(out)
}

// call is exchange on behalf of a client. Every error is a *wire.Problem.
func (p *peer) call(ctx context.Context, method, path, account string, in, out any) error {
	if p.down.Load() {
		return p.reportFailure(nil)
	}
	return p.toProblem(p.exchange(ctx, method, path, account, in, out))
}

func (p *peer) toProblem(err error) error {
	if _, refused := errors.AsType[*wire.Problem](err); err == nil || refused {
		return err
	}
	return p.reportFailure(err)
}

func hasCode(err error, code string) bool {
	problem, ok := errors.AsType[*wire.Problem](err)
	return ok && problem.Code == code
}
