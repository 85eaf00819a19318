package fanout

import (
	"errors"
	"fmt"
	"slices"
	"unsafe"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/bpf/tc"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// Engine owns the programs, their shared memory and the trigger sockets.
type Engine struct {
	objects  fanoutObjects
	devices  devices
	senders  []*udp.FanOut
	cleanups []func() error
}

// Open gives each socket of a group a FanOut. The sockets must not be in use yet, and stay unchanged
// if it fails.
func Open(group []*udp.Socket) (*Engine, error) {
	e := &Engine{}
	if err := e.start(group); err != nil {
		return nil, errors.Join(fmt.Errorf("fanout: %w", err), e.Close())
	}
	return e, nil
}

func (e *Engine) start(group []*udp.Socket) error {
	if err := e.loadPrograms(uint32(len(group))); err != nil {
		return fmt.Errorf("load programs: %w", err)
	}
	shards, err := mapArray[udp.FanOutMemory](e, e.objects.Shards)
	if err != nil {
		return err
	}
	hosts, err := mapArray[udp.FanOutHost](e, e.objects.Host)
	if err != nil {
		return err
	}
	host := &hosts[0]
	host.MediaPort = uint32(group[0].LocalAddr().Port())

	ipv4, ipv6 := make([]int, len(group)), make([]int, len(group))
	for i, s := range group {
		if err := registerSocket(e.objects.MediaSockets, s.Queues()[0], i); err != nil {
			return fmt.Errorf("register media socket: %w", err)
		}
		if ipv4[i], err = e.openTrigger(unix.AF_INET, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}, i); err != nil {
			return fmt.Errorf("open trigger socket: %w", err)
		}
		ipv6[i], _ = e.openTrigger(unix.AF_INET6, &unix.SockaddrInet6{Addr: [16]byte{15: 1}}, i) // IPv6 may be disabled
	}
	if e.devices.icmp, err = e.prepareProgram(e.objects.FanOutIcmp, tc.Hook{First: true}); err != nil {
		return err
	}
	if e.devices.sample, err = e.prepareProgram(e.objects.FanOutSample, tc.Hook{First: true, Egress: true}); err != nil {
		return err
	}
	send, err := e.prepareProgram(e.objects.FanOutSend, tc.Hook{First: true, Egress: true})
	if err != nil {
		return err
	}
	sender, err := send.Attach(tc.LoopbackIndex)
	if err != nil {
		return fmt.Errorf("attach to the loopback device: %w", err)
	}
	e.cleanups = append(e.cleanups, sender.Close, e.devices.close)
	m, err := startMonitor(&e.devices, &host.Changes)
	if err != nil {
		return err
	}
	e.cleanups = append(e.cleanups, m.close)
	e.devices.reconcile()

	for i, s := range group {
		e.senders = append(e.senders, udp.NewFanOut(&shards[i], host, s, ipv4[i], ipv6[i]))
	}
	return nil
}

// ListDevices returns the names of the devices that the programs can send on, and the reason if
// attaching to others failed.
func (e *Engine) ListDevices() ([]string, error) { return e.devices.list() }

// Count returns the number of packets that had an outcome.
func (e *Engine) Count(o udp.Outcome) (n uint64) {
	for _, s := range e.senders {
		n += s.Count(o)
	}
	return n
}

// Close removes the programs. The sockets' threads must have ended. It may be called twice.
func (e *Engine) Close() (err error) {
	for _, cleanUp := range slices.Backward(e.cleanups) {
		err = errors.Join(err, cleanUp())
	}
	e.cleanups = nil
	return err
}

func (e *Engine) loadPrograms(shards uint32) error {
	spec, err := loadFanout()
	if err != nil {
		return err
	}
	spec.Maps["shards"].MaxEntries = shards
	spec.Maps["media_sockets"].MaxEntries = shards
	spec.Maps["triggers"].MaxEntries = 2 * shards
	if err := spec.LoadAndAssign(&e.objects, nil); err != nil {
		return err
	}
	e.cleanups = append(e.cleanups, e.objects.Close)
	return nil
}

func (e *Engine) prepareProgram(program *ebpf.Program, hook tc.Hook) (tc.Program, error) {
	p, err := tc.Prepare(program, hook)
	if err == nil {
		e.cleanups = append(e.cleanups, p.Close)
	}
	return p, err
}

// mapArray maps the values of an array into the process until the engine closes.
func mapArray[T any](e *Engine, array *ebpf.Map) ([]T, error) {
	var value *T
	if size := unsafe.Sizeof(*value); size != uintptr(array.ValueSize()) {
		return nil, fmt.Errorf("map %v: values have %d bytes, want %d", array, array.ValueSize(), size)
	}
	b, err := unix.Mmap(array.FD(), 0, int(array.ValueSize()*array.MaxEntries()), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("map %v: %w", array, err)
	}
	e.cleanups = append(e.cleanups, func() error { return unix.Munmap(b) })
	return unsafe.Slice((*T)(unsafe.Pointer(&b[0])), array.MaxEntries()), nil
}

// openTrigger returns a socket that is connected to itself, so that no other socket can receive its
// datagrams or send it any. It returns -1 with an error.
func (e *Engine) openTrigger(family int, loopback unix.Sockaddr, shard int) (int, error) {
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return -1, err
	}
	e.cleanups = append(e.cleanups, func() error { return unix.Close(fd) })
	if err := unix.Bind(fd, loopback); err != nil {
		return -1, err
	}
	self, err := unix.Getsockname(fd)
	if err != nil {
		return -1, err
	}
	if err := errors.Join(unix.Connect(fd, self), registerSocket(e.objects.Triggers, fd, shard)); err != nil {
		return -1, err
	}
	return fd, nil
}

func registerSocket(sockets *ebpf.Map, fd, shard int) error {
	cookie, err := unix.GetsockoptUint64(fd, unix.SOL_SOCKET, unix.SO_COOKIE)
	if err != nil {
		return err
	}
	return sockets.Put(cookie, uint32(shard))
}
