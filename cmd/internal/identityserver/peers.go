package identityserver

import (
	"bytes"
	"context"
	"crypto"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/coder/websocket"
	"golang.org/x/time/rate"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/peerclient"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
)

const (
	// peerQueryLabel separates the signature of a query from all others of the same key.
	peerQueryLabel    = "sotto directory query 1\x00"
	peerQueryTimeout  = 5 * time.Second
	peerProbeInterval = 30 * time.Second
	maxClockSkew      = 5 * time.Minute

	// What one peer may ask of one instance. Searches are limited more, because they can enumerate
	// addresses.
	searchesPerSecond, searchBurst = 2, 100
	lookupsPerSecond, lookupBurst  = 100, 1000
)

// directoryPeers implements identity.Peers over the secure channel. The appliances in between can
// neither read nor change a query or its answer.
type directoryPeers struct {
	domain      string
	roots       *x509.CertPool
	certificate func() ([][]byte, crypto.Signer, error)
	peers       map[string]directoryPeer
}

type directoryPeer struct {
	channel           *client.Sealed
	searches, lookups *rate.Limiter
}

// openPeers creates a client for each peer. It probes each with an empty query.
func (c Config) openPeers(certs known.Config, dependencies *dependency.Set) (_ identity.Peers, closePeers func() error, err error) {
	if len(c.Peers) == 0 {
		return nil, func() error { return nil }, nil
	}
	if c.PeerRoots == "" {
		return nil, nil, errors.New("identity: --peer requires --peers, the CA certificates of the peers")
	}
	roots, err := certfile.LoadPeerPool(c.PeerRoots)
	if err != nil {
		return nil, nil, err
	}
	transport, err := peerclient.NewTransport(c.PeerRoots)
	if err != nil {
		return nil, nil, err
	}
	d := &directoryPeers{c.Domain, roots, func() ([][]byte, crypto.Signer, error) { return known.Certificate(certs) }, map[string]directoryPeer{}}
	for domain, base := range c.Peers {
		dial := func(ctx context.Context) (link.Conn, error) {
			conn, _, err := websocket.Dial(ctx, strings.TrimRight(base, "/")+"/identity/"+domain, &websocket.DialOptions{
				HTTPClient: &http.Client{Transport: transport}, Subprotocols: []string{relay.Subprotocol("identity")},
			})
			if err != nil {
				return nil, err
			}
			return link.Socket(conn), nil
		}
		d.peers[domain] = directoryPeer{
			&client.Sealed{Domain: domain, Roots: roots, Dial: dial}, rate.NewLimiter(searchesPerSecond, searchBurst), rate.NewLimiter(lookupsPerSecond, lookupBurst),
		}
	}
	for domain := range c.Peers {
		dependencies.Track(dependency.Service{
			Name: "identity service of the peer " + domain, ProbeInterval: peerProbeInterval,
			Remedy: "check the link; if either identity service has a new certificate, add it to the other side's kms.peer_roots_file and restart that side",
			Probe: func(ctx context.Context) error {
				_, err := d.Ask(ctx, wire.PeerQuery{To: domain})
				return err
			},
		})
	}
	return d, d.close, nil
}

// FindPeer implements identity.Peers. A peer serves its domain and the subdomains.
func (d *directoryPeers) FindPeer(mailDomain string) string {
	for ; mailDomain != "" && mailDomain != d.domain; _, mailDomain, _ = strings.Cut(mailDomain, ".") {
		if _, ok := d.peers[mailDomain]; ok {
			return mailDomain
		}
	}
	return ""
}

func (d *directoryPeers) sign(query wire.PeerQuery) (signed wire.SignedPeerQuery, err error) {
	query.From, query.Time = d.domain, time.Now()
	if signed.Query, err = json.Marshal(query); err != nil {
		return signed, err
	}
	var signer crypto.Signer
	if signed.Chain, signer, err = d.certificate(); err != nil {
		return signed, err
	}
	signed.Signature, err = channel.SignPeer(signer, append([]byte(peerQueryLabel), signed.Query...))
	return signed, err
}

// Ask implements identity.Peers.
func (d *directoryPeers) Ask(ctx context.Context, query wire.PeerQuery) (out wire.Directory, err error) {
	signed, err := d.sign(query)
	if err != nil {
		return out, err
	}
	body, err := json.Marshal(signed)
	if err != nil {
		return out, err
	}
	ctx, cancel := context.WithTimeout(ctx, peerQueryTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+query.To+"/v1/directory/peer", bytes.NewReader(body))
	if err != nil {
		return out, err
	}
	request.Header.Set("Content-Type", "application/json")
	sealed := d.peers[query.To].channel
	response, err := sealed.RoundTrip(request)
	if err != nil {
		return out, errors.Join(err, sealed.Close()) // the connection may be dead without having closed
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return out, fmt.Errorf("the peer answered with status %d", response.StatusCode)
	}
	err = json.NewDecoder(response.Body).Decode(&out)
	return out, err
}

// Verify implements identity.Peers.
func (d *directoryPeers) Verify(signed wire.SignedPeerQuery) (query wire.PeerQuery, err error) {
	err = json.Unmarshal(signed.Query, &query)
	peer, listed := d.peers[query.From]
	trust, now := channel.Trust{Service: channel.ServiceIdentity, Domain: query.From, Roots: d.roots}, time.Now()
	if err != nil || !listed || query.To != d.domain || now.Sub(query.Time).Abs() > maxClockSkew ||
		trust.VerifyPeer(signed.Chain, append([]byte(peerQueryLabel), signed.Query...), signed.Signature, now) != nil {
		return query, problem.New(http.StatusForbidden, "the query is not signed by a peer of this identity service", "check the peers, their roots and the clocks")
	}
	limiter := peer.lookups
	if query.Email != "" {
		limiter = peer.searches
	}
	if !limiter.Allow() {
		return query, problem.New(http.StatusTooManyRequests, "too many directory queries", "try again later")
	}
	return query, nil
}

func (d *directoryPeers) close() (err error) {
	for _, p := range d.peers {
		err = errors.Join(err, p.channel.Close())
	}
	return err
}
