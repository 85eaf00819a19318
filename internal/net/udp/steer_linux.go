package udp

import (
	"errors"

	"golang.org/x/sys/unix"
)

// Steer makes the kernel give datagrams of those peers to those of the sockets of s's group, and others by a hash of their source, as
// without it. It replaces what was asked for before. It returns how many peers it could take. It may be called from any goroutine
// before the socket is closed.
func (s *Socket) Steer(rows []Steered) (int, error) {
	for {
		taken, err := s.attachProgram(rows)
		if !errors.Is(err, unix.ENOMEM) || len(rows) == 0 {
			return taken, err
		}
		rows = rows[:min(len(rows), steerInstructions/2)*3/4] // the program exceeds net.core.optmem_max
	}
}

func (s *Socket) attachProgram(rows []Steered) (int, error) {
	program, taken := steerProgram(rows, s.group, s.features.Aside)
	filter := make([]unix.SockFilter, len(program))
	for i, x := range program {
		filter[i] = unix.SockFilter{Code: x.code, Jt: x.jt, Jf: x.jf, K: x.k}
	}
	fprog := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if err := unix.SetsockoptSockFprog(s.fd, unix.SOL_SOCKET, unix.SO_ATTACH_REUSEPORT_CBPF, &fprog); err != nil {
		return 0, &listenError{"set up steering for", s.local, err}
	}
	return taken, nil
}

// Queues returns the descriptors behind the socket, the main one first, for a program that is to choose among those of a group. They are
// the socket's until it is closed.
func (s *Socket) Queues() []int {
	if s.aside < 0 {
		return []int{s.fd}
	}
	return []int{s.fd, s.aside}
}

// Choose has an eBPF program (BPF_PROG_TYPE_SK_REUSEPORT) do for s's group what that of Steer does, in its place. The group keeps it.
func (s *Socket) Choose(program int) error {
	if err := unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_ATTACH_REUSEPORT_EBPF, program); err != nil {
		return &listenError{"attach reuseport program to", s.local, err}
	}
	return nil
}
