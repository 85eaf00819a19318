package udp

import (
	"net/netip"
	"syscall"
)

// Senders lets the owner of a Socket send batches from other sockets too. They count in its Stats.
type Senders struct {
	owner  *Socket
	byPort map[Port]*Socket
}

// A Port is an open UDP socket. It is bound to one address unless it is the owner's.
type Port interface{ LocalAddr() netip.AddrPort }

// NewSenders returns the senders of a socket's owner.
func NewSenders(owner *Socket) *Senders { return &Senders{owner: owner, byPort: map[Port]*Socket{}} }

// Find returns the sender for a port, or nil if it can have none. Only Reserve and Commit may be called on it.
// Its buffer is not the owner's, so it can copy from a reservation of the owner.
func (s *Senders) Find(port Port) *Socket {
	sender, known := s.byPort[port]
	if known {
		return sender
	}
	if port.LocalAddr() == s.owner.LocalAddr() {
		sender = borrowSocket(s.owner, nil, port.LocalAddr())
	} else if conn, ok := port.(syscall.Conn); ok {
		if raw, err := conn.SyscallConn(); err == nil {
			sender = borrowSocket(s.owner, raw, port.LocalAddr())
		}
	}
	s.byPort[port] = sender
	return sender
}

// Flush sends what is queued.
func (s *Senders) Flush() {
	for _, sender := range s.byPort {
		if sender != nil {
			sender.Flush()
		}
	}
}
