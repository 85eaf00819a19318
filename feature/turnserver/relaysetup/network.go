package relaysetup

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

const (
	dnsTimeout  = 10 * time.Second
	addressFlag = "--set media.public_addresses=ADDRESS"
)

// selectAddress makes the host the public address of a new configuration if DNS shows a NAT.
func (p *plan) selectAddress(ctx context.Context) error {
	if len(p.relay.TURN.ListFloating()) > 0 {
		p.checkFloatingName(ctx)
		return nil
	}
	if public := p.relay.Media.PublicAddresses; len(public) > 0 {
		p.report("Address", "%s, from media.public_addresses", strings.Join(public, ", "))
		return nil
	}
	local, err := hostaddr.ListAssigned()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, dnsTimeout)
	defer cancel()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", p.Host)
	if err != nil {
		return fmt.Errorf("%w\nCreate a DNS record that points %s at this machine's public address, or pass %s", err, p.Host, addressFlag)
	}
	switch own, forwarded := classifyAddresses(found, local); {
	case forwarded.IsValid() && p.isNew:
		p.setValue("media.public_addresses", []any{p.Host})
		p.report("Address", "%s is not on this machine, so a NAT must forward the ports below unchanged", forwarded)
	case forwarded.IsValid():
		p.report("Address", "%s is not on this machine; behind a NAT, run setup again with %s", forwarded, addressFlag)
	case own.IsValid():
		p.report("Address", "%s, on this machine", own)
	default:
		p.report("Address", "%s has no public address here; behind a NAT, run setup again with %s", p.Host, addressFlag)
	}
	return nil
}

// classifyAddresses returns a public address of the name that this machine has, and one that a NAT must
// forward. If the machine has one address of a family, the others belong to further relays.
func classifyAddresses(found []netip.Addr, local []netip.Prefix) (own, forwarded netip.Addr) {
	for _, a := range found {
		a = a.Unmap()
		isLocalSibling := func(b netip.Addr) bool { return b.Unmap().Is4() == a.Is4() && hostaddr.Contains(local, b.Unmap()) }
		switch {
		case a.IsLoopback():
		case hostaddr.Contains(local, a) && !a.IsPrivate():
			own = a
		case !slices.ContainsFunc(found, isLocalSibling):
			forwarded = a
		}
	}
	return own, forwarded
}

func bracketHost(host string) string { return strings.TrimSuffix(net.JoinHostPort(host, ""), ":") }

func isPortTaken(address string) bool {
	return errors.Is(doctor.Here{}.ListenTCP(address), syscall.EADDRINUSE)
}

// findLoopbackAddress returns the first free TCP address from a port on.
func findLoopbackAddress(port int) string {
	for ; ; port++ {
		if address := fmt.Sprint("127.0.0.1:", port); !isPortTaken(address) {
			return address
		}
	}
}

func describePorts(cfg config.Config) string {
	var ports []string
	for _, e := range listEndpoints(cfg.TURN, true) {
		ports = append(ports, e.port+"/"+e.transport)
	}
	if usesACME(cfg) {
		ports = append(ports, "80/tcp")
	}
	return fmt.Sprintf("%s and %d-%d/udp", strings.Join(slices.Compact(ports), ", "), cfg.TURN.FirstPort, cfg.TURN.LastPort)
}
