package redundancy

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

const addressRemedy = "set media.public_addresses to the node's own address or to a STUN server, and point the cluster's name at the load balancer (docs/operate/cluster.md#public-addresses)"

// sharedSpace is not public either (RFC 6598 §7).
var sharedSpace = netip.MustParsePrefix("100.64.0.0/10")

func newAddressFault(format string, args ...any) *health.Fault {
	return &health.Fault{Kind: health.MediaAddressWrong, Subject: "addresses", Found: fmt.Sprintf(format, args...), Remedy: addressRemedy}
}

// CheckMediaName returns a fault if a member offers the cluster's name for media. With a port, the
// name can lead to one node.
func CheckMediaName(cfg config.Config, self node.ID) *health.Fault {
	name := getClusterName(cfg)
	isName := func(entry string) bool { return strings.EqualFold(strings.TrimSuffix(entry, "."), name) }
	if _, err := netip.ParseAddr(name); err == nil || !slices.ContainsFunc(cfg.Media.PublicAddresses, isName) {
		return nil
	}
	return newAddressFault("node %s offers the cluster's address %s for media", self, name)
}

// CheckSTUN returns a fault while a node lacks the address that it should learn by STUN.
func CheckSTUN(public *hostaddr.Public, self node.ID) *health.Fault {
	if !public.AwaitsSTUN() {
		return nil
	}
	fault := newAddressFault("no STUN server has told node %s its public address", self)
	fault.Remedy = "allow outbound UDP to the STUN servers in media.public_addresses; the log has the error"
	return fault
}

func getClusterName(cfg config.Config) string {
	u, err := url.Parse(cfg.Server.URL)
	if err != nil {
		return ""
	}
	return strings.TrimSuffix(u.Hostname(), ".")
}

// NewAddressCheck returns the check of the addresses that this node offers for media.
func NewAddressCheck(cfg config.Config, public *hostaddr.Public, getSelf func() node.Info, listNodes func() []node.Info) Check {
	var resolved atomic.Value // the last []netip.Addr of the cluster's name
	return func(ctx context.Context, r *Report) {
		view := addressView{self: getSelf(), nodes: listNodes(), public: public.ListForMedia()}
		if len(view.public) > 0 {
			ctx, cancel := context.WithTimeout(ctx, checkTimeout/2)
			defer cancel()
			if addrs, err := hostaddr.LookUpHost(ctx, getClusterName(cfg)); err == nil {
				resolved.Store(addrs)
			}
			view.cluster, _ = resolved.Load().([]netip.Addr)
			view.local, _ = hostaddr.ListAssigned() // doctor reports a failure
		}
		if fault := cmp.Or(CheckMediaName(cfg, view.self.ID), CheckSTUN(public, view.self.ID), view.findFault()); fault != nil {
			r.Obstacle = fault.Found
			r.addFault(*fault)
		}
	}
}

// addressView is what one node knows about the addresses in its cluster.
type addressView struct {
	self    node.Info
	nodes   []node.Info
	public  []netip.AddrPort // of media.public_addresses; port 0 unless the entry has one
	local   []netip.Prefix
	cluster []netip.Addr // of the host in server.url
}

func (v addressView) findFault() *health.Fault {
	if len(v.public) == 0 && len(v.self.Media) > 0 && !slices.ContainsFunc(v.self.Media, isPublicIPv4) {
		if peer := v.findPeer(func(n node.Info, at netip.AddrPort) bool { return n.Region == v.self.Region && isPublicIPv4(at) }); peer != "" {
			return newAddressFault("node %s offers no public address for media, although node %s does", v.self.ID, peer)
		}
	}
	for _, own := range v.public {
		addr := own.Addr()
		if hostaddr.Contains(v.local, addr) {
			continue
		}
		// A name may also list the nodes themselves, or lead to the only node of a region.
		isOtherRecord := func(_ node.Info, at netip.AddrPort) bool {
			return at.Addr() != addr && slices.Contains(v.cluster, at.Addr())
		}
		isInRegion := func(n node.Info, _ netip.AddrPort) bool { return n.Region == v.self.Region }
		if own.Port() == 0 && slices.Contains(v.cluster, addr) && v.findPeer(isOtherRecord) == "" && v.findPeer(isInRegion) != "" {
			return newAddressFault("node %s offers the cluster's address %s for media", v.self.ID, addr)
		}
		if peer := v.findPeer(func(_ node.Info, at netip.AddrPort) bool {
			return at.Addr() == addr && slices.Contains(v.self.Media, at)
		}); peer != "" {
			return newAddressFault("nodes %s and %s offer the same address %s for media", min(v.self.ID, peer), max(v.self.ID, peer), addr)
		}
	}
	return nil
}

// findPeer returns another running node with a matching media address, or "".
func (v addressView) findPeer(matches func(node.Info, netip.AddrPort) bool) node.ID {
	for _, n := range v.nodes {
		if n.ID != v.self.ID && n.Reachable() && slices.ContainsFunc(n.Media, func(at netip.AddrPort) bool { return matches(n, at) }) {
			return n.ID
		}
	}
	return ""
}

func isPublicIPv4(at netip.AddrPort) bool {
	a := at.Addr()
	return a.Is4() && a.IsGlobalUnicast() && !a.IsPrivate() && !sharedSpace.Contains(a)
}
