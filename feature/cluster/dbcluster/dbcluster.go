// Package dbcluster observes the built-in database: PostgreSQL under Patroni, with etcd, on three
// nodes of a cluster. Package dbsetup installs it.
//
// If [IsConfigured], call [NewObserver], run [Observer.TrackHosts], and call [Observer.ReadHealth].
// A member also runs an [Allowlist].
//
// The appliance can only read. Write access to etcd or Patroni would let it run commands as
// PostgreSQL's user, and so reach the databases of the other trust domains.
package dbcluster

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
)

// Size is the number of nodes that run the database. Further nodes only use it.
const Size = len(pgconfig.BuiltinNames)

// The TCP ports. They differ from the defaults, on which Debian's own instances listen.
const (
	PostgresPort   = 8451
	PatroniPort    = 8452
	EtcdClientPort = 8453
	EtcdPeerPort   = 8454
)

// The files.
const (
	ConfigDir = "/etc/sotto-database"
	CAFile    = ConfigDir + "/ca.crt"
	// ObserverFile is a client certificate with its key. Only Patroni accepts it, and only for reading.
	ObserverFile = pgconfig.BuiltinObserverFile
	// EtcdSocket serves the metrics of this machine's member of etcd. etcd requires the form HOST:PORT.
	EtcdSocket = "/run/sotto-etcd/metrics:0"
)

const maxResponseBytes = 1 << 20

// IsConfigured reports whether a URL is that of the built-in database.
func IsConfigured(database string) bool {
	return strings.Contains(database, "@"+FormatHosts()+"/")
}

// FormatHosts returns the hosts and ports in the URLs of the built-in database.
func FormatHosts() string {
	port := fmt.Sprint(":", PostgresPort)
	return strings.Join(pgconfig.BuiltinNames[:], port+",") + port
}

// FormatURL returns the base URL of Patroni or etcd.
func FormatURL(host netip.Addr, port uint16) string {
	return "https://" + netip.AddrPortFrom(host, port).String()
}

// Observer queries Patroni and etcd. It is safe for concurrent use.
type Observer struct {
	hostsFile, etcdSocket string
	fetch                 func(ctx context.Context, host netip.Addr, path string, out any) error
}

// NewObserver returns the observer of this machine's cluster.
func NewObserver() *Observer {
	return &Observer{hostsFile: pgconfig.BuiltinHostsFile, etcdSocket: EtcdSocket, fetch: fetchFromPatroni}
}

// fetchFromPatroni reads the certificates each time, because setup may replace them.
func fetchFromPatroni(ctx context.Context, host netip.Addr, path string, out any) error {
	roots, rootsErr := certfile.LoadPool(CAFile)
	pair, readErr := secretfile.ReadFileOrCredential(ObserverFile)
	own, err := tls.X509KeyPair(pair, pair)
	if err := cmp.Or(rootsErr, readErr, err); err != nil {
		return err
	}
	transport := egress.NewDirectTransport(&tls.Config{RootCAs: roots, Certificates: []tls.Certificate{own}})
	transport.DisableKeepAlives = true
	body, err := fetchPage(ctx, transport, FormatURL(host, PatroniPort)+path)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, out)
}

func fetchPage(ctx context.Context, transport http.RoundTripper, url string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("GET %s: %s", url, response.Status)
	}
	return io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
}
