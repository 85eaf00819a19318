package lab

import (
	"fmt"
	"net"
	"sync/atomic"

	"github.com/sotto-edge/sotto/test/lab/netns"
)

// ClientSubnet has the addresses of ListenAsClient. They are on no interface, so other clients do not
// gather them as ICE candidates.
const ClientSubnet = "198.18.254.0/24"

var clientCount atomic.Uint32

// ListenAsClient returns a media socket at an address that recent calls have not used. A node blames
// itself only if clients at several addresses fail to reach it.
func ListenAsClient() (net.PacketConn, error) {
	if !netns.Inside() {
		return nil, errNeedsNamespaces
	}
	if err := runIP(nil, "route replace local "+ClientSubnet+" dev lo"); err != nil {
		return nil, err
	}
	return net.ListenPacket("udp4", fmt.Sprintf("198.18.254.%d:0", 1+clientCount.Add(1)%250))
}

// CutFromClients keeps clients from reaching the machine's media and TURN ports, as the loss of its
// public address does. The other nodes, the database and the load balancer still reach it. Heal
// undoes it.
//
// Clients share the balancer's address, so ICE-TCP and TURN over TCP are recognized by STUN's magic
// cookie (RFC 8489 §5). TURN over TLS passes.
func (m *Machine) CutFromClients() error {
	return m.Filter(
		fmt.Sprintf("-A INPUT -s %s,%s -p udp -j DROP", netns.Address, ClientSubnet),
		fmt.Sprintf("-A INPUT -s %s -p tcp -m string --algo bm --hex-string |2112a442| --from 40 --to 80 -j DROP", netns.Address))
}
