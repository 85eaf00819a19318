package signaling

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/system/bufpool"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// checkpointVersion names the layout of a Checkpoint, which does not change: new state goes into roomFields.
const checkpointVersion = 3

// MaxCheckpointBytes limits a Checkpoint. To stay below it, Export leaves out the oldest events of
// the sessions that lag most; their clients then join again after a takeover.
const MaxCheckpointBytes = 32 << 20

// ErrCheckpoint is the error of a Checkpoint that this release cannot read.
var ErrCheckpoint = errors.New("signaling: malformed checkpoint")

// Checkpoint is a snapshot of a meeting: its signaling state and its sfu.Handover. It contains SRTP
// keys, tokens and chat, so it cannot be printed or marshalled.
type Checkpoint struct {
	b []byte

	// Known only on the node that exported it.
	meeting *Meeting
	number  uint64
	mode    sfu.HandoverMode
	media   sfu.Handover
	wiped   *atomic.Bool // shared by the copies of this value

	// Parts divides an export for the replication of changes.
	Parts []plain.Part
}

// NewCheckpoint takes bytes that came from Expose. Import and Update copy what they keep.
func NewCheckpoint(b []byte) Checkpoint { return Checkpoint{b: b} }

// Expose returns the bytes, for the transfer to another node.
func (c Checkpoint) Expose() []byte { return c.b }

// Wipe zeroizes the checkpoint, and lets later exports reuse its memory. Afterwards neither the
// checkpoint nor the result of Expose may be used. Calling it is optional, and may be repeated.
func (c Checkpoint) Wipe() {
	switch {
	case c.wiped == nil: // the memory is the caller's
		clear(c.b)
	case !c.wiped.Swap(true):
		bufpool.Put(c.b)
		bufpool.Put(c.media.Expose())
	}
}

// ICE returns the part of the checkpoint that a standby needs to answer ICE checks. It has neither
// SRTP keys nor signaling state, and cannot be activated. Of a malformed checkpoint it is empty.
func (c Checkpoint) ICE() Checkpoint {
	e, err := readEnvelope(c.b)
	if err != nil {
		return Checkpoint{}
	}
	if e.state = nil; len(e.media) > 0 {
		e.media = sfu.NewHandover(e.media).ICE().Expose()
	}
	w := plain.NewWriter(nil)
	e.code(w)
	return Checkpoint{b: w.Bytes(), meeting: c.meeting, number: c.number, mode: sfu.ICEOnly}
}

// ICEDigest changes only when a standby with ICE state alone needs an update.
func (c Checkpoint) ICEDigest() [32]byte {
	if len(c.media.Expose()) > 0 {
		return c.media.ICEDigest()
	}
	if e, err := readEnvelope(c.b); err == nil && len(e.media) > 0 {
		return sfu.NewHandover(e.media).ICEDigest()
	}
	return [32]byte{}
}

// Sessions returns the number of participants and viewers; 0 for a malformed checkpoint.
func (c Checkpoint) Sessions() int {
	e, _ := readEnvelope(c.b)
	return int(e.sessions)
}

// Format hides the bytes, whatever the verb.
func (c Checkpoint) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(c.String())) }

// String hides the bytes.
func (Checkpoint) String() string { return "checkpoint(redacted)" }

// MarshalText refuses.
func (Checkpoint) MarshalText() ([]byte, error) { return nil, transport.ErrSecret }

// MarshalJSON refuses.
func (Checkpoint) MarshalJSON() ([]byte, error) { return nil, transport.ErrSecret }

// MarshalBinary refuses.
func (Checkpoint) MarshalBinary() ([]byte, error) { return nil, transport.ErrSecret }

// envelope is the outer layer of a Checkpoint.
type envelope struct {
	version  int
	room     string
	sessions uint32
	media    []byte // an sfu.Handover; empty if the room has no conference
	state    []byte // a roomState; empty in an ICE-only checkpoint

	mediaParts, stateParts []plain.Part // for writing
}

func (e *envelope) code(c *plain.Coder) {
	plain.Int(c, &e.version)
	plain.Text(c, &e.room)
	plain.Int(c, &e.sessions)
	c.NestedBlob(&e.media, e.mediaParts)
	c.NestedBlob(&e.state, e.stateParts)
}

func readEnvelope(b []byte) (envelope, error) {
	if len(b) > MaxCheckpointBytes {
		return envelope{}, fmt.Errorf("%w: %d bytes exceed the limit of %d", ErrCheckpoint, len(b), MaxCheckpointBytes)
	}
	var e envelope
	r := plain.NewReader(b)
	e.code(r)
	switch err := r.End(); {
	case e.version != checkpointVersion:
		return envelope{}, fmt.Errorf("%w: it has version %d, and this release reads %d", ErrCheckpoint, e.version, checkpointVersion)
	case err != nil:
		return envelope{}, fmt.Errorf("%w: %w", ErrCheckpoint, err)
	case e.room == "":
		return envelope{}, fmt.Errorf("%w: it names no room", ErrCheckpoint)
	}
	return e, nil
}
