package provision

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// pinAddress returns the address at which other nodes reach a new member. It stores a detected one,
// because the database's servers cannot follow a change. It fails if cluster.listen is in use.
func pinAddress(ctx context.Context, cfg config.Cluster, doc *tomledit.Document, inviter netip.AddrPort) (netip.Addr, error) {
	if err := checkPortFree(ctx, cfg.Listen); err != nil {
		return netip.Addr{}, fmt.Errorf("cluster.listen: %w; stop the program that `ss -tulnp` names, or pass --set cluster.listen=:PORT", err)
	}
	if cfg.Advertise != "" {
		host, _ := hostaddr.SplitEntry(cfg.Advertise)
		addr, err := netip.ParseAddr(host)
		return addr.Unmap(), err
	}
	var candidates []netip.Addr
	if listen, err := netip.ParseAddrPort(cfg.Listen); err == nil && !listen.Addr().IsUnspecified() {
		candidates = append(candidates, listen.Addr())
	}
	if conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(inviter)); err == nil && inviter.IsValid() { // sends nothing
		defer conn.Close()
		candidates = append(candidates, conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr())
	}
	if candidates = append(candidates, hostaddr.ListLAN()...); len(candidates) == 0 {
		return netip.Addr{}, errors.New("cannot detect the address at which other nodes reach this one: pass it with --set cluster.advertise=ADDRESS")
	}
	addr := candidates[0].Unmap()
	return addr, doc.Set("cluster.advertise", addr.String())
}

// checkPorts returns an error if another program has a port of a new configuration.
func (n Node) checkPorts(l Layout) (err error) {
	var running *config.Config
	if _, isRunning := dirlock.ReadInstance(l.DataDir); isRunning {
		current, err := n.Load()
		if err != nil {
			return nil // its ports are unknown, and a join may be what repairs the file
		}
		running = &current.Config
	}
	for _, problem := range n.FindTakenPorts(l.Config, running, l.DataDir) {
		err = errors.Join(err, fmt.Errorf("%s: %s", problem.Key, problem.What))
	}
	return err
}

func checkPortFree(ctx context.Context, address string) error {
	tcp, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer tcp.Close()
	udp, err := new(net.ListenConfig).ListenPacket(ctx, "udp", address)
	if err != nil {
		return err
	}
	return udp.Close()
}

// openHealthChecks moves the admin listener from loopback to the node's address, where a load balancer
// reaches /readyz. It does not expose the listener on a public address.
func (p *machinePlan) openHealthChecks(l Layout, doc *tomledit.Document) error {
	listen, err := netip.ParseAddrPort(l.Config.Server.AdminListen)
	if err != nil || !listen.Addr().IsLoopback() || hostaddr.IsPublic(p.machine.Addr) {
		return nil
	}
	address := netip.AddrPortFrom(p.machine.Addr, listen.Port()).String()
	probe, err := net.Listen("tcp", address)
	if err != nil {
		return fmt.Errorf("open the admin listener for the load balancer's health checks: %w; pass --set server.admin_listen=ADDRESS:PORT", err)
	}
	fmt.Fprintf(p.node.Out, "server.admin_listen becomes %s, for the load balancer's health checks.\n", address)
	if len(l.Config.Server.AdminAllow) == 0 { // a cloud's NAT may map a public address to this one
		networks := listInternalNetworks(p.machine.Addr)
		fmt.Fprintf(p.node.Out, "server.admin_allow becomes %v. Add any other address from which the balancer checks.\n", networks)
		err = doc.Set("server.admin_allow", networks)
	}
	return errors.Join(err, probe.Close(), doc.Set("server.admin_listen", address))
}

// listInternalNetworks returns the private networks (RFC 1918, RFC 4193), and the neighborhood of a node
// that is in none of them.
func listInternalNetworks(node netip.Addr) []string {
	networks := []string{"10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"}
	if !node.IsPrivate() {
		networks = append(networks, netip.PrefixFrom(node, node.BitLen()/2).Masked().String())
	}
	return networks
}

func parseClusterName(cfg config.Config) string {
	u, _ := url.Parse(cfg.Server.URL) // it has been validated
	return strings.TrimSuffix(u.Hostname(), ".")
}

// replaceClusterName replaces the cluster's name in media.public_addresses by the addresses that it has
// now, because it will soon lead to any node.
func (p *machinePlan) replaceClusterName(ctx context.Context, l Layout, doc *tomledit.Document) error {
	name := parseClusterName(l.Config)
	entries, changed, err := replaceName(l.Config.Media.PublicAddresses, name, p.Virtual, func() ([]netip.Addr, error) { return hostaddr.LookUpHost(ctx, name) })
	if err != nil {
		return fmt.Errorf("media.public_addresses: %w; pass this node's own with --set media.public_addresses=ADDRESS", err)
	}
	if !changed {
		return nil
	}
	fmt.Fprintf(p.node.Out, "media.public_addresses becomes %v, because %s will lead to any node.\n", entries, name)
	return doc.Set("media.public_addresses", entries)
}

