package relay

import (
	"encoding/binary"
	"errors"
	"fmt"
	"syscall"

	"golang.org/x/sys/unix"
)

var errNetlink = errors.New("relay: unexpected netlink response")

// asker asks the kernel by netlink. Answers are there when the question has been written.
type asker struct {
	fd  int
	seq uint32
	buf [8192]byte
}

func newAsker(protocol int) (*asker, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, protocol)
	if err != nil {
		return nil, fmt.Errorf("relay: open netlink: %w", err)
	}
	// Should an answer be missing after all, nobody waits for it for long.
	if err := unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Usec: 100_000}); err != nil {
		return nil, errors.Join(fmt.Errorf("relay: set up netlink: %w", err), unix.Close(fd))
	}
	return &asker{fd: fd}, nil
}

func (a *asker) close() error { return unix.Close(a.fd) }

// tell sends a request that has no answer but that it was heard.
func (a *asker) tell(request, flags uint16, body []byte) error {
	_, err := a.ask(request, unix.NLMSG_ERROR, flags|unix.NLM_F_ACK, body)
	return err
}

// ask sends a request and returns the message that answers it.
func (a *asker) ask(request, answer, flags uint16, body []byte) (*syscall.NetlinkMessage, error) {
	a.seq++
	b := binary.NativeEndian.AppendUint32(nil, uint32(unix.SizeofNlMsghdr+len(body)))
	b = binary.NativeEndian.AppendUint16(b, request)
	b = binary.NativeEndian.AppendUint16(b, unix.NLM_F_REQUEST|flags)
	b = binary.NativeEndian.AppendUint32(b, a.seq)
	b = binary.NativeEndian.AppendUint32(b, 0)
	if err := unix.Sendto(a.fd, append(b, body...), 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return nil, fmt.Errorf("relay: send netlink request: %w", err)
	}
	for {
		n, _, err := unix.Recvfrom(a.fd, a.buf[:], 0)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("relay: receive netlink response: %w", err)
		}
		messages, err := syscall.ParseNetlinkMessage(a.buf[:n])
		if err != nil {
			return nil, fmt.Errorf("relay: parse netlink response: %w", err)
		}
		for i := range messages {
			m := &messages[i]
			switch {
			case m.Header.Seq != a.seq: // of a question that was given up
			case m.Header.Type == unix.NLMSG_ERROR && len(m.Data) >= 4 && number(m.Data) != 0:
				return nil, syscall.Errno(-int32(number(m.Data)))
			case m.Header.Type == answer:
				return m, nil
			default:
				return nil, errNetlink
			}
		}
	}
}

func number(b []byte) uint32 {
	if len(b) < 4 {
		return 0
	}
	return binary.NativeEndian.Uint32(b)
}
