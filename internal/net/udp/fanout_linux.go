package udp

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// triggers are the loopback sockets whose datagrams run the fan-out program.
type triggers struct {
	ipv4, ipv6 int
	headers    [fanOutMessages]unix.Mmsghdr
	payloads   [fanOutMessages]unix.Iovec
	controls   [fanOutMessages][3]uint64 // room for UDP_SEGMENT
}

// NewFanOut adds a FanOut to a socket that is not in use yet. The memory and the two trigger
// sockets stay the caller's, and must outlive the socket's use. A missing trigger is -1.
func NewFanOut(memory *FanOutMemory, host *FanOutHost, s *Socket, ipv4, ipv6 int) *FanOut {
	s.tx.fanOut = &FanOut{socket: s, memory: memory, host: host, triggers: triggers{ipv4: ipv4, ipv6: ipv6}}
	return s.tx.fanOut
}

// FanOut returns the socket's FanOut, or nil.
func (s *Socket) FanOut() *FanOut { return s.tx.fanOut }

// send sends one trigger for each group, with the payload of the group's first message. It skips the
// messages that the device refuses, and stops if the program does not run.
func (t *triggers) send(memory *FanOutMemory, c *counters) {
	limit := fanOutMessages
	for group := uint16(0); group < memory.groups && memory.nextGroup == group; {
		fd, n := t.selectSocket(&memory.messages[memory.first[group]]), 0
		for ; group < memory.groups && n < limit; group, n = group+1, n+1 {
			m := &memory.messages[memory.first[group]]
			if t.selectSocket(m) != fd {
				break
			}
			t.payloads[n].Base = &memory.arena[m.offset]
			t.payloads[n].SetLen(int(m.length))
			h := &t.headers[n].Hdr
			*h = unix.Msghdr{Iov: &t.payloads[n], Iovlen: 1}
			if m.gsoSize > 0 {
				h.Control = (*byte)(unsafe.Pointer(&t.controls[n]))
				h.SetControllen(putSegment(unsafe.Pointer(&t.controls[n]), int(m.gsoSize)))
			}
		}
		// The program reports its progress in the shared memory.
		_, _, _ = unix.RawSyscall6(unix.SYS_SENDMMSG, uintptr(fd), uintptr(unsafe.Pointer(&t.headers[0])), uintptr(n), unix.MSG_DONTWAIT, 0, 0)
		c.sendCalls.Add(1)
		if memory.nextGroup == fanOutMessages {
			group, limit = memory.skipRefused(group-uint16(n)), 1 // the triggers after a refusal are wasted
			memory.nextGroup = group
		}
	}
}

func (t *triggers) selectSocket(m *outgoing) int {
	if m.egress.isIPv6() {
		return t.ipv6
	}
	return t.ipv4
}
