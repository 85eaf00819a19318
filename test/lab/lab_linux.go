package lab

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// Config describes a lab. The zero value is one node on loopback, with SQLite and without services.
type Config struct {
	// Binary is the path of the sotto binary.
	Binary string
	// Nodes is the number of nodes, which are named n1, n2 and so on; 0 means one.
	Nodes int
	// Cluster forms a cluster of the nodes. It implies Postgres and SharedURL.
	Cluster bool
	// Postgres gives the nodes one PostgreSQL database.
	Postgres bool
	// Standby gives that database a machine of its own and a synchronous standby. It needs Namespaces.
	Standby bool
	// SharedURL gives the nodes one public URL and certificate, behind a load balancer.
	SharedURL bool
	// Port is the port of the shared URL; 0 selects a free one.
	Port int
	// NoBalancer leaves the address of the shared URL to the caller, who runs a reverse proxy on it.
	NoBalancer bool
	// Namespaces puts each node into a network namespace. It needs netns.Enter.
	Namespaces bool
	// Services runs the KMS and the identity service on every node.
	Services bool
	// Manual leaves the nodes configured but stopped.
	Manual bool
	// Guard keeps the product's default for encryption.guard. Otherwise Start turns that key off,
	// because most tests join without keys. A lab that names its Binary, which may be a release without
	// the key, always has the default.
	Guard bool
	// TOML is merged, key by key, into the configuration of every node.
	TOML string
	// Env holds further environment variables of every node, as "NAME=value".
	Env []string
	// Wrapper is a command line that precedes `sotto serve` and executes it in the same process.
	Wrapper []string
	// Node holds further settings of single nodes, by index from 0.
	Node map[int]NodeConfig

	// DataDir replaces the data directory of the first node with one that the caller owns.
	DataDir string
	// Host puts a single node into a namespace that the caller has built. The node then has the
	// default ports.
	Host Namespace

	unguarded bool // set by Start
}

// NodeConfig holds the settings of one node.
type NodeConfig struct {
	// Binary overrides Config.Binary.
	Binary string
	// TOML is merged into the node's configuration after Config.TOML.
	TOML string
	// Env holds further environment variables, as "NAME=value".
	Env []string
	// Args holds further arguments of `sotto serve`.
	Args []string
}

// Lab is a set of nodes and what they depend on.
type Lab struct {
	// Nodes lists the nodes. Only AddNode changes it.
	Nodes []*Node
	// Database is the PostgreSQL server that the nodes share, or nil.
	Database *Database
	// Front is the address of the load balancer, and URL the public URL at that address. TLS trusts
	// the HTTPS certificate of all nodes, which is in CertFile and KeyFile. All need Config.SharedURL.
	Front             netip.AddrPort
	URL               string
	TLS               *tls.Config
	CertFile, KeyFile string
	// Dir holds the files of the lab and is removed with it.
	Dir string

	cfg      Config
	host     netip.Addr // of the clients, the load balancer and the database
	network  *network   // nil on loopback
	balancer *balancer  // may be nil
	reaper   *reaper
	close    func() error

	servicesTOML string // names the databases of the services; empty without Config.Services
}

// Launch starts a lab and returns once every node serves and, in a cluster, sees all others. The
// context limits only the start.
func Launch(ctx context.Context, cfg Config) (*Lab, error) {
	if cfg.Namespaces && !netns.Inside() {
		return nil, errors.New("lab: nodes in namespaces need a program that has called netns.Enter")
	}
	cfg.Nodes = max(1, cfg.Nodes)
	cfg.Postgres, cfg.SharedURL = cfg.Postgres || cfg.Cluster, cfg.SharedURL || cfg.Cluster
	l := &Lab{cfg: cfg, host: loopback}
	l.close = sync.OnceValue(l.release)
	if err := l.start(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("lab: %w", err), l.Close())
	}
	return l, nil
}

