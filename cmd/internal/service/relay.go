package service

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/kms/door"
)

const resolveInterval = 30 * time.Second

// Relay keeps outbound connections to the appliances behind one URL.
type Relay struct {
	// Report, if it is set, runs beside each connection of Serve until its context ends.
	Report func(context.Context, door.Relay)

	proxied bool
	dialer  door.Relay
	host    string
	tls     *tls.Config

	lookup   func(ctx context.Context, network, host string) ([]netip.Addr, error)
	interval time.Duration
}

// Relays returns a Relay for each URL in Endpoint.Relay.
func (e Endpoint) Relays(name, domain string, log *slog.Logger) (relays []Relay, err error) {
	if e.Relay == "" {
		return nil, nil
	}
	token, err := textfile.ReadToken(e.RelayTokenFile)
	if err != nil {
		return nil, err
	}
	tlsConfig := &tls.Config{ServerName: e.RelayServerName}
	if e.RelayRoots != "" {
		if tlsConfig.RootCAs, err = certfile.LoadPool(e.RelayRoots); err != nil {
			return nil, err
		}
	}
	client := &http.Client{Transport: egress.NewTransport(tlsConfig)}
	for base := range strings.SplitSeq(e.Relay, ",") {
		base = strings.TrimRight(strings.TrimSpace(base), "/")
		parsed, err := url.Parse(base)
		if err != nil || parsed.Hostname() == "" {
			return nil, fmt.Errorf("--relay: %q is not a URL such as wss://meet.example.org", base)
		}
		relays = append(relays, Relay{
			dialer: door.Relay{Service: name, URL: base + "/" + name + "/" + domain + "/serve", Bearer: token, Client: client, Log: log},
			host:   parsed.Hostname(), tls: tlsConfig, lookup: net.DefaultResolver.LookupNetIP, interval: resolveInterval,
			proxied: egress.IsProxied(*parsed),
		})
	}
	return relays, nil
}

// URL returns the URL that the Relay connects to.
func (r Relay) URL() string { return r.dialer.URL }

// Serve returns a task that connects to the URL. If its host name has several addresses of one
// family, as the name of a cluster does, the task also connects to each of them and follows changes.
func (r Relay) Serve(serve door.Serve) func(context.Context) error {
	return func(ctx context.Context) error {
		var dialers sync.WaitGroup
		defer dialers.Wait()
		start := func(ctx context.Context, dialer door.Relay) {
			dialers.Go(func() { _ = dialer.Dialling(serve)(ctx) }) // it retries until ctx ends
			if r.Report != nil {
				dialers.Go(func() { r.Report(ctx, dialer) })
			}
		}
		start(ctx, r.dialer)
		if r.proxied { // the proxy resolves the name, and must not be bypassed
			return nil
		}
		connected := map[netip.Addr]context.CancelFunc{}
		tick := time.NewTicker(r.interval)
		defer tick.Stop()
		for {
			if addrs, err := r.resolveNodes(ctx); err == nil { // a DNS failure ends no connection
				for addr, cancel := range connected {
					if !slices.Contains(addrs, addr) {
						cancel()
						delete(connected, addr)
					}
				}
				for _, addr := range addrs {
					if connected[addr] == nil {
						nodeCtx, cancel := context.WithCancel(ctx)
						connected[addr] = cancel
						start(nodeCtx, r.pinDialer(addr))
					}
				}
			}
			select {
			case <-tick.C:
			case <-ctx.Done():
				return nil
			}
		}
	}
}

// resolveNodes returns the host's addresses of each family that has more than one.
func (r Relay) resolveNodes(ctx context.Context) (nodes []netip.Addr, err error) {
	addrs, err := r.lookup(ctx, "ip", r.host)
	families := map[bool][]netip.Addr{}
	for _, addr := range addrs {
		if addr = addr.Unmap(); !slices.Contains(families[addr.Is4()], addr) {
			families[addr.Is4()] = append(families[addr.Is4()], addr)
		}
	}
	for _, family := range families {
		if len(family) > 1 {
			nodes = append(nodes, family...)
		}
	}
	return nodes, err
}

// pinDialer returns a dialer that connects to one address and verifies the URL's host name.
func (r Relay) pinDialer(addr netip.Addr) door.Relay {
	dialer := r.dialer
	dialer.Log = dialer.Log.With("address", addr)
	transport := egress.NewDirectTransport(r.tls)
	dial := transport.DialContext
	transport.DialContext = func(ctx context.Context, network, hostPort string) (net.Conn, error) {
		_, port, err := net.SplitHostPort(hostPort)
		if err != nil {
			return nil, err
		}
		return dial(ctx, network, net.JoinHostPort(addr.String(), port))
	}
	dialer.Client = &http.Client{Transport: transport}
	return dialer
}
