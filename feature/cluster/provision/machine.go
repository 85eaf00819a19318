package provision

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster/dbsetup"
	"github.com/sotto-edge/sotto/feature/cluster/keepalived"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// markerFile exists on the nodes of a cluster that CreateCluster has made. In any other cluster, the
// operator starts a node after its join.
const markerFile = "/etc/sotto/.setup-cluster"

// machineSetup is what the machines of a cluster run beside the appliance.
type machineSetup struct {
	Database *dbsetup.Cluster `json:"database,omitempty"` // nil: the operator's own
	Virtual  netip.Addr       `json:"virtual"`            // zero: a load balancer
	Removed  []netip.Addr     `json:"removed"`            // addresses of former members
}

// machinePlan is a machineSetup that has been checked for this machine. A nil plan does nothing.
type machinePlan struct {
	machineSetup
	node    Node
	machine dbsetup.Machine
}

func (n Node) formatUnit() string { return n.Edition.String() + ".service" }

func (n Node) requireUnit(ctx context.Context) error {
	if os.Geteuid() != 0 {
		return errors.New("run this command as root")
	}
	if filepath.Clean(n.ConfigFile) != systemd.ConfigFile || !systemd.IsBooted() || systemd.Control(ctx, "cat", n.formatUnit()) != nil {
		return fmt.Errorf("this needs systemd, and the package %s with its configuration in %s; for other installations, see docs/reference/cluster.md#forming-a-cluster-by-hand", n.Edition, systemd.ConfigFile)
	}
	return nil
}

func (l Layout) isMember() bool { return pki.Exists(datadir.Cluster(l.DataDir)) }

// readRoster returns the address of this member, and those that only removed members have had.
func (l Layout) readRoster() (own netip.Addr, removed []netip.Addr, _ error) {
	dir := datadir.Cluster(l.DataDir)
	err := dirowner.Run(l.DataDir, func() error {
		identity, identityErr := pki.Load(dir)
		file, err := roster.Open(dir)
		if err := errors.Join(identityErr, err); err != nil {
			return err
		}
		state := file.State()
		for _, m := range state.Members {
			hasAddress := func(active roster.Member) bool { return active.Addr.Addr() == m.Addr.Addr() }
			if m.Key == identity.KeyID() {
				own = m.Addr.Addr()
			} else if !slices.ContainsFunc(state.Active(), hasAddress) {
				removed = append(removed, m.Addr.Addr())
			}
		}
		return nil
	})
	return own, removed, err
}

// checkNotMember refuses a member's address as the virtual one. A probe would not do, because the first
// node that is given a new virtual address takes it at once.
func (l Layout) checkNotMember(virtual netip.Addr) error {
	return dirowner.Run(l.DataDir, func() error {
		file, err := roster.Open(datadir.Cluster(l.DataDir))
		if err == nil && slices.ContainsFunc(file.State().Active(), func(m roster.Member) bool { return m.Addr.Addr() == virtual }) {
			return fmt.Errorf("another machine has the address %s: the virtual address must be a spare one", virtual)
		}
		return err
	})
}

// describeMachine returns the part of an invitation that a member's machine contributes.
func describeMachine(ctx context.Context, l Layout) (*machineSetup, error) {
	isBuiltin := dbcluster.IsConfigured(l.Config.Store.Database)
	if _, err := os.Lstat(markerFile); err != nil && !isBuiltin {
		return nil, nil
	}
	own, removed, err := l.readRoster()
	setup := &machineSetup{Virtual: hostaddr.ReadVirtual(), Removed: removed}
	if err != nil || !isBuiltin {
		return setup, err
	}
	if err := dbsetup.CheckRecoveryFinished(); err != nil {
		return nil, err
	}
	c, err := dbsetup.Load(ctx, own)
	if setup.Database = &c; err == nil && !c.IsCurrent() {
		err = errors.New("the key of the database's CA is unreadable: `sotto setup cluster` replaces it")
	}
	return setup, err
}

