package ingest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"

	"github.com/sotto-edge/sotto/internal/net/budget"
)

// The limits of an encoder's chunk streams (RTMP 1.0 §5.3).
const (
	// minChunkSize is the default. The library keeps a buffer for each chunk of a message.
	minChunkSize = 128
	// maxCommandBytes bounds the messages without media. The library decodes AMF0 recursively, and a
	// stack overflow ends the process.
	maxCommandBytes = 64 << 10
	// maxIncompleteBytes bounds the announced size of all messages that have begun.
	maxIncompleteBytes = 10 << 20
)

const (
	plainVersion      = 3 // RTMPE, which would hide the chunks, has another
	handshakeBytes    = 1 + 2*1536
	extendedTimestamp = 0xffffff

	typeSetChunkSize, typeAbort = 1, 2
)

// chunkGuard passes an RTMP connection on, and fails a Read before a chunk that exceeds the limits.
// Every guest of a meeting has a valid stream key, and the RTMP library bounds only single messages.
// It must find the same chunks as that library.
type chunkGuard struct {
	net.Conn
	counted    *budget.Conn // is charged for each message, because the library allocates the announced size
	awaitsKey  bool
	header     bytes.Buffer // checked, but not passed on yet
	unchecked  int          // bytes of the handshake or of a chunk's data that follow the header
	chunkSize  int          // 0 before the handshake
	incomplete int
	streams    [64]chunkStream
}

// chunkStream describes the current or latest message of a chunk stream.
type chunkStream struct {
	length, missing int
	messageType     byte
	isExtended      bool // its chunks have an extended timestamp
}

func (g *chunkGuard) Read(p []byte) (int, error) {
	if g.header.Len() == 0 && g.unchecked == 0 {
		if err := g.checkNext(); err != nil {
			g.header.Reset()
			return 0, err
		}
	}
	if g.header.Len() > 0 {
		return g.header.Read(p)
	}
	n, err := g.Conn.Read(p[:min(len(p), g.unchecked)])
	g.unchecked -= n
	return n, err
}

// readField returns a big-endian number of up to four bytes, and adds them to the header.
func (g *chunkGuard) readField(size int) (int, error) {
	var field [4]byte
	_, err := io.ReadFull(g.Conn, field[4-size:])
	g.header.Write(field[4-size:])
	return int(min(binary.BigEndian.Uint32(field[:]), 1<<30)), err
}

// checkNext reads the version at the start, and afterwards the header of a chunk.
func (g *chunkGuard) checkNext() error {
	first, err := g.readField(1)
	switch {
	case err != nil:
		return err
	case g.chunkSize == 0 && first != plainVersion:
		return errors.New("the protocol is not plain RTMP")
	case g.chunkSize == 0:
		g.chunkSize, g.unchecked = minChunkSize, handshakeBytes-1
		return nil
	}
	format, s := first>>6, &g.streams[first&0x3f]
	if first&0x3f < 2 || format < 3 && s.missing > 0 {
		return errors.New("a chunk has an extended stream ID, or interrupts a message")
	}
	if err := g.readMessageHeader(format, s); err != nil {
		return err
	}
	if s.missing == 0 {
		if err := g.beginMessage(s); err != nil {
			return err
		}
	}
	size := min(s.missing, g.chunkSize)
	if s.missing -= size; s.missing == 0 {
		g.incomplete -= s.length
	}
	if s.messageType != typeSetChunkSize {
		g.unchecked = size
		return nil
	}
	if size, err = g.readField(4); err == nil && size < minChunkSize {
		err = fmt.Errorf("the chunk size is below %d", minChunkSize)
	}
	g.chunkSize = max(size, minChunkSize)
	return err
}

// readMessageHeader reads the fields of RTMP 1.0 §5.3.1.2 and §5.3.1.3.
func (g *chunkGuard) readMessageHeader(format int, s *chunkStream) (err error) {
	read := func(size int) (value int) {
		if err == nil {
			value, err = g.readField(size)
		}
		return value
	}
	if format < 3 {
		s.isExtended = read(3) == extendedTimestamp
	}
	if format < 2 {
		s.length, s.messageType = read(3), byte(read(1))
	}
	if format == 0 {
		read(4) // the message stream ID
	}
	if s.isExtended && read(4) < extendedTimestamp && format < 3 {
		s.isExtended = false
	}
	return err
}

func (g *chunkGuard) beginMessage(s *chunkStream) error {
	switch {
	case s.messageType == typeAbort, s.messageType == typeSetChunkSize && s.length != 4:
		return errors.New("a protocol control message is unsupported or malformed")
	case s.messageType != audioTag && s.messageType != videoTag && s.length > maxCommandBytes:
		return fmt.Errorf("a message without media has more than %d bytes", maxCommandBytes)
	case g.awaitsKey && s.length > maxCommandBytes:
		return errors.New("the client sent a large frame before its stream key")
	case g.incomplete+s.length > maxIncompleteBytes:
		return fmt.Errorf("the incomplete messages have more than %d bytes", maxIncompleteBytes)
	case !g.counted.Charge(s.length):
		return errors.New("too many connections without a stream key")
	}
	s.missing = s.length
	g.incomplete += s.length
	return nil
}
