package dbcluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// AllowlistFile has the addresses that may connect to a server's ports, each at the start of a line. The
	// appliance writes it, and a unit that runs as root applies it.
	AllowlistFile = "/var/lib/sotto-database/allowlist"
	// AppliedAllowlistFile has the addresses that systemd has been given. Only a server has it.
	AppliedAllowlistFile = ConfigDir + "/allowlist.applied"

	maxAllowlistBytes = 1 << 20
	allowlistInterval = 2 * time.Second
	joinerLifetime    = 15 * time.Minute
	maxJoinerEntries  = 32
)

// The reasons for which an address is allowed.
const (
	reasonNode   = "node"   // a node advertises it
	reasonSource = "source" // a node connects from it
	reasonJoiner = "joiner" // a machine with a valid join token has it
)

// Node is a member of the cluster that uses the database.
type Node struct {
	Name, Key string
	Addr      netip.Addr
	// Source is where its last link to this process came from, if any has. It differs from Addr on a machine
	// with several addresses, or behind a NAT.
	Source netip.Addr
}

// Joiner is a machine that is about to become a node.
type Joiner struct {
	Name  string       `json:"name"`
	Addrs []netip.Addr `json:"addrs"`
}

// allowance is a line of AllowlistFile.
type allowance struct {
	addr   netip.Addr
	reason string
	owner  string // a node's key, or a joiner's name
	expiry int64  // of a joiner, in Unix seconds
}

// Allowlist keeps AllowlistFile current. The file is its only state. It is safe for concurrent use.
type Allowlist struct {
	listNodes         func() []Node
	observer          *Observer
	file, appliedFile string
	mu                sync.Mutex
}

// NewAllowlist returns the allowlist of this machine.
func NewAllowlist(listNodes func() []Node) *Allowlist {
	return &Allowlist{listNodes: listNodes, observer: NewObserver(), file: AllowlistFile, appliedFile: AppliedAllowlistFile}
}

// Run follows the nodes until the context ends.
func (a *Allowlist) Run(ctx context.Context, log *slog.Logger) {
	for failed := false; ; {
		err := a.update(a.listReleasedServers(ctx), Joiner{})
		if err != nil && !failed {
			log.Warn("cannot update the addresses that may reach the database", "err", err)
		}
		if failed = err != nil; !run.Sleep(ctx, allowlistInterval) {
			return
		}
	}
}

// AdmitJoiner allows a joiner's addresses for a limited time. On a server, it waits until they are in effect.
func (a *Allowlist) AdmitJoiner(ctx context.Context, j Joiner) error {
	if err := a.update(nil, j); err != nil {
		return err
	}
	for !isApplied(a.file, a.appliedFile) {
		if !run.Sleep(ctx, 100*time.Millisecond) {
			return errors.New("sotto-database-filter.service has not applied the new addresses")
		}
	}
	return nil
}

// listReleasedServers returns the servers of removed nodes that the database can do without. Until then, such
// a server stays allowed, because it may be the primary or a part of etcd's quorum.
func (a *Allowlist) listReleasedServers(ctx context.Context) []netip.Addr {
	nodes, allowed := a.listNodes(), collectAddresses(readAllowlist(a.file))
	isNode := func(addr netip.Addr) bool {
		return slices.ContainsFunc(nodes, func(n Node) bool { return n.Addr == addr })
	}
	hosts, _ := pgconfig.ReadBuiltinHosts(a.observer.hostsFile) // update reports a failure
	former := slices.DeleteFunc(hosts, func(host netip.Addr) bool { return isNode(host) || !slices.Contains(allowed, host) })
	if len(former) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, trackInterval)
	defer cancel()
	health, _ := a.observer.ReadHealth(ctx) // without an answer, no server counts as working
	health.Servers = slices.DeleteFunc(health.Servers, func(s Server) bool { return !s.IsWorking() || !isNode(s.Addr) })
	if !health.HasPrimary() || len(health.Servers) <= Size/2 {
		return nil
	}
	return former
}

