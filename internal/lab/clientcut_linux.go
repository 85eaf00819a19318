package lab

import (
	"fmt"

	"github.com/sotto-edge/sotto/internal/lab/netns"
)

// CutFromClients keeps clients from reaching the machine's media and TURN ports, as the loss of its
// public address does. The other nodes, the database and the load balancer still reach it. Heal
// undoes it.
//
// Clients share the balancer's address, so ICE-TCP and TURN over TCP are recognized by STUN's magic
// cookie (RFC 8489 §5). TURN over TLS passes.
func (m *Machine) CutFromClients() error {
	return m.Filter(
		fmt.Sprintf("-A INPUT -s %s -p udp -j DROP", netns.Address),
		fmt.Sprintf("-A INPUT -s %s -p tcp -m string --algo bm --hex-string |2112a442| --from 40 --to 80 -j DROP", netns.Address))
}
