package membership

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// clusterSockets are the TCP port of the links and the UDP port of gossip, which have one number.
type clusterSockets struct {
	tcp *net.TCPListener
	udp *net.UDPConn
}

func (s clusterSockets) port() uint16 { return uint16(s.tcp.Addr().(*net.TCPAddr).Port) }

func (s clusterSockets) close() error { return errors.Join(s.tcp.Close(), s.udp.Close()) }

// CheckPort returns an error if cluster.listen cannot be opened.
func CheckPort(listen string) error {
	s, err := listenCluster(listen)
	if err != nil {
		return err
	}
	return s.close()
}

// listenCluster opens the sockets of cluster.listen.
func listenCluster(listen string) (s clusterSockets, err error) {
	addr, err := net.ResolveTCPAddr("tcp", listen)
	for try := 0; err == nil; try++ {
		if s.tcp, err = hostaddr.ListenTCP(listen); err != nil {
			break
		}
		if s.udp, err = hostaddr.ListenUDPBeside(s.tcp); err == nil {
			return s, nil
		}
		s.tcp.Close()
		if addr.Port == 0 && try < 10 { // the free TCP port was taken for UDP
			err = nil
		}
	}
	return clusterSockets{}, fmt.Errorf("cluster.listen: %w (run `sotto doctor` for details)", err)
}

// findAdvertisedAddress returns the address at which other nodes reach cluster.listen. If port is 0, it
// is taken from the configuration.
func findAdvertisedAddress(cfg config.Cluster, port uint16, peers []netip.AddrPort, floating []netip.Addr) (netip.AddrPort, error) {
	listen, err := net.ResolveTCPAddr("tcp", cfg.Listen)
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("cluster.listen: %w", err)
	}
	if port == 0 {
		port = uint16(listen.Port)
	}
	addr, _ := netip.ParseAddr(cfg.Advertise)
	if withPort, err := netip.ParseAddrPort(cfg.Advertise); err == nil {
		addr = withPort.Addr()
		if withPort.Port() != 0 {
			port = withPort.Port()
		}
	}
	if bound := listen.AddrPort().Addr().Unmap(); !addr.IsValid() && !bound.IsUnspecified() {
		addr = bound
	}
	if !addr.IsValid() {
		if addr, err = detectClusterAddress(peers, floating); err != nil {
			return netip.AddrPort{}, fmt.Errorf("cannot detect this node's address; set cluster.advertise: %w", err)
		}
	}
	return netip.AddrPortFrom(addr.Unmap(), port), nil
}

// detectClusterAddress returns the source address of the route to a peer, or else the first local
// address, preferring IPv4 and avoiding loopback. It is never a floating one.
func detectClusterAddress(peers []netip.AddrPort, floating []netip.Addr) (netip.Addr, error) {
	for _, peer := range peers {
		if c, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(peer)); err == nil { // sends nothing
			source := c.LocalAddr().(*net.UDPAddr).AddrPort().Addr()
			if c.Close(); !slices.Contains(floating, source.Unmap()) {
				return source, nil
			}
		}
	}
	local, err := hostaddr.ListUsable()
	if err != nil {
		return netip.Addr{}, err
	}
	var v4, v6 netip.Addr
	hostaddr.Pick(&v4, &v6, nil, slices.DeleteFunc(local, func(p netip.Prefix) bool { return slices.Contains(floating, p.Addr()) }))
	switch {
	case v6.IsValid() && (!v4.IsValid() || v4.IsLoopback() && !v6.IsLoopback()):
		return v6, nil
	case v4.IsValid():
		return v4, nil
	}
	return netip.Addr{}, errors.New("this machine has no IP address")
}

// Names of the cluster's sockets in the inheritance of a successor.
const (
	inheritedClusterTCP = "cluster tcp"
	inheritedClusterUDP = "cluster udp"
)

// openClusterSockets takes the cluster's sockets from the predecessor, or else opens them.
func openClusterSockets(inherited *upgrade.Sockets, listen string) (s clusterSockets, err error) {
	tcp, udp := inherited.Take(inheritedClusterTCP), inherited.Take(inheritedClusterUDP)
	if len(tcp) == 0 || len(udp) == 0 {
		return listenCluster(listen)
	}
	defer tcp[0].Close()
	defer udp[0].Close()
	listener, listenErr := net.FileListener(tcp[0])
	conn, connErr := net.FilePacketConn(udp[0])
	s.tcp, _ = listener.(*net.TCPListener)
	s.udp, _ = conn.(*net.UDPConn)
	if s.tcp == nil || s.udp == nil {
		return s, errors.Join(errors.New("the inherited cluster sockets are unusable"), listenErr, connErr)
	}
	return s, nil
}

// ListSockets returns the sockets that a successor inherits, by name.
func (n *Node) ListSockets() map[string]syscall.Conn {
	return map[string]syscall.Conn{inheritedClusterTCP: n.sockets.tcp, inheritedClusterUDP: n.sockets.udp}
}