func (a *Allowlist) update(released []netip.Addr, j Joiner) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	hosts, err := pgconfig.ReadBuiltinHosts(a.observer.hostsFile)
	if err != nil {
		return err
	}
	needed := slices.DeleteFunc(hosts, func(host netip.Addr) bool { return slices.Contains(released, host) })
	old := readAllowlist(a.file)
	next := planAllowlist(old, a.listNodes(), needed, j, time.Now())
	if slices.Equal(old, next) && isApplied(a.file, a.appliedFile) { // systemd misses a change while the unit runs
		return nil
	}
	return writeAllowlist(a.file, next)
}

// planAllowlist returns the successor of a list, given the servers that the database needs.
func planAllowlist(old []allowance, nodes []Node, servers []netip.Addr, j Joiner, now time.Time) (next []allowance) {
	for _, n := range nodes {
		next = append(next, allowance{addr: n.Addr, reason: reasonNode, owner: n.Key})
		for _, e := range old {
			if !n.Source.IsValid() && (e.reason == reasonSource && e.owner == n.Key || e.reason == reasonJoiner && e.owner == n.Name && e.addr != n.Addr) {
				n.Source = e.addr
			}
		}
		if n.Source != n.Addr {
			next = append(next, allowance{addr: n.Source, reason: reasonSource, owner: n.Key})
		}
	}
	var joiners []allowance
	for _, e := range old {
		hasJoined := slices.ContainsFunc(nodes, func(n Node) bool { return n.Name == e.owner })
		if e.reason == reasonJoiner && !hasJoined && e.owner != j.Name && now.Unix() < e.expiry {
			joiners = append(joiners, e)
		} else if e.reason == reasonNode && slices.Contains(servers, e.addr) && !slices.Contains(collectAddresses(next), e.addr) {
			next = append(next, e)
		}
	}
	for _, addr := range j.Addrs {
		joiners = append(joiners, allowance{addr.Unmap().WithZone(""), reasonJoiner, j.Name, now.Add(joinerLifetime).Unix()})
	}
	next = append(next, joiners[max(len(joiners)-maxJoinerEntries, 0):]...)
	return slices.DeleteFunc(next, func(e allowance) bool { return !e.addr.IsValid() })
}

// StartAllowlist writes a list of the servers, unless the appliance has written one.
func StartAllowlist(servers []netip.Addr) error {
	if len(readAllowlist(AllowlistFile)) > 0 {
		return nil
	}
	var list []allowance
	for _, addr := range servers {
		list = append(list, allowance{addr: addr, reason: reasonNode, owner: "-"})
	}
	return writeAllowlist(AllowlistFile, list)
}

// readAllowlist skips whatever it cannot read.
func readAllowlist(file string) (list []allowance) {
	text, _ := atomicfile.Read(file, maxAllowlistBytes)
	for line := range strings.Lines(string(text)) {
		var e allowance
		var addr string
		_, _ = fmt.Sscan(line, &addr, &e.reason, &e.owner, &e.expiry) // AppliedAllowlistFile has only addresses
		if e.addr.UnmarshalText([]byte(addr)) == nil && e.addr.IsValid() {
			list = append(list, e)
		}
	}
	return list
}

func writeAllowlist(file string, list []allowance) error {
	var text []byte
	for _, e := range list {
		text = fmt.Appendln(text, e.addr, e.reason, e.owner, e.expiry)
	}
	return atomicfile.Put(file, text, 0o644)
}

// collectAddresses returns the distinct addresses of a list, in order.
func collectAddresses(list []allowance) (addrs []netip.Addr) {
	for _, e := range list {
		addrs = append(addrs, e.addr)
	}
	slices.SortFunc(addrs, netip.Addr.Compare)
	return slices.Compact(addrs)
}

// isApplied reports whether systemd has a list's addresses, or this machine has no filter.
func isApplied(file, appliedFile string) bool {
	if _, err := atomicfile.Read(appliedFile, maxAllowlistBytes); errors.Is(err, fs.ErrNotExist) {
		return true
	}
	return slices.Equal(collectAddresses(readAllowlist(file)), collectAddresses(readAllowlist(appliedFile)))
}
