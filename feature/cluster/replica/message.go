package replica

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/system/bufpool"
)

// maxFrameBytes bounds a message, and so a checkpoint.
const maxFrameBytes = 64 << 20

var errMalformed = errors.New("replica: malformed message")

// kind is the type of a message. The values are part of the protocol.
type kind uint8

const (
	kindReply kind = iota + 1

	// From the owner to a standby.
	kindAppoint  // a term begins, with the receiver as its hot standby
	kindCopy     // a checkpoint with keys, within a term
	kindICE      // an ICE-only checkpoint
	kindResign   // the term ends; the standby promises not to take over
	kindHandover // the final checkpoint of a frozen meeting, which the receiver activates
	kindDrop     // the receiver is no longer a standby

	// From the owner to the witness.
	kindRegister // a term begins
	kindEvict    // the owner asks to go on without the standby
	kindRetire   // the term has ended

	// From the hot standby to the witness.
	kindTakeover

	// From the owner to a hot standby whose last reply had keepsBase.
	kindDelta // a kindCopy as the difference from the last one
)

// status is the result of a request. The values are part of the protocol.
type status uint8

const (
	statusOK         status = iota
	statusRetry             // not now
	statusUnknown           // the receiver has no record of the term, and can promise nothing
	statusSuperseded        // the other side has won: the sender must give up its role
	statusRefused           // the request cannot be executed; see Detail
	statusGap               // the receiver lacks the base of a delta, and needs the whole checkpoint
)

// termID identifies a term.
type termID struct {
	Room                 string
	Instance, Generation uint64
}

// message is a request or a reply. A frame is a 32-bit length and a message; an empty frame is a
// heartbeat.
type message struct {
	Kind kind
	Call uint64 // pairs a reply with its request

	Term     termID
	Peer     node.ID   // kindAppoint: the witness; kindRegister: the standby
	Standbys []node.ID // in order of succession
	Sessions int
	Data     []byte

	Status    status
	Detail    string
	Unreached []string

	body []byte // from which it was decoded; Data is part of it
}

func (m *message) code(c *plain.Coder) {
	plain.Int(c, &m.Kind)
	plain.Int(c, &m.Call)
	if m.Kind == kindReply {
		plain.Int(c, &m.Status)
		plain.Text(c, &m.Detail)
		plain.List(c, &m.Unreached, plain.Text[string])
		return
	}
	plain.Text(c, &m.Term.Room)
	plain.Int(c, &m.Term.Instance)
	plain.Int(c, &m.Term.Generation)
	plain.Text(c, &m.Peer)
	plain.List(c, &m.Standbys, plain.Text[node.ID])
	plain.Int(c, &m.Sessions)
	c.Blob(&m.Data)
	if m.Kind < kindReply || m.Kind > kindDelta || m.Term.Room == "" || m.Sessions < 0 {
		c.Fail()
	}
}

func encodeFrame(m *message) ([]byte, error) {
	w := plain.NewWriter(bufpool.Get(256 + len(m.Data))[:4])
	m.code(w)
	frame := w.Bytes()
	if w.Err() != nil {
		return nil, errMalformed
	}
	if len(frame)-4 > maxFrameBytes {
		return nil, fmt.Errorf("replica: a message of %d bytes exceeds the limit of %d", len(frame)-4, maxFrameBytes)
	}
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	return frame, nil
}

// readFrame reads one frame. The message is nil for a heartbeat.
func readFrame(r io.Reader) (*message, error) {
	var header [4]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(header[:])
	if size == 0 {
		return nil, nil
	}
	if size > maxFrameBytes {
		return nil, fmt.Errorf("%w: %d bytes exceed the limit of %d", errMalformed, size, maxFrameBytes)
	}
	body := bufpool.Get(int(size))[:size]
	if _, err := io.ReadFull(r, body); err != nil {
		return nil, err
	}
	return decodeMessage(body)
}

func decodeMessage(body []byte) (*message, error) {
	m, c := &message{body: body}, plain.NewReader(body)
	if m.code(c); c.End() != nil {
		return nil, errMalformed
	}
	return m, nil
}

func replyWith(s status) *message { return &message{Status: s} }

func refuse(err error) *message { return &message{Status: statusRefused, Detail: err.Error()} }
