// Package kmstrust obtains the trust roots of an organization's KMS from its identity service, over
// the secure channel that an appliance relays. Call [Source.Fetch].
package kmstrust

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
)

const (
	maxResponseBytes = 1 << 20
	fingerprintBytes = 16
)

// ErrNoKMS means that the appliance has no identity service to name a KMS.
var ErrNoKMS = errors.New("the server has no identity service that names a KMS")

// A Source says which identity service to trust.
type Source struct {
	URL  string // of the appliance, without a path
	HTTP *http.Client
	// Pinned is the trusted service. Without it, the service must have one of the roots in
	// Fingerprint; without that, the appliance's word counts.
	Pinned      *identity.Sealed
	Fingerprint string
}

// Trust is the result of Fetch.
type Trust struct {
	connectorcert.Trust
	// Basis is "account", "fingerprint" or "server", for the three cases of Source.
	Basis string
	// ServiceTime is what the identity service's clock showed at the local time FetchedAt.
	ServiceTime, FetchedAt time.Time
}

// Fetch leaves Trust.Chain empty, and so works while the KMS is down.
func (s Source) Fetch(ctx context.Context) (_ Trust, err error) {
	trust, service := Trust{Basis: "account"}, s.Pinned
	if service == nil {
		if service, trust.Basis, err = s.findService(ctx); err != nil {
			return Trust{}, err
		}
		defer service.Close()
	}
	// The address of a bot names its organization, whose domain need not be one of its mail domains.
	address := "connector@" + service.Domain + ".bot.invalid"
	var bootstrap wire.Bootstrap
	if err := getJSON(ctx, service, "http://"+service.Domain+"/v1/bootstrap?email="+url.QueryEscape(address), &bootstrap); err != nil {
		return Trust{}, err
	}
	if bootstrap.KMS == nil {
		return Trust{}, errors.New("the identity service names no KMS")
	}
	document, err := get(ctx, service, "http://"+service.Domain+issuer.AboutPath)
	if err != nil {
		return Trust{}, err
	}
	about, err := issuer.ParseTrusted(string(document))
	trust.Domain, trust.Roots, trust.ServiceTime, trust.FetchedAt = bootstrap.KMS.Domain, newPool(bootstrap.KMS.Roots), about.At, time.Now()
	return trust, err
}

func (s Source) findService(ctx context.Context) (_ *identity.Sealed, basis string, _ error) {
	var offered wire.KeyService // the same form: a domain and its roots
	if err := getJSON(ctx, s.HTTP.Transport, s.URL+"/api/v1/identity", &offered); err != nil {
		return nil, "", err
	}
	if basis = "server"; s.Fingerprint != "" {
		basis = "fingerprint"
		offered.Roots = slices.DeleteFunc(offered.Roots, func(root []byte) bool {
			sum := sha256.Sum256(slices.Concat([]byte(offered.Domain), []byte{0}, root))
			return !slices.Contains(strings.Split(s.Fingerprint, "."), base64.RawURLEncoding.EncodeToString(sum[:fingerprintBytes]))
		})
		if len(offered.Roots) == 0 {
			return nil, "", errors.New("the identity service does not have the expected fingerprint")
		}
	}
	return &identity.Sealed{Domain: offered.Domain, Roots: newPool(offered.Roots), Dial: s.Dialer("identity", offered.Domain)}, basis, nil
}

// FetchChain returns the X.509 chain of the KMS's identity frame.
func (s Source) FetchChain(ctx context.Context, trust Trust) ([][]byte, error) {
	conn, err := s.Dialer("kms", trust.Domain)(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	if err := conn.Send(ctx, channel.Identify()); err != nil {
		return nil, err
	}
	frame, err := conn.Receive(ctx)
	if err != nil {
		return nil, err
	}
	peer, err := channel.Trust{Domain: trust.Domain, Roots: trust.Roots}.Verify(frame, trust.ServiceTime)
	if err != nil {
		return nil, err
	}
	return peer.Chain(), nil
}

// Dialer returns a function that connects to the service "kms" or "identity" through the relay.
func (s Source) Dialer(service, domain string) func(context.Context) (link.Conn, error) {
	return func(ctx context.Context) (link.Conn, error) {
		conn, _, err := websocket.Dial(ctx, s.URL+"/"+service+"/"+url.PathEscape(domain), &websocket.DialOptions{
			HTTPClient: s.HTTP, Subprotocols: []string{relay.Subprotocol(service)},
		})
		if err != nil {
			return nil, err
		}
		return link.Socket(conn), nil
	}
}

// newPool ignores malformed roots. It is never nil, which would select the system's roots.
func newPool(roots [][]byte) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, der := range roots {
		if root, err := x509.ParseCertificate(der); err == nil {
			pool.AddCert(root)
		}
	}
	return pool
}

func getJSON(ctx context.Context, transport http.RoundTripper, target string, out any) error {
	body, err := get(ctx, transport, target)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, out)
}

func get(ctx context.Context, transport http.RoundTripper, target string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, target, http.NoBody)
	if err != nil {
		return nil, err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes)) // also of an error, to keep the connection
	switch response.StatusCode {
	case http.StatusOK:
		return body, err
	case http.StatusNotFound:
		return nil, ErrNoKMS
	}
	return nil, fmt.Errorf("GET %s: status %d", request.URL.Path, response.StatusCode)
}
