package relaysetup

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/keepalived"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// addressTimeout bounds the wait for keepalived, which listens for another holder before it takes an address.
const addressTimeout = 15 * time.Second

// selectFloating applies --floating-address, and decides whether keepalived moves the addresses.
func (p *plan) selectFloating(ctx context.Context) error {
	if p.Floating != (hostaddr.Floating{}) {
		p.setValue("turn.floating_address", p.Floating.String())
		if err := p.validate(); err != nil {
			return err
		}
	}
	p.usesKeepalived = !p.NoKeepalived && len(p.relay.TURN.ListFloating()) > 0 && (p.Floating != hostaddr.Floating{} || keepalived.IsInstalledForRelay())
	if err := p.checkKeepalived(); err != nil || !p.usesKeepalived {
		return err
	}
	for _, addr := range hostaddr.ListLocal([]hostaddr.Floating{p.Floating}) {
		if !keepalived.HoldsForRelay(addr) {
			if err := keepalived.CheckUnused(ctx, addr); err != nil {
				return err
			}
		}
	}
	return nil
}

// readPrevious returns the installed configuration, or the zero value if that is invalid.
func (p *plan) readPrevious() config.Config {
	cfg, _ := config.Load(systemd.RelayConfigFile, p.previous)
	return cfg
}

func (p *plan) checkKeepalived() error {
	if !p.usesKeepalived {
		return nil
	}
	return errors.Join(keepalived.NewRelay(p.relay.TURN, dataDir, unitGroup).Check(), keepalived.CheckPackages(hostaddr.ListLocal(p.relay.TURN.ListFloating())[0]))
}

// installKeepalived makes keepalived follow the plan, and reports the floating addresses.
func (p *plan) installKeepalived(ctx context.Context) error {
	var err error
	mover := "your cloud must assign it, and add it to an interface"
	if p.usesKeepalived {
		mover, err = "keepalived moves it", keepalived.NewRelay(p.relay.TURN, dataDir, unitGroup).Install(ctx)
	} else {
		err = keepalived.RemoveForRelay(ctx)
	}
	if err != nil {
		return err
	}
	if own := p.relay.TURN.FloatingAddress; own != "" {
		p.report("Floating", "%s; %s", own, mover)
	}
	for _, other := range p.relay.TURN.StandbyFor {
		p.report("Standby for", "%s; %s", other, mover)
	}
	return nil
}

// awaitFloating waits until keepalived has assigned a new floating address, and then has the relay ask its CA
// again, which could not reach the address before.
func (p *plan) awaitFloating(ctx context.Context) error {
	if !p.usesKeepalived || p.Floating == (hostaddr.Floating{}) {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, addressTimeout)
	defer cancel()
	for local, _ := hostaddr.ListUsable(); p.Floating.SelectAssigned(local) != p.Floating; local, _ = hostaddr.ListUsable() {
		if !run.Sleep(limited, 200*time.Millisecond) {
			p.report("", "this machine does not have the address yet; see `sotto-turn ctl turn status`")
			return nil
		}
	}
	if !usesACME(p.relay) {
		return nil
	}
	forgetIssuanceError()
	return systemd.Control(ctx, "reload", systemd.RelayUnit)
}

// checkFloatingName says so if the host does not lead to a floating address yet.
func (p *plan) checkFloatingName(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, dnsTimeout)
	defer cancel()
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", p.Host) // a failure has the same remedy
	if !slices.ContainsFunc(found, p.relay.TURN.IsFloating) {
		p.report("Address", "point %s at %s, because only the calls at that address can move", p.Host, p.relay.TURN.ListFloating()[0].ListMappings()[0].Public)
	}
}

// describeClusterPorts returns what the relays' firewalls must let pass between them.
func (p *plan) describeClusterPorts() string {
	_, port, _ := net.SplitHostPort(p.relay.Cluster.Listen)
	if p.usesKeepalived {
		return fmt.Sprintf("between the relays only, open %s/tcp, %[1]s/udp and VRRP (IP protocol 112)", port)
	}
	return fmt.Sprintf("between the relays only, open %s/tcp and %[1]s/udp", port)
}
