package budget

import (
	"net"
	"unsafe"

	"golang.org/x/sys/unix"
)

// maxUnsent is what a socket takes beyond the data in flight. The kernel's default is up to 4 MiB.
const maxUnsent = 64 << 10

// measureQueues returns the kernel's memory for a socket's queues, or zeros if it cannot tell.
func measureQueues(socket *net.TCPConn) (receiving, sending int) {
	var info [unix.SK_MEMINFO_VARS]uint32
	controlSocket(socket, func(fd uintptr) {
		size := uint32(unsafe.Sizeof(info))
		_, _, _ = unix.RawSyscall6(unix.SYS_GETSOCKOPT, fd, unix.SOL_SOCKET, unix.SO_MEMINFO, uintptr(unsafe.Pointer(&info)), uintptr(unsafe.Pointer(&size)), 0)
	})
	return int(info[unix.SK_MEMINFO_RMEM_ALLOC]), int(info[unix.SK_MEMINFO_WMEM_QUEUED])
}

func limitUnsent(socket *net.TCPConn) {
	controlSocket(socket, func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsent) // without it, the socket is charged more
	})
}

func controlSocket(socket *net.TCPConn, control func(fd uintptr)) {
	if socket == nil {
		return
	}
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(control) // fails only if it is closed
	}
}