// planMachine checks that a joining machine can run what the others do, and completes its configuration.
func (n Node) planMachine(ctx context.Context, l Layout, doc *tomledit.Document, in Invitation, inviter netip.AddrPort) (*machinePlan, error) {
	if in.Machine == nil {
		return nil, nil
	}
	if err := n.requireUnit(ctx); err != nil {
		if in.Machine.Database == nil && !in.Machine.Virtual.IsValid() {
			return nil, nil // the operator starts this node
		}
		return nil, err
	}
	p := &machinePlan{machineSetup: *in.Machine, node: n}
	if region := doc.Get("cluster.region"); region != nil && region != in.parseConfig().Get("cluster.region") {
		p.Virtual = netip.Addr{} // VRRP does not span sites
	}
	if err := p.planNetwork(ctx, l, doc, inviter); err != nil {
		return nil, err
	}
	if !l.isMember() {
		if err := p.findPublicAddress(ctx, l, doc, in); err != nil {
			return nil, err
		}
	}
	var err error
	if p.Database != nil {
		err = p.machine.CheckJoin(ctx, *p.Database, p.Removed)
	}
	return p, errors.Join(err, keepalived.CheckPackages(p.Virtual))
}

// parseConfig returns the inviting node's configuration, whose syntax Join has checked.
func (in Invitation) parseConfig() *tomledit.Document {
	doc, _ := tomledit.Parse(in.Config.Content)
	return doc
}

// planNetwork selects this node's address, and checks it, the ports and the virtual address.
func (p *machinePlan) planNetwork(ctx context.Context, l Layout, doc *tomledit.Document, inviter netip.AddrPort) (err error) {
	p.machine = dbsetup.Machine{Out: p.node.Out}
	p.adoptProtection(l)
	if err := p.node.checkPorts(l); err != nil {
		return err
	}
	if l.isMember() {
		p.machine.Addr, _, err = l.readRoster()
		host, _ := hostaddr.SplitEntry(l.Config.Cluster.Advertise)
		if addr, notAddress := netip.ParseAddr(host); notAddress == nil { // the roster follows it at the next start
			p.machine.Addr = addr.Unmap()
		}
	} else {
		p.machine.Addr, err = pinAddress(ctx, l.Config.Cluster, doc, inviter)
		if p.machine.Addr.IsLoopback() {
			return fmt.Errorf("other nodes cannot reach the loopback address %s: pass another with --set cluster.advertise=ADDRESS", p.machine.Addr)
		}
	}
	if err != nil || !p.Virtual.IsValid() {
		return err
	}
	if p.machine.Addr == p.Virtual {
		return fmt.Errorf("%s is this node's own address: the virtual address must be a spare one", p.Virtual)
	}
	return keepalived.Check(p.Virtual)
}

// adoptProtection must be repeated once a joining node has its storage keys.
func (p *machinePlan) adoptProtection(l Layout) {
	if p != nil && l.isProtected() {
		p.machine.StoreCredential = l.storeCredential
	}
}

func (p *machinePlan) installClient(ctx context.Context) error {
	if p == nil || p.Database == nil {
		return nil
	}
	return p.machine.InstallClient(ctx, *p.Database)
}

// start starts a node that has joined. Its server of the database comes last, because the cluster must
// know the node by then.
func (p *machinePlan) start(ctx context.Context, l Layout) error {
	if p == nil {
		return nil
	}
	err := p.startNode(ctx, l, false)
	if err == nil {
		err = p.joinDatabase(ctx, l)
	}
	if err != nil {
		return fmt.Errorf("%w\nThe join is not finished. Fix the cause and run `sotto setup cluster` on this node to continue", err)
	}
	fmt.Fprintln(p.node.Out, p.node.Edition.RenameCommands("The node is running. `sotto ctl cluster status` says whether N+1 holds."))
	if !p.Virtual.IsValid() {
		fmt.Fprintf(p.node.Out, "Add %s to the load balancer.\n", p.machine.Addr)
	}
	return nil
}

func (p *machinePlan) startNode(ctx context.Context, l Layout, restart bool) error {
	if _, err := systemd.PutFiles(systemd.File{Path: markerFile, Content: "A join to this cluster also starts the node.\n"}); err != nil {
		return err
	}
	if p.Virtual.IsValid() { // it takes the address once the node is ready
		if err := keepalived.Install(ctx, p.Virtual, l.DataDir); err != nil {
			return errors.Join(err, systemd.EnableUnit(ctx, p.node.formatUnit(), restart))
		}
	}
	return systemd.EnableUnit(ctx, p.node.formatUnit(), restart)
}

// joinDatabase reads the removed members again, because a node may have taken one's address since the invitation.
func (p *machinePlan) joinDatabase(ctx context.Context, l Layout) error {
	if p.Database == nil {
		return nil
	}
	_, removed, err := l.readRoster()
	if err != nil {
		return err
	}
	return p.machine.Join(ctx, *p.Database, removed)
}
