// Package meetingrelay connects a TURN server to the meetings of its node, and in a cluster to the TURN
// servers of the other nodes. Start with [Link].
package meetingrelay

import (
	"cmp"
	"context"
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/turnserver"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/tunnel"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/relay"
)

// credentialTTL is how long a participant's TURN credentials can create allocations. Existing
// allocations outlive it.
const credentialTTL = 12 * time.Hour

// Link is the source of the ICE servers of participants. It offers none until its server has started.
type Link struct {
	Server *turnserver.Server
	Public *hostaddr.Public

	node *sfu.Node
}

// AttachNode returns the media port of an SFU, for the start of the server. Call it before the node's
// cluster tasks start.
func (l *Link) AttachNode(node *sfu.Node) turnserver.MediaPort {
	l.node = node
	return mediaPort{node, l.Public}
}

// For implements signaling.ICEServers.
func (l *Link) For(_ context.Context, p signaling.Principal) ([]wire.ICEServer, error) {
	if l.Server.GetRunning() == nil {
		return nil, nil
	}
	c, err := l.Server.IssueMediaOnly(l.Server.FormatParticipant(p.Person(), p.Room), time.Now().Add(credentialTTL))
	if err != nil {
		return nil, err
	}
	return []wire.ICEServer{{URLs: l.Server.Describe().ClientURLs, Username: c.Username, Credential: c.Password}}, nil
}

// ForCandidates implements signaling.ICEServers. A single node has one server, so the client keeps it.
func (*Link) ForCandidates(signaling.Principal, []sfu.Candidate) []wire.ICEServer { return nil }

// mediaPort implements turnserver.MediaPort. Relayed packets reach the SFU within the process.
type mediaPort struct {
	node   *sfu.Node
	public *hostaddr.Public
}

func (m mediaPort) Port() uint16                            { return m.node.LocalAddr().Port() }
func (m mediaPort) ListAddresses() []netip.AddrPort         { return member.ListMediaAddresses(m.node) }
func (m mediaPort) RelayPort() relay.Shared                 { return m.node.RelayPort() }
func (m mediaPort) ReportClients(f turnserver.ClientFilter) { m.node.Guard(f) }

func (m mediaPort) SendThrough(server *turn.Server) {
	m.node.Carry(udp.Inside, mediaCarrier{server, m.public, m.Port()})
}

func (m mediaPort) Deliver(from, to netip.AddrPort, b []byte) bool {
	return m.node.Deliver(udp.Path{Remote: from, Local: to.Addr(), Way: udp.Inside}, b)
}

// mediaCarrier delivers the SFU's packets to the TURN server within the process.
type mediaCarrier struct {
	server *turn.Server
	public *hostaddr.Public
	port   uint16
}

// OpenTunnel implements tunnel.Opener.
func (c mediaCarrier) OpenTunnel(p udp.Path, senders *udp.Senders) tunnel.Tunnel {
	return c.server.OpenTunnel(p.Remote, c.findCandidate(p), senders)
}

// findCandidate returns the address from which the client expects a path's packets.
func (c mediaCarrier) findCandidate(p udp.Path) netip.AddrPort {
	return netip.AddrPortFrom(p.Local, cmp.Or(c.public.FindMediaPort(p.Local), c.port))
}
