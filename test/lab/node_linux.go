package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/pelletier/go-toml/v2"
)

// maxNodes is the number of node addresses in the lab's certificate.
const maxNodes = 20

// Ports are the ports of a node. They stay the same when it restarts.
type Ports struct {
	HTTPS   uint16 // TCP, and UDP for media
	Admin   uint16 // on loopback, inside the node's namespace
	Cluster uint16
	TURN    uint16 // used only if the configuration enables TURN
}

// Node is one `sotto serve` with its configuration and data directory.
type Node struct {
	Machine
	Name  string
	Ports Ports
	// URL reaches the node without the load balancer. Without Config.SharedURL, it is the public URL
	// that the node announced at its last start.
	URL string
	// AdminURL and MediaAddress are those that the node announced at its last start.
	AdminURL, MediaAddress       string
	ConfigFile, DataDir, LogFile string
	// Binary is the program that the next Start or Run executes.
	Binary string

	lab      *Lab
	env      []string
	args     []string
	config   map[string]any
	process  nodeProcess
	finalLog atomic.Pointer[string] // outlives the lab's files
}

// AddNode configures a further node, which is stopped and not yet a member: call Join.
func (l *Lab) AddNode(cfg NodeConfig) (n *Node, err error) {
	number := len(l.Nodes) + 1
	if number > maxNodes {
		return nil, fmt.Errorf("a lab has at most %d nodes", maxNodes)
	}
	n = &Node{
		Name: "n" + strconv.Itoa(number), Binary: cmp.Or(cfg.Binary, l.cfg.Binary),
		lab: l, env: slices.Concat(l.cfg.Env, cfg.Env), args: cfg.Args, config: map[string]any{},
	}
	base := filepath.Join(l.Dir, n.Name)
	n.ConfigFile, n.DataDir, n.LogFile = base+".toml", base, base+".log"
	if number == 1 {
		n.DataDir = cmp.Or(l.cfg.DataDir, base)
	}
	if err := l.connectNode(n, number); err != nil {
		return nil, err
	}
	l.Nodes = append(l.Nodes, n)
	n.URL, n.AdminURL = "https://"+n.HTTPS().String(), "https://"+netip.AddrPortFrom(loopback, n.Ports.Admin).String()
	if l.balancer != nil {
		l.balancer.addBackend(n.HTTPS())
	}
	return n, errors.Join(n.Configure(l.formatBaseConfig(n)), n.Configure(l.servicesTOML), n.Configure(l.cfg.TOML), n.Configure(cfg.TOML))
}

// connectNode gives a node its machine and its ports.
func (l *Lab) connectNode(n *Node, number int) (err error) {
	n.Machine, n.Ports = Machine{Addr: l.host, namespace: l.cfg.Host}, Ports{HTTPS: 8443, Admin: 8444, Cluster: 8445, TURN: 3478}
	switch {
	case l.network != nil:
		n.Machine, err = l.network.addMachine(number)
	case l.cfg.Host == nil:
		for _, port := range []*uint16{&n.Ports.HTTPS, &n.Ports.Admin, &n.Ports.Cluster, &n.Ports.TURN} {
			if *port, err = l.reaper.reservePort(); err != nil {
				return err
			}
		}
	}
	return err
}

func (l *Lab) formatBaseConfig(n *Node) string {
	at := func(port uint16) string { return netip.AddrPortFrom(n.Addr, port).String() }
	text := fmt.Sprintf(`
server.listen = %q
server.admin_listen = "127.0.0.1:%d"
server.data_dir = %q
media.port = %d
turn = {listen = %q, tls_listen = "", engine = "batch"}
`, at(n.Ports.HTTPS), n.Ports.Admin, n.DataDir, n.Ports.HTTPS, at(n.Ports.TURN))
	if l.cfg.SharedURL {
		text += fmt.Sprintf("server.url = %q\ntls = {cert_file = %q, key_file = %q}\n", l.URL, l.CertFile, l.KeyFile)
	}
	if l.cfg.Postgres {
		text += fmt.Sprintf("store.database = %q\n", l.Database.URL())
	}
	if l.cfg.Cluster {
		text += fmt.Sprintf("cluster = {name = %q, listen = %q, advertise = %[2]q}\n", n.Name, at(n.Ports.Cluster))
	}
	if l.cfg.unguarded {
		text += "encryption.guard = false\n"
	}
	if !l.cfg.Services {
		text += "kms.domain = \"\"\nidentity.domain = \"\"\n"
	}
	return text
}

// Configure merges TOML into the node's configuration file, key by key.
func (n *Node) Configure(text string) error {
	var tables map[string]any
	if err := toml.Unmarshal([]byte(text), &tables); err != nil {
		return fmt.Errorf("configure %s: %w", n.Name, err)
	}
	mergeTables(n.config, tables)
	file, err := toml.Marshal(n.config)
	if err != nil {
		return fmt.Errorf("configure %s: %w", n.Name, err)
	}
	return os.WriteFile(n.ConfigFile, file, 0o600)
}

func mergeTables(into, from map[string]any) {
	for key, value := range from {
		old, wasTable := into[key].(map[string]any)
		if table, isTable := value.(map[string]any); wasTable && isTable {
			mergeTables(old, table)
		} else {
			into[key] = value
		}
	}
}

// Join makes a stopped node a member, with a token from a running one, and starts it.
func (n *Node) Join(ctx context.Context, member *Node) error {
	token, err := member.Ctl(ctx, "cluster", "token")
	if err != nil {
		return err
	}
	if _, err := n.Ctl(ctx, "cluster", "join", token); err != nil {
		return err
	}
	if n.lab.servicesTOML != "" {
		if err := JoinServices(ctx, n, member); err != nil {
			return err
		}
	}
	return n.Start(ctx)
}

// HTTPS returns the address of the node's HTTPS and media ports.
func (n *Node) HTTPS() netip.AddrPort { return netip.AddrPortFrom(n.Addr, n.Ports.HTTPS) }

// Log returns what all processes of the node have written.
func (n *Node) Log() string {
	if text := n.finalLog.Load(); text != nil {
		return *text
	}
	text, _ := os.ReadFile(n.LogFile) // absent before the first start
	return string(text)
}

// String returns the node's name.
func (n *Node) String() string { return n.Name }

func (n *Node) close() error {
	err := n.Kill()
	n.process.waiters.Wait()
	log := n.Log()
	n.finalLog.Store(&log)
	err = errors.Join(err, findCrash(n.Name, log), n.Machine.remove())
	if crash := n.process.commandCrash.Load(); crash != nil {
		err = errors.Join(err, *crash)
	}
	return err
}
