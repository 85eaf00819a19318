package standby

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/sotto-edge/sotto/turn/records"
)

// Both sides of a session send messages. Each is a kind (1 byte), the length of its body (4 bytes) and the
// body. Integers are big-endian. A receiver skips kinds that it does not know.
const (
	kindStatus = 1 // a status in JSON, first and then every second
	kindBatch  = 2 // 1 if it begins a snapshot + 2 if it ends one (1 byte), Position (8), After (8), and the frames
	kindSaved  = 3 // the position up to which the receiver's terminations are on the sender's disk (8)

	headerSize      = 1 + 4
	batchHeaderSize = 1 + 8 + 8
	maxBodySize     = batchHeaderSize + records.MaxBatchSize

	beginsSnapshot = 1
	endsSnapshot   = 2
)

var errMalformed = errors.New("malformed message")

// status describes its sender.
//
// The relays' clocks need not agree. Each side counts the time since the session began, and tells the other
// in Stamp. After is the last Stamp that the sender has received, plus the time since it did. A message was
// therefore made after that moment of the receiver's own count, which bounds its age (as in RFC 3550 §6.4.1).
type status struct {
	Profile Profile       `json:"profile"`
	Current bool          `json:"current"` // the sender has the receiver's current records
	Stamp   time.Duration `json:"stamp"`
	After   time.Duration `json:"after"`
}

// batch is a records.Batch on the wire.
type batch struct {
	flags    byte
	position uint64
	after    time.Duration
	frames   []byte
}

// message has exactly one field set, or none for an unknown kind.
type message struct {
	status *status
	batch  *batch
	saved  *uint64
}

func appendMessage(b []byte, m message) []byte {
	start := len(b)
	b = append(b, make([]byte, headerSize)...)
	switch {
	case m.status != nil:
		text, _ := json.Marshal(m.status) // cannot fail for these types
		b[start] = kindStatus
		b = append(b, text...)
	case m.batch != nil:
		b[start] = kindBatch
		b = binary.BigEndian.AppendUint64(append(b, m.batch.flags), m.batch.position)
		b = append(binary.BigEndian.AppendUint64(b, uint64(m.batch.after)), m.batch.frames...)
	case m.saved != nil:
		b[start] = kindSaved
		b = binary.BigEndian.AppendUint64(b, *m.saved)
	}
	binary.BigEndian.PutUint32(b[start+1:], uint32(len(b)-start-headerSize))
	return b
}

func readMessage(r io.Reader) (m message, _ error) {
	var header [headerSize]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return m, err
	}
	size := binary.BigEndian.Uint32(header[1:])
	if size > uint32(maxBodySize) {
		return m, fmt.Errorf("%w: %d bytes", errMalformed, size)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return m, err
	}
	switch kind := header[0]; {
	case kind == kindStatus:
		m.status = new(status)
		if err := json.Unmarshal(body, m.status); err != nil {
			return message{}, fmt.Errorf("%w: %w", errMalformed, err)
		}
	case kind == kindBatch && len(body) >= batchHeaderSize:
		m.batch = &batch{body[0], binary.BigEndian.Uint64(body[1:]), time.Duration(binary.BigEndian.Uint64(body[9:])), body[batchHeaderSize:]}
	case kind == kindSaved && len(body) == 8:
		m.saved = new(binary.BigEndian.Uint64(body))
	case kind == kindBatch || kind == kindSaved:
		return m, fmt.Errorf("%w: kind %d with %d bytes", errMalformed, kind, size)
	}
	return m, nil
}
