package turnserver

import (
	"context"
	"log/slog"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/policy"
)

// addressPollInterval is how often the machine's addresses are listed.
const addressPollInterval = 2 * time.Second

// Info is what clients and other nodes need to know about a TURN server.
type Info struct {
	URLs                []string     // by address, because in a cluster the host name may lead to any node
	Addresses           []netip.Addr // of allocations, as clients know them
	FirstPort, LastPort uint16
	BehindNAT           bool

	ClientURLs []string `json:"-"` // by host name, if there is one
}

// network keeps a TURN server in step with the machine's local and public addresses.
type network struct {
	cfg       config.Config
	log       *slog.Logger
	public    *hostaddr.Public
	media     MediaPort // nil: there is no media port
	policies  []*policy.Peers
	listeners *listenerSet

	applied    turn.Addresses
	local      []netip.Prefix // as the policies last got them, like mediaAddrs
	mediaAddrs []netip.AddrPort
	issued     bool // ClientURLs were built with an ACME certificate
	info       atomic.Pointer[Info]
	cancel     context.CancelFunc
	running    sync.WaitGroup
}

// chooseAddresses returns the addresses for new allocations.
func (n *network) chooseAddresses(local []netip.Prefix) (a turn.Addresses) {
	a.Relay4, a.Relay6 = chooseRelayAddresses(n.cfg.TURN, n.public.List(), local)
	hostaddr.Pick(&a.Public4, &a.Public6, n.public.List(), nil)
	a.Additional = chooseAdditionalAddresses(a, parseAddrs(n.cfg.TURN.RelayAddresses), n.public.List(), local)
	a.Local = listLocalAddresses(local)
	a.Discovery = slices.DeleteFunc(n.listeners.findDiscoveryPairs(local), func(p turn.DiscoveryPair) bool {
		public := a.Public4
		if p.Primary.Addr().Is6() {
			public = a.Public6
		}
		return public.IsValid() && !hostaddr.Contains(local, public) // responses would name addresses behind the NAT
	})
	return a
}

// listLocalAddresses adds a cluster's virtual address while the machine has it, because clients call the media port there.
func listLocalAddresses(usable []netip.Prefix) []netip.Addr {
	if virtual := hostaddr.ReadVirtual(); virtual.IsValid() {
		if assigned, _ := hostaddr.ListAssigned(); hostaddr.Contains(assigned, virtual) {
			usable = append(slices.Clone(usable), netip.PrefixFrom(virtual, virtual.BitLen()))
		}
	}
	addrs := make([]netip.Addr, len(usable))
	for i, p := range usable {
		addrs[i] = p.Addr()
	}
	return addrs
}

// updatePolicies tells the peer policies which addresses are the machine's own, and reports whether
// they have changed.
func (n *network) updatePolicies(local []netip.Prefix) (changed bool) {
	var media []netip.AddrPort
	if n.media != nil {
		media = n.media.ListAddresses()
	}
	for _, p := range n.policies {
		p.Know(local, media)
	}
	changed = !slices.Equal(local, n.local) || !slices.Equal(media, n.mediaAddrs)
	n.local, n.mediaAddrs = local, media
	return changed
}

// start follows changes until stop.
func (n *network) start(server *turn.Server) {
	var ctx context.Context
	ctx, n.cancel = context.WithCancel(context.Background())
	n.running.Go(func() {
		for {
			select {
			case <-time.After(addressPollInterval):
				n.refresh(server)
			case <-ctx.Done():
				return
			}
		}
	})
}

func (n *network) stop() {
	if n.cancel != nil {
		n.cancel()
		n.running.Wait()
	}
}

func (n *network) refresh(server *turn.Server) {
	local, err := hostaddr.ListUsable()
	if err != nil {
		n.log.Debug("TURN keeps its addresses", "err", err)
		return
	}
	policiesChanged := n.updatePolicies(local)
	a := n.chooseAddresses(local)
	if !reflect.DeepEqual(a, n.applied) || n.issued != n.hasIssuedCertificate() {
		n.apply(server, a, local)
		n.log.Info("TURN addresses changed", "urls", n.info.Load().ClientURLs, "from4", a.Relay4, "from6", a.Relay6)
	} else if policiesChanged {
		server.SetAddresses(a) // applies the policies to the offloaded flows
	}
	n.listeners.update(server, local, a.Discovery, time.Now())
}

func (n *network) hasIssuedCertificate() bool {
	return n.listeners.cert.Status().Origin == tlscert.OriginACME
}

func (n *network) apply(server *turn.Server, a turn.Addresses, local []netip.Prefix) {
	for _, p := range n.policies {
		p.SetNAT(map[netip.Addr]netip.Addr{a.Public4: a.Relay4, a.Public6: a.Relay6})
	}
	server.SetAddresses(a)
	n.applied, n.issued = a, n.hasIssuedCertificate()
	cfg, ports := n.cfg.TURN, n.listeners.ports
	reachable := a
	if bound, _ := netip.ParseAddr(n.cfg.Media.BindAddress); bound.IsValid() && cfg.SharedPorts {
		reachable.Relay4 = bound.Unmap() // the only address at which the media port serves TURN
	}
	host := chooseURLHost(cfg.Listen, reachable)
	info := &Info{
		URLs:       dropDisabledURLs(cfg.TURNAccess, formatURLs(config.Config{}, host, clientPorts{plain: ports.plain}, false)),
		ClientURLs: dropDisabledURLs(cfg.TURNAccess, formatURLs(n.cfg, host, ports, n.issued)),
		FirstPort:  uint16(cfg.FirstPort), LastPort: uint16(cfg.LastPort),
	}
	for _, family := range [][2]netip.Addr{{a.Relay4, a.Public4}, {a.Relay6, a.Public6}} {
		switch bind, public := family[0], family[1]; {
		case !bind.IsValid():
		case public.IsValid():
			info.Addresses, info.BehindNAT = append(info.Addresses, public), info.BehindNAT || !hostaddr.Contains(local, public)
		default:
			info.Addresses = append(info.Addresses, bind)
		}
	}
	info.Addresses = append(info.Addresses, a.Additional...)
	n.info.Store(info)

	if !a.Relay4.IsValid() && cfg.DefaultAddressFamily == config.FamilyIPv4 {
		n.log.Warn(`TURN has no IPv4 address to relay from, so browsers get error 440; on an IPv6-only host, set turn.default_address_family = "ipv6"`)
	}
	if cfg.NATDiscoveryPort != 0 && len(a.Discovery) == 0 {
		n.log.Warn("turn.nat_discovery_port has no effect: TURN does not listen on two addresses of one family that are not behind a NAT")
	}
}

// chooseURLHost returns the address at which clients reach the server if it has no host name.
func chooseURLHost(listen string, a turn.Addresses) netip.Addr {
	explicit, _ := parseListenAddress(listen)
	for _, addr := range []netip.Addr{a.Public4, a.Public6, explicit, a.Relay4} {
		if addr.IsValid() {
			return addr
		}
	}
	return a.Relay6
}

// chooseDefaultFamily converts turn.default_address_family.
func chooseDefaultFamily(name string) turn.Family {
	return map[string]turn.Family{config.FamilyIPv6: turn.FamilyIPv6, config.FamilyClient: turn.FamilyClient}[name]
}
