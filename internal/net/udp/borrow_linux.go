package udp

import (
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

// loan is the descriptor of another socket. It is only used while that cannot be closed: a duplicate
// would keep the port bound.
type loan struct {
	raw  syscall.RawConn
	send func(fd uintptr) // bound once, so that sending does not allocate
}

// borrowSocket returns a Socket that sends on the descriptor of raw, or with nil on that of owner.
func borrowSocket(owner *Socket, raw syscall.RawConn, local netip.AddrPort) *Socket {
	s := &Socket{fd: owner.fd, inet6: owner.inet6, pinned: owner.pinned, features: owner.features, counters: owner.counters}
	s.gso.Store(owner.gso.Load())
	if raw != nil {
		if wildcard(local) {
			return nil
		}
		s.inet6, s.pinned = local.Addr().Is6(), local.Addr()
		s.loan = &loan{raw, func(fd uintptr) {
			s.fd = int(fd)
			s.sendRuns()
		}}
		// A round's packets leave at once. Control fails only if the socket is closed, and so does sending.
		_ = raw.Control(func(fd uintptr) { setBuffer(int(fd), unix.SO_SNDBUFFORCE, unix.SO_SNDBUF, owner.features.SendBuffer) })
	}
	s.tx.init()
	return s
}

// send hands the queued runs to the kernel and leaves the arena as it is.
func (s *Socket) send() {
	if s.loan == nil {
		s.sendRuns()
	} else if s.loan.raw.Control(s.loan.send) != nil {
		s.counters.sendErrors.Add(uint64(s.tx.queue))
		s.tx.queue = 0
	}
}
