package relay

import (
	"os"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Under a light load a shard wakes for every datagram. Under a sustained heavy load it polls instead,
// so that one wake-up serves a larger batch. The window is longer than a video frame interval, so
// that the burst of a single large frame does not delay the packets that follow it.
const (
	gathering  = time.Millisecond // between two polls, and so the longest delay that is added
	loadWindow = 64 * gathering
)

// heavyLoad is the number of messages per polling interval from which a shard polls. Tests lower it.
var heavyLoad = 8

// pace measures the load of a shard.
type pace struct {
	threshold int // heavyLoad

	since time.Time
	came  int // messages since then
	heavy bool
}

// gathers reports whether the next sleep is to last until the next poll. Polling ends at three
// quarters of the load at which it starts.
func (p *pace) gathers(now time.Time) bool {
	if d := now.Sub(p.since); d >= loadWindow {
		need := int64(p.threshold) * int64(d/gathering)
		if p.heavy {
			need -= need / 4
		}
		p.heavy = int64(p.came) >= need
		p.since, p.came = now, 0
	}
	return p.heavy
}

// waiter is the sleep of a shard. A thread that blocks in poll(2) by itself is one that Go's scheduler keeps looking after; so what is
// waited for is handed to the runtime's own poller, in which the last thread with nothing to do sleeps. Time comes from a timerfd: who
// sleeps by the runtime's clock makes it wake other threads, which costs several times as much.
type waiter struct {
	sockets int      // an epoll set
	timer   int      // of the time in which datagrams gather
	file    *os.File // the set of both, which hears of sockets unless it is deaf
	raw     syscall.RawConn
	deaf    bool
	set     bool // the timer is, in this wait

	// Bound once: a closure made for each wait would be an allocation.
	look   func(fd uintptr) bool
	listen func(fd uintptr)

	events [events]unix.EpollEvent
	got    int
}

func (w *waiter) open() (err error) {
	w.sockets, w.timer = -1, -1
	defer func() {
		if err != nil {
			w.close()
		}
	}()
	if w.sockets, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return err
	}
	if w.timer, err = unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK); err != nil {
		return err
	}
	both, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return err
	}
	err = unix.SetNonblock(both, true) // or the runtime would not poll it
	w.file = os.NewFile(uintptr(both), "relay")
	for _, fd := range []int{w.sockets, w.timer} {
		if err == nil {
			err = unix.EpollCtl(both, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(fd)})
		}
	}
	if err != nil {
		return err
	}
	w.look, w.listen = w.ready, w.hear
	w.raw, err = w.file.SyscallConn()
	return err
}

// wait returns when sockets have something, or when datagrams have gathered; false after stop.
func (w *waiter) wait(gather bool) bool {
	if gather != w.deaf {
		w.deaf = gather
		_ = w.raw.Control(w.listen) // fails after stop, as Read does
	}
	w.set = false
	return w.raw.Read(w.look) == nil
}

// hear turns hearing of sockets on or off.
func (w *waiter) hear(fd uintptr) {
	e := unix.EpollEvent{Fd: int32(w.sockets)}
	if !w.deaf {
		e.Events = unix.EPOLLIN
	}
	_ = unix.EpollCtl(int(fd), unix.EPOLL_CTL_MOD, w.sockets, &e) // both are there
}

// ready says whether a wait is over. The runtime calls it before it sleeps and after.
func (w *waiter) ready(uintptr) bool {
	if w.deaf && !w.expired() {
		return false
	}
	w.fetch()
	return w.got > 0 || w.deaf
}

// expired says whether the timer has rung. It is set at the first look and not before: Read begins with forgetting what the poller has heard.
func (w *waiter) expired() bool {
	if !w.set {
		spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(gathering))}
		_, _, _ = unix.RawSyscall6(unix.SYS_TIMERFD_SETTIME, uintptr(w.timer), 0, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
		w.set = true
		return false
	}
	var times uint64
	_, _, errno := unix.RawSyscall(unix.SYS_READ, uintptr(w.timer), uintptr(unsafe.Pointer(&times)), unsafe.Sizeof(times))
	return errno == 0
}

// fetch finds out which sockets have something.
func (w *waiter) fetch() {
	n, errno := uintptr(0), unix.EINTR
	for errno == unix.EINTR {
		n, _, errno = unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(w.sockets), uintptr(unsafe.Pointer(&w.events[0])), events, 0, 0, 0)
	}
	w.got = 0
	if errno == 0 {
		w.got = int(n)
	}
}

// stop ends the shard's waiting, from any goroutine.
func (w *waiter) stop() { _ = w.file.Close() } // an epoll set has nothing to lose

// close lets go of everything. It is for the last who uses it.
func (w *waiter) close() {
	if w.file != nil {
		_ = w.file.Close()
	}
	for _, fd := range []int{w.sockets, w.timer} {
		if fd >= 0 {
			_ = unix.Close(fd)
		}
	}
}
