package udp

import (
	"errors"
	"net/netip"
	"unsafe"

	"golang.org/x/sys/unix"
)

// AdoptGroup returns a group that shares the sockets of another process's ListenGroup. Each element
// of queues is the Queues of one socket, and stays the caller's to close. The group starts paused
// and leaves the steering as it is. Config.Listen is ignored.
func AdoptGroup(cfg Config, queues [][]int) (group []*Socket, err error) {
	for _, fds := range queues {
		s := newSocket(len(queues))
		group = append(group, s)
		if err := adopt(s, cfg, fds); err != nil {
			for _, s := range group {
				_ = s.Close()
			}
			return nil, &listenError{"adopt the inherited socket of", s.local, err}
		}
	}
	SetPaused(group, true)
	return group, nil
}

func adopt(s *Socket, cfg Config, fds []int) (err error) {
	if len(fds) == 0 {
		return errors.New("no descriptor")
	}
	if s.fd, err = unix.FcntlInt(uintptr(fds[0]), unix.F_DUPFD_CLOEXEC, 0); err != nil {
		return err
	}
	bound, err := unix.Getsockname(s.fd)
	switch b := bound.(type) {
	case *unix.SockaddrInet4:
		s.local, s.features.Family = netip.AddrPortFrom(netip.AddrFrom4(b.Addr), uint16(b.Port)), IPv4
	case *unix.SockaddrInet6:
		s.local, s.features.Family, s.inet6 = netip.AddrPortFrom(netip.AddrFrom16(b.Addr), uint16(b.Port)), IPv6, true
	default:
		return errors.Join(errors.New("not an IP socket"), err)
	}
	if !s.local.Addr().IsUnspecified() {
		s.pinned = s.local.Addr()
	} else if s.inet6 {
		s.features.Family = DualStack
	}
	if err := s.setUp(cfg); err != nil || len(fds) == 1 {
		return err
	}
	if s.aside, err = unix.FcntlInt(uintptr(fds[1]), unix.F_DUPFD_CLOEXEC, 0); err != nil {
		return err
	}
	s.features.Aside = true
	return setUpAside(s, cfg)
}

// SetPaused stops or resumes the reception of a group. Datagrams stay in the kernel meanwhile, for
// this process or for another that shares the sockets. Sending continues. It may be called from any
// goroutine; a Receive that is under way still returns its batch.
func SetPaused(group []*Socket, paused bool) {
	for _, s := range group {
		s.paused.Store(paused)
		s.Wake()
	}
}

// followPause makes the waiter ignore the queues while the socket is paused.
func (w *waiter) followPause(s *Socket) {
	paused := s.paused.Load()
	if paused == w.paused {
		return
	}
	w.paused = paused
	w.watch(s.fd, !w.muted && !paused)
	if s.aside >= 0 {
		w.watch(s.aside, w.heeds && !paused)
	}
}

// watch sets whether datagrams on a descriptor end a wait.
func (w *waiter) watch(fd int, on bool) {
	e := unix.EpollEvent{Fd: int32(fd)}
	if on {
		e.Events = unix.EPOLLIN
	}
	_, _, _ = unix.RawSyscall6(unix.SYS_EPOLL_CTL, uintptr(w.epoll), unix.EPOLL_CTL_MOD, uintptr(fd), uintptr(unsafe.Pointer(&e)), 0, 0)
}