// replaceName also drops the virtual address.
func replaceName(entries []string, name string, virtual netip.Addr, lookUp func() ([]netip.Addr, error)) (result []string, changed bool, _ error) {
	result = []string{}
	for _, entry := range entries {
		replacements := []string{entry}
		if _, notAddress := netip.ParseAddr(entry); notAddress != nil && strings.EqualFold(strings.TrimSuffix(entry, "."), name) {
			addrs, err := lookUp()
			if replacements = nil; err != nil {
				return nil, false, err
			}
			for _, addr := range addrs {
				replacements = append(replacements, addr.String())
			}
		}
		for _, r := range replacements {
			if r != virtual.String() && !slices.Contains(result, r) {
				result = append(result, r)
			}
		}
	}
	return result, !slices.Equal(result, entries), nil
}

// findPublicAddress sets media.public_addresses on a joining node that is behind a NAT like the inviting one.
func (p *machinePlan) findPublicAddress(ctx context.Context, l Layout, doc *tomledit.Document, in Invitation) error {
	if doc.Get("media.public_addresses") != nil {
		return nil
	}
	inviter := strings.Fields(strings.Trim(fmt.Sprint(in.parseConfig().Get("media.public_addresses")), "[]"))
	own, err := askPublicAddress(inviter, hostaddr.ListLAN(), func(server netip.Addr) ([]netip.Addr, error) {
		return hostaddr.QuerySTUN(ctx, netip.AddrPortFrom(server, uint16(l.Config.Media.Port)).String())
	})
	if err != nil || !own.IsValid() {
		return err
	}
	fmt.Fprintf(p.node.Out, "This node's public address is %s.\n", own)
	return doc.Set("media.public_addresses", []string{own.String()})
}

// askPublicAddress asks the inviting node's public address by STUN. It returns the zero value if this
// node needs no setting.
func askPublicAddress(inviter []string, local []netip.Addr, query func(server netip.Addr) ([]netip.Addr, error)) (netip.Addr, error) {
	isPublic := func(a netip.Addr) bool { return a.Is4() && hostaddr.IsPublic(a) }
	for _, entry := range inviter {
		host, port := hostaddr.SplitEntry(entry)
		server, _ := netip.ParseAddr(host)
		if !isPublic(server) || slices.ContainsFunc(local, isPublic) {
			continue
		}
		if port == 0 {
			if found, err := query(server); err == nil && isPublic(found[0]) && found[0] != server {
				return found[0], nil
			}
		}
		return netip.Addr{}, errors.New("this node is behind a NAT, and clients need its own public address: pass it with --set media.public_addresses=ADDRESS (docs/operate/cluster.md#public-addresses)")
	}
	return netip.Addr{}, nil
}

// printNextSteps says how to add nodes, and what to change in the network.
func (p *clusterPlan) printNextSteps(l Layout) {
	if p.isMember {
		fmt.Fprintln(p.node.Out, "This node is set up and running.")
		return
	}
	name, ports := parseClusterName(l.Config), "TCP and UDP "+formatPort(l.Config.Cluster.Listen)
	if p.Database != nil {
		ports += fmt.Sprintf(", TCP %d to %d", dbcluster.PostgresPort, dbcluster.EtcdPeerPort)
	}
	if p.Virtual.IsValid() {
		ports += ", VRRP (IP protocol 112)"
	}
	fmt.Fprintf(p.node.Out, "\nThis server is the first node. Next:\n\n1. Allow these between the nodes: %s.\n   Then run this on two further machines:\n", ports)
	fmt.Fprintf(p.node.Out, "     ssh root@%s %s setup invite | %[2]s setup join\n", p.machine.Addr, p.node.Edition)
	if p.Virtual.IsValid() {
		record := "A"
		if p.Virtual.Is6() {
			record = "AAAA"
		}
		fmt.Fprintf(p.node.Out, "2. Replace the DNS records of the cluster's name by this one, or let your NAT forward its TCP ports there:\n     %s. %s %s\n", name, record, p.Virtual)
		return
	}
	fmt.Fprintf(p.node.Out, `2. Create a TCP load balancer with all nodes as its targets:
     Forward        TCP %s and 80, without TLS termination and without affinity
     Health check   HTTPS, port %s, path /readyz, without verifying the certificate
     Client address preserved; otherwise turn on the PROXY protocol, and set server.tcp_proxies
`, formatPort(l.Config.Server.Listen), formatPort(l.Config.Server.AdminListen))
	if listen, err := netip.ParseAddrPort(l.Config.Server.AdminListen); err == nil && listen.Addr().IsLoopback() {
		fmt.Fprintln(p.node.Out, "   Before the joins, set server.admin_listen to an internal address that the balancer reaches, and restart.")
	}
	fmt.Fprintf(p.node.Out, "3. Replace the DNS records of %s by the balancer's. Clients still send UDP %d to each node.\n", name, l.Config.Media.Port)
}

func formatPort(listen string) string {
	_, port, _ := net.SplitHostPort(listen) // it has been validated
	return port
}
