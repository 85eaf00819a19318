package netlink

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// Attributes yields the type and value of each attribute in b.
func Attributes(b []byte) iter.Seq2[uint16, []byte] {
	return func(yield func(uint16, []byte) bool) {
		for len(b) >= unix.SizeofRtAttr {
			size := int(binary.NativeEndian.Uint16(b))
			if size < unix.SizeofRtAttr || size > len(b) || !yield(binary.NativeEndian.Uint16(b[2:]), b[unix.SizeofRtAttr:size]) {
				return
			}
			b = b[min((size+3)&^3, len(b)):]
		}
	}
}

// FindAttribute returns the value of the first attribute of a type, or nil.
func FindAttribute(attributes []byte, wanted uint16) []byte {
	for kind, value := range Attributes(attributes) {
		if kind&^unix.NLA_F_NESTED == wanted {
			return value
		}
	}
	return nil
}

// AppendAttribute appends an attribute and its padding.
func AppendAttribute(b []byte, kind uint16, value []byte) []byte {
	b = binary.NativeEndian.AppendUint16(b, uint16(unix.SizeofRtAttr+len(value)))
	b = append(binary.NativeEndian.AppendUint16(b, kind), value...)
	return append(b, make([]byte, -len(value)&3)...)
}

// Subscription receives notifications of the kernel.
type Subscription struct {
	file *os.File
	buf  [8192]byte
}

// Subscribe joins the multicast groups in a mask of RTMGRP values.
func Subscribe(groups uint32) (*Subscription, error) {
	return SubscribeProtocol(unix.NETLINK_ROUTE, groups)
}

// SubscribeProtocol joins the multicast groups of a protocol such as NETLINK_XFRM.
func SubscribeProtocol(protocol int, groups uint32) (*Subscription, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, protocol)
	if err != nil {
		return nil, fmt.Errorf("netlink: open socket: %w", err)
	}
	if err := unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Groups: groups}); err != nil {
		return nil, errors.Join(fmt.Errorf("netlink: join groups: %w", err), unix.Close(fd))
	}
	return &Subscription{file: os.NewFile(uintptr(fd), "netlink")}, nil
}

// Wait returns the next notifications, or nil if some were lost. It reports false after Close.
func (s *Subscription) Wait() ([]syscall.NetlinkMessage, bool) {
	n, err := s.file.Read(s.buf[:])
	if err != nil {
		return nil, errors.Is(err, unix.ENOBUFS)
	}
	messages, err := syscall.ParseNetlinkMessage(s.buf[:n])
	if err != nil {
		return nil, true
	}
	return messages, true
}

// Close ends the subscription and a pending Wait.
func (s *Subscription) Close() error { return s.file.Close() }
