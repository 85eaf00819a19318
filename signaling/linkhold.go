package signaling

import (
	"slices"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// heldFactor bounds the held frames of a connection, as a multiple of what it may lag behind.
const heldFactor = 8

// heldFrames is the frames of a Link that wait for a commit, or for a frame before them that does.
// The Link's lock guards it.
type heldFrames struct {
	hold   *outputHold // of the room that the connection has joined or knocked at; nil before
	frames []heldFrame
	bytes  int

	// The largest batch that a commit has released since the last take. The client had no chance to
	// read it earlier, so it does not count as lag.
	batchFrames, batchBytes int
}

// heldFrame is a frame that waits. An empty frame stands for the close frame.
type heldFrame struct {
	queuedFrame
	mark holdMark
}

func (f queuedFrame) size() int { return len(f.encoded) + f.event.Len() }

// holdBack reports whether a frame cannot be sent now; it is then held or dropped. The lock is held.
func (l *Link) holdBack(f queuedFrame) bool {
	h := &l.held
	var mark holdMark
	ok := true
	if h.hold != nil && !f.stateless {
		mark, ok = h.hold.markFrame(l)
	}
	switch {
	case !ok:
		l.ownBytes -= f.countOwnBytes()
		l.dropHeld(Closing{wire.CloseMoved, movedText})
	case mark.hold == nil && len(h.frames) == 0:
		return false
	case len(h.frames) >= heldFactor*l.most || h.bytes > heldFactor*l.mostSize:
		l.ownBytes -= f.countOwnBytes()
		l.dropHeld(Closing{wire.CloseMoved, "replication is stalled"})
	default:
		h.frames = append(h.frames, heldFrame{f, mark})
		h.bytes += f.size()
	}
	return true
}

// flushCommitted sends the held frames that are committed.
func (l *Link) flushCommitted() {
	l.mu.Lock()
	defer l.mu.Unlock()
	h := &l.held
	frames, bytes := 0, 0
	for ; frames < len(h.frames) && h.frames[frames].mark.isCommitted(); frames++ {
		if f := h.frames[frames].queuedFrame; f.size() > 0 {
			l.out = append(l.out, f)
			bytes += f.size()
		}
	}
	if frames == 0 {
		return
	}
	if h.frames = slices.Delete(h.frames, 0, frames); len(h.frames) == 0 {
		h.frames = nil
	}
	h.bytes, l.bytes = h.bytes-bytes, l.bytes+bytes
	h.batchFrames, h.batchBytes = max(h.batchFrames, frames), max(h.batchBytes, bytes)
	l.checkLag()
	l.startCarrier()
}

const movedText = "the meeting moved to another server"

// closeMoved drops the held frames and tells the client to resume.
func (l *Link) closeMoved() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closing == nil || len(l.held.frames) > 0 {
		l.dropHeld(Closing{wire.CloseMoved, movedText})
	}
}

// dropHeld closes the connection after the frames that are not held. The lock is held.
func (l *Link) dropHeld(c Closing) {
	for _, f := range l.held.frames {
		l.ownBytes -= f.countOwnBytes()
	}
	l.held.frames, l.held.bytes, l.closing = nil, 0, &c
	l.chargeBacklog()
	l.startCarrier()
}

// replyNow sends a reply that reveals no state of the meeting, and so waits for no checkpoint of
// its own.
func (l *Link) replyNow(id int64, r wire.Reply) {
	if frame, ok := encodeReply(l.svc.log, id, r); ok {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.queue(queuedFrame{encoded: frame, stateless: true})
		l.signal()
	}
}