func (l *Lab) start(ctx context.Context) (err error) {
	if l.reaper, err = startReaper(); err != nil {
		return err
	}
	l.Dir = l.reaper.dir
	if l.cfg.Namespaces {
		l.host = netns.Address
		if l.network, err = newNetwork(); err != nil {
			return err
		}
	}
	var database sync.WaitGroup
	var databaseErr error
	if l.cfg.Postgres {
		if l.Database, err = newDatabase(l); err != nil {
			return err
		}
		database.Go(func() { databaseErr = l.Database.create(ctx) })
	}
	err = l.prepareNodes()
	database.Wait()
	if err = errors.Join(err, databaseErr); err == nil && l.cfg.Services && l.cfg.Cluster {
		err = l.configureServices(ctx)
	}
	if err != nil || l.cfg.Manual {
		return err
	}
	if l.cfg.Cluster {
		return l.Form(ctx)
	}
	return forEachNode(l.Nodes, func(n *Node) error { return n.Start(ctx) })
}

func (l *Lab) prepareNodes() error {
	if l.cfg.SharedURL {
		if err := errors.Join(l.openFront(), l.writeCertificate()); err != nil {
			return err
		}
	}
	for i := range l.cfg.Nodes {
		if _, err := l.AddNode(l.cfg.Node[i]); err != nil {
			return err
		}
	}
	return nil
}

func (l *Lab) openFront() (err error) {
	port := uint16(l.cfg.Port)
	if port == 0 {
		if port, err = l.reaper.reservePort(); err != nil {
			return err
		}
	}
	l.Front = netip.AddrPortFrom(l.host, port)
	l.URL = "https://" + l.Front.String()
	if l.host.IsLoopback() {
		l.URL = "https://localhost:" + strconv.Itoa(int(port))
	}
	if l.cfg.NoBalancer {
		return nil
	}
	listener, err := net.Listen("tcp", l.Front.String())
	if err != nil {
		return err
	}
	l.balancer = startBalancer(listener)
	return nil
}

// Form forms the cluster from stopped nodes, starts them, and waits until each sees all others.
func (l *Lab) Form(ctx context.Context) error {
	first := l.Nodes[0]
	if _, err := first.Ctl(ctx, "cluster", "init"); err != nil {
		return err
	}
	if err := first.Start(ctx); err != nil {
		return err
	}
	if err := forEachNode(l.Nodes[1:], func(n *Node) error { return n.Join(ctx, first) }); err != nil {
		return err
	}
	return l.WaitForMembers(ctx, l.Nodes...)
}

// WaitForMembers waits until each of the nodes lists all of them as alive.
func (l *Lab) WaitForMembers(ctx context.Context, nodes ...*Node) error {
	for _, n := range nodes {
		err := must.Poll(ctx, func() error {
			states, err := n.MemberStates(ctx)
			for _, other := range nodes {
				if err == nil && states[other.Name] != "alive" {
					err = fmt.Errorf("%s sees %s as %q", n.Name, other.Name, states[other.Name])
				}
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Node returns the node with the given name, or nil.
func (l *Lab) Node(name string) *Node {
	for _, n := range l.Nodes {
		if n.Name == name {
			return n
		}
	}
	return nil
}

// Others returns all nodes but the given ones.
func (l *Lab) Others(except ...*Node) []*Node {
	return slices.DeleteFunc(slices.Clone(l.Nodes), func(n *Node) bool { return slices.Contains(except, n) })
}

// OwnerToken returns the token that allows creating meetings.
func (l *Lab) OwnerToken() (string, error) {
	return readToken(filepath.Join(l.Nodes[0].DataDir, "owner-token"))
}

// Close kills the nodes and the database and removes all files. It returns an error if a process
// has printed a panic or a report of the race detector. It may be called twice.
func (l *Lab) Close() error { return l.close() }

func (l *Lab) release() error {
	var errs []error
	if l.balancer != nil {
		l.balancer.close()
	}
	for _, n := range l.Nodes {
		errs = append(errs, n.close())
	}
	if l.Database != nil {
		errs = append(errs, l.Database.close())
	}
	if l.network != nil {
		errs = append(errs, l.network.close())
	}
	if l.reaper != nil {
		errs = append(errs, l.reaper.run())
	}
	return errors.Join(errs...)
}

// forEachNode calls f for all nodes concurrently.
func forEachNode(nodes []*Node, f func(*Node) error) error {
	errs := make([]error, len(nodes))
	var calls sync.WaitGroup
	for i, n := range nodes {
		calls.Go(func() { errs[i] = f(n) })
	}
	calls.Wait()
	return errors.Join(errs...)
}

func readToken(file string) (string, error) {
	text, err := os.ReadFile(file)
	return strings.TrimSpace(string(text)), err
}
