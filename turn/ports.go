package turn

import (
	"errors"
	"math/rand/v2"
	"net/netip"
	"syscall"
)

// randomPorts is how many ports are drawn at random before the range is searched in order.
const randomPorts = 64

var errNoPort = errors.New("turn: no free relay port")

// portSearch looks for a free relay port on one address.
type portSearch struct {
	server *Server
	addr   netip.Addr
	tcp    bool
	listen func(netip.AddrPort) error
}

// open binds the wanted port, or for 0 any free one.
func (p portSearch) open(wanted uint16, even bool) error {
	try := func() error {
		switch {
		case wanted == 0:
			return p.search(even)
		case wanted < p.server.cfg.FirstPort || wanted > p.server.cfg.LastPort:
			return errNoPort
		}
		return p.listen(netip.AddrPortFrom(p.addr, wanted))
	}
	err := try()
	if errors.Is(err, errNoPort) || errors.Is(err, syscall.EADDRINUSE) { // the sockets of ended allocations are closed in the background
		p.server.flows.finishTasks()
		err = try()
	}
	return err
}

func (p portSearch) search(even bool) error {
	if !even {
		return p.scan(func(uint16) bool { return true })
	}
	// The client may also want to reserve the next port.
	err := p.scan(func(port uint16) bool { return port%2 == 0 && port < p.server.cfg.LastPort && p.isFree(port+1) })
	if errors.Is(err, errNoPort) {
		err = p.scan(func(port uint16) bool { return port%2 == 0 })
	}
	return err
}

// scan tries the ports that suit, in an order that cannot be guessed (RFC 8656 §21.2.3).
func (p portSearch) scan(suits func(uint16) bool) error {
	span, offset := int(p.server.cfg.LastPort)-int(p.server.cfg.FirstPort)+1, 0
	for i := range randomPorts + span {
		if offset = (offset + 1) % span; i < randomPorts {
			offset = rand.IntN(span)
		}
		at := netip.AddrPortFrom(p.addr, p.server.cfg.FirstPort+uint16(offset))
		if p.server.network.relays.findBound(relayKey{at, p.tcp}) != nil || !suits(at.Port()) {
			continue
		}
		// Other errors, such as a lack of file descriptors, would recur on every port.
		if err := p.listen(at); err == nil || i >= randomPorts && !errors.Is(err, syscall.EADDRINUSE) {
			return err
		}
	}
	return errNoPort
}

func (p portSearch) isFree(port uint16) bool {
	c, err := p.server.cfg.ListenPeers(netip.AddrPortFrom(p.addr, port))
	return err == nil && c.Close() == nil
}
