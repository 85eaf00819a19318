package rtpleg

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	batchDatagrams = 8
	// socketBufferBytes holds about two seconds of audio, and bounds the memory of a flooded port.
	socketBufferBytes = 64 << 10
	// expeditedForwarding is the DSCP for telephony (RFC 4594 §4.1), as a traffic class byte.
	expeditedForwarding = 46 << 2
)

// socket is a non-blocking UDP socket that the clock polls. It is not registered with the runtime's
// network poller, so an arriving packet wakes no thread.
type socket struct {
	fd       int
	retained atomic.Int32
}

// rawAddr is a sockaddr_in or sockaddr_in6.
type rawAddr [unix.SizeofSockaddrInet6]byte

func encodeAddr(addr netip.AddrPort) (raw rawAddr) {
	binary.BigEndian.PutUint16(raw[2:], addr.Port())
	if addr.Addr().Is4() {
		binary.NativeEndian.PutUint16(raw[:], unix.AF_INET)
		*(*[4]byte)(raw[4:]) = addr.Addr().As4()
	} else {
		binary.NativeEndian.PutUint16(raw[:], unix.AF_INET6)
		*(*[16]byte)(raw[8:]) = addr.Addr().As16()
	}
	return raw
}

func (raw *rawAddr) decode() netip.AddrPort {
	port := binary.BigEndian.Uint16(raw[2:])
	if binary.NativeEndian.Uint16(raw[:]) == unix.AF_INET {
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte(raw[4:])), port)
	}
	return netip.AddrPortFrom(netip.AddrFrom16([16]byte(raw[8:])), port)
}

func openSocket(addr netip.AddrPort) (*socket, error) {
	family, level, option := unix.AF_INET6, unix.IPPROTO_IPV6, unix.IPV6_TCLASS
	var local unix.Sockaddr = &unix.SockaddrInet6{Addr: addr.Addr().As16(), Port: int(addr.Port())}
	if addr.Addr().Is4() {
		family, level, option = unix.AF_INET, unix.IPPROTO_IP, unix.IP_TOS
		local = &unix.SockaddrInet4{Addr: addr.Addr().As4(), Port: int(addr.Port())}
	}
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	// The socket works without these options.
	_ = unix.SetsockoptInt(fd, level, option, expeditedForwarding)
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, socketBufferBytes)
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1)
	if err := unix.Bind(fd, local); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return &socket{fd: fd}, nil
}

// configureForVideo makes room for a key frame, and selects DSCP AF41 (RFC 4594 §4.3). The socket works
// without these options.
func (s *socket) configureForVideo() {
	const assuredForwarding41, bufferBytes = 34 << 2, 1 << 20
	_ = unix.SetsockoptInt(s.fd, unix.IPPROTO_IP, unix.IP_TOS, assuredForwarding41)
	_ = unix.SetsockoptInt(s.fd, unix.IPPROTO_IPV6, unix.IPV6_TCLASS, assuredForwarding41)
	_ = unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_RCVBUF, bufferBytes)
}

// send reports whether the kernel has taken the datagram.
func (s *socket) send(data []byte, to netip.AddrPort) bool {
	raw := encodeAddr(to)
	_, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, uintptr(s.fd), uintptr(unsafe.Pointer(unsafe.SliceData(data))), uintptr(len(data)),
		0, uintptr(unsafe.Pointer(&raw)), uintptr(len(raw)))
	return errno == 0
}

// retain keeps the descriptor from being reused until one more call of close.
func (s *socket) retain() { s.retained.Add(1) }

func (s *socket) close() {
	if s.retained.Add(-1) == -1 {
		_ = unix.Close(s.fd)
	}
}

// receiveBatch holds the buffers of recvmmsg. One serves all sockets of a worker.
type receiveBatch struct {
	headers [batchDatagrams]struct {
		unix.Msghdr
		length uint32
	}
	vectors [batchDatagrams]unix.Iovec
	sources [batchDatagrams]rawAddr
	control [batchDatagrams]struct {
		unix.Cmsghdr
		arrived unix.Timespec
	}
	buffers   [batchDatagrams][maxDatagramBytes]byte
	datagrams [batchDatagrams]datagram
	prepared  int // headers at the end that the kernel has left as they were
}

// receive returns waiting datagrams, which are valid until the batch is used again, and whether
// there may be more. A datagram that is too long is returned empty.
func (s *socket) receive(b *receiveBatch) (datagrams []datagram, more bool) {
	for i := range batchDatagrams - b.prepared {
		b.vectors[i].Base = &b.buffers[i][0]
		b.vectors[i].SetLen(maxDatagramBytes)
		h := &b.headers[i]
		h.Name, h.Namelen, h.Iov, h.Iovlen = &b.sources[i][0], uint32(len(b.sources[i])), &b.vectors[i], 1
		h.Control = (*byte)(unsafe.Pointer(&b.control[i]))
		h.SetControllen(int(unsafe.Sizeof(b.control[i])))
	}
	n, _, errno := unix.RawSyscall6(unix.SYS_RECVMMSG, uintptr(s.fd), uintptr(unsafe.Pointer(&b.headers)), batchDatagrams, 0, 0, 0)
	if errno != 0 {
		n = 0
	}
	b.prepared = batchDatagrams - int(n)
	for i := range n {
		h := &b.headers[i]
		d := datagram{source: b.sources[i].decode()}
		if h.Flags&unix.MSG_TRUNC == 0 {
			d.data = b.buffers[i][:h.length]
		}
		if h.Controllen > 0 {
			d.arrivedNs = b.control[i].arrived.Nano()
		}
		b.datagrams[i] = d
	}
	return b.datagrams[:n], n == batchDatagrams
}
