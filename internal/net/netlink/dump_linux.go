package netlink

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"syscall"

	"golang.org/x/sys/unix"
)

// Dump sends a dump request to rtnetlink, and returns the body of each response.
func Dump(request uint16, body []byte) (bodies [][]byte, _ error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return nil, fmt.Errorf("netlink: open socket: %w", err)
	}
	defer unix.Close(fd)
	header := unix.NlMsghdr{Len: uint32(unix.SizeofNlMsghdr + len(body)), Type: request, Flags: unix.NLM_F_REQUEST | unix.NLM_F_DUMP}
	b, _ := binary.Append(nil, binary.NativeEndian, header) // cannot fail for this type
	if _, err := unix.Write(fd, append(b, body...)); err != nil {
		return nil, fmt.Errorf("netlink: send request: %w", err)
	}
	for buf := make([]byte, 8192); ; {
		n, err := unix.Read(fd, buf) // the kernel queues each part during the call before
		if err != nil {
			return nil, fmt.Errorf("netlink: receive response: %w", err)
		}
		messages, err := syscall.ParseNetlinkMessage(buf[:n])
		if err != nil {
			return nil, fmt.Errorf("netlink: parse response: %w", err)
		}
		for _, m := range messages {
			switch m.Header.Type {
			case unix.NLMSG_DONE:
				return bodies, nil
			case unix.NLMSG_ERROR:
				return nil, errors.New("netlink: request refused")
			}
			bodies = append(bodies, bytes.Clone(m.Data))
		}
	}
}
