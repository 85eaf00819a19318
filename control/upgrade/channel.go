package upgrade

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// A frame is the lengths of its two parts, as four big-endian bytes each, then a JSON message, then
// a payload. A descriptor travels with the first byte.
const (
	headerSize     = 8
	maxMessageSize = 1 << 20
	maxPayloadSize = 1 << 30
)

// The kinds of messages, besides the values of Step.
const (
	kindFile       = "file"       // Text names the attached descriptor
	kindHello      = "hello"      // follows the last file
	kindCheckpoint = "checkpoint" // one meeting, for the next step
	kindDone       = "done"       // answers hello or a step
	kindError      = "error"      // Text is why the successor exits
)

type message struct {
	Kind     string            `json:"kind"`
	Text     string            `json:"text,omitempty"`
	Settings map[string]string `json:"settings,omitempty"`
	State    map[string]string `json:"state,omitempty"` // of a step
	Warnings []string          `json:"warnings,omitempty"`

	payload []byte
}

// channel is one end of the socket pair between a predecessor and its successor.
type channel struct {
	conn    *net.UnixConn
	sending sync.Mutex
}

// send writes a message and, unless attached is nil, its control data. It is safe for concurrent use.
func (c *channel) send(m message, attached []byte) error {
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	header := binary.BigEndian.AppendUint32(nil, uint32(len(text)))
	header = binary.BigEndian.AppendUint32(header, uint32(len(m.payload)))
	c.sending.Lock()
	defer c.sending.Unlock()
	n, _, err := c.conn.WriteMsgUnix(header, attached, nil)
	if err != nil {
		return err
	}
	parts := net.Buffers{header[n:], text, m.payload}
	_, err = parts.WriteTo(c.conn)
	return err
}

// receive reads a message and its descriptor, if it has one.
func (c *channel) receive() (m message, file *os.File, err error) {
	header, control := make([]byte, headerSize), make([]byte, unix.CmsgSpace(4))
	n, controlSize, _, _, err := c.conn.ReadMsgUnix(header, control)
	if err != nil {
		return m, nil, err
	}
	if attached, err := unix.ParseSocketControlMessage(control[:controlSize]); err == nil && len(attached) == 1 {
		if fds, err := unix.ParseUnixRights(&attached[0]); err == nil && len(fds) == 1 {
			file = os.NewFile(uintptr(fds[0]), "inherited")
		}
	}
	if _, err := io.ReadFull(c.conn, header[n:]); err != nil {
		return m, file, err
	}
	m, err = readMessage(header, c.conn)
	return m, file, err
}

// readMessage reads the rest of the frame that starts with header.
func readMessage(header []byte, r io.Reader) (m message, err error) {
	textSize, payloadSize := binary.BigEndian.Uint32(header), binary.BigEndian.Uint32(header[4:])
	if textSize > maxMessageSize || payloadSize > maxPayloadSize {
		return m, errors.New("message is too large")
	}
	text := make([]byte, textSize)
	if _, err := io.ReadFull(r, text); err != nil {
		return m, err
	}
	if err := json.Unmarshal(text, &m); err != nil {
		return m, fmt.Errorf("decode message: %w", err)
	}
	if m.payload, err = io.ReadAll(io.LimitReader(r, int64(payloadSize))); err == nil && len(m.payload) < int(payloadSize) {
		err = io.ErrUnexpectedEOF
	}
	return m, err
}

// openPair returns a connected pair of stream sockets.
func openPair() (*net.UnixConn, *os.File, error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("create a socket pair: %w", err)
	}
	other := os.NewFile(uintptr(fds[1]), "socket pair")
	conn, err := adoptConn(os.NewFile(uintptr(fds[0]), "socket pair"))
	if err != nil {
		return nil, nil, errors.Join(err, other.Close())
	}
	return conn, other, nil
}

// adoptConn turns a file into a connection that child processes do not inherit. It closes the file.
func adoptConn(file *os.File) (*net.UnixConn, error) {
	defer file.Close()
	conn, err := net.FileConn(file)
	if err != nil {
		return nil, err
	}
	unixConn, ok := conn.(*net.UnixConn)
	if !ok {
		return nil, errors.Join(errors.New("the descriptor is not a Unix socket"), conn.Close())
	}
	return unixConn, nil
}

// withDescriptor calls f with a descriptor. File.Fd could switch it to blocking mode, for every
// process that shares it.
func withDescriptor(c syscall.Conn, f func(fd int) error) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	var inner error
	err = raw.Control(func(fd uintptr) { inner = f(int(fd)) })
	return errors.Join(err, inner)
}
