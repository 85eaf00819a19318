package kmsserver

import (
	"cmp"
	"context"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/coder/websocket"

	client "github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/internal/net/peerclient"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/kms"
	"github.com/sotto-edge/sotto/kms/abroad"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
	"github.com/sotto-edge/sotto/kms/wire"
)

const peerProbeInterval = 30 * time.Second

// federation holds the clients of other organisations' KMSes. Abroad is nil if there are none.
type federation struct {
	*abroad.Abroad
	clients []*client.Client
}

// openFederation creates a client for each peer. It probes each, because a replaced
// certificate would otherwise show only when a user needs a key.
func (c Config) openFederation(keys *keyring.Keyring, certs known.Config, roots *x509.CertPool, dependencies *dependency.Set, log *slog.Logger) (*federation, error) {
	if len(c.Peers) == 0 {
		return &federation{}, nil
	}
	if roots == nil {
		return nil, errors.New("kms: --peer requires --peers, the CA certificates of the peers")
	}
	transport, err := peerclient.NewTransport(c.PeerRoots, c.Endpoint.RelayRoots)
	if err != nil {
		return nil, err
	}
	out, holders := &federation{}, map[string]abroad.Holder{}
	for domain, base := range c.Peers {
		url := strings.TrimRight(base, "/") + "/kms/" + domain
		peer, err := client.New(client.Config{
			Domain: domain, Roots: roots, Client: c.Domain,
			Certificate: func() ([][]byte, crypto.Signer, error) { return known.Certificate(certs) },
			Dial: func(ctx context.Context) (client.Conn, error) {
				conn, _, err := websocket.Dial(ctx, url, &websocket.DialOptions{HTTPClient: &http.Client{Transport: transport}, Subprotocols: []string{relay.Subprotocol("kms")}})
				if err != nil {
					return nil, err
				}
				return link.Socket(conn), nil
			},
		})
		if err != nil {
			return nil, fmt.Errorf("kms: peer %s: %w", domain, err)
		}
		out.clients, holders[domain] = append(out.clients, peer), peer
		if domain != c.Domain { // several installations can use one list
			dependencies.Track(dependency.Service{
				Name: "KMS of the peer " + domain, Probe: peer.Ping, ProbeInterval: peerProbeInterval,
				Remedy: "check the link; if either KMS has a new certificate, add it to the other side's kms.peer_roots_file and restart that side",
			})
		}
	}
	out.Abroad, err = abroad.New(abroad.Config{Holders: holders, Log: log, Journal: func(ctx context.Context, caller wire.Caller, object wire.URI, refused string) error {
		outcome := audit.Done
		if refused != "" {
			outcome = audit.Refused
		}
		return keys.Note(ctx, caller, "key.release", object, outcome, cmp.Or(refused, "held by "+object.Host))
	}})
	return out, err
}

// holder returns the server's source of federated keys, or nil without peers.
func (f *federation) holder() kms.Abroad {
	if f.Abroad == nil {
		return nil
	}
	return f.Abroad
}

// forget zeroizes the cached keys of the peers.
func (f *federation) forget() {
	if f.Abroad != nil {
		f.Forget()
	}
}

func (f *federation) close() error {
	var errs []error
	for _, c := range f.clients { // first, to end the goroutines that wait for their revocations
		errs = append(errs, c.Close())
	}
	if f.Abroad != nil {
		errs = append(errs, f.Abroad.Close())
	}
	return errors.Join(errs...)
}
