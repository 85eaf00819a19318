package signaling

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/system/bufpool"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// maxStateBytes limits the signaling state in a checkpoint. The rest is for the media.
const maxStateBytes = MaxCheckpointBytes * 3 / 4

// export is one call of Meeting.Export. The fields after taken are valid once that is closed.
type export struct {
	mode  sfu.HandoverMode
	taken chan struct{}

	number   uint64
	sessions int
	state    []byte
	parts    []plain.Part // of state
	err      error
}

// Export returns a consistent snapshot of the room and its media. Requests wait meanwhile.
//
// With sfu.Freeze the meeting stops on this node for good, and Abandon must follow. If that export
// fails, Done tells whether the meeting has stopped. With sfu.ICEOnly the result is that of
// Checkpoint.ICE.
func (m *Meeting) Export(ctx context.Context, mode sfu.HandoverMode) (Checkpoint, error) {
	r := m.room
	if err := r.gate.Lock(ctx); err != nil {
		return Checkpoint{}, err
	}
	defer r.gate.Unlock()
	if !r.retain() {
		return Checkpoint{}, ErrMeetingGone
	}
	defer r.svc.exit(r)
	if !m.Movable() {
		return Checkpoint{}, ErrNotMovable
	}
	x := &export{mode: mode, taken: make(chan struct{})}
	media, err := m.exportMedia(ctx, x)
	if r.departed.Load() {
		m.leaveTable()
	}
	var c Checkpoint
	if err == nil {
		c, err = m.assembleCheckpoint(x, media)
		bufpool.Put(x.state)
	}
	if err != nil {
		return Checkpoint{}, fmt.Errorf("signaling: export %s: %w", r.id, err)
	}
	return c, nil
}

// exportMedia exports the conference, and returns once the room's state is taken at the matching
// point in the SFU's events.
func (m *Meeting) exportMedia(ctx context.Context, x *export) (sfu.Handover, error) {
	r := m.room
	r.mu.Lock()
	m.export = x
	r.mu.Unlock()
	media, err := r.svc.cfg.Media.MovableConference(r.id).Export(ctx, x.mode)
	if err == nil {
		// The event comes unless the SFU is closing. After a freeze, giving up would lose the meeting.
		timeout := time.NewTimer(requestTimeout)
		defer timeout.Stop()
		select {
		case <-x.taken:
		case <-timeout.C:
		case <-m.done:
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch waiting := m.export == x; {
	case errors.Is(err, sfu.ErrNotFound): // no participant has media
		m.takeState()
		return sfu.Handover{}, x.err
	case err == nil && waiting:
		m.lateEvents++
		err = errors.New("the SFU did not confirm the export")
	}
	if err != nil && x.mode == sfu.Freeze && !errors.Is(err, ctx.Err()) { // the media has stopped all the same
		r.output.cut(true)
		r.departed.Store(true)
	}
	m.export = nil
	return media, cmp.Or(err, x.err)
}

// handleExported handles sfu.EventExported. The room's lock is held.
func (m *Meeting) handleExported() {
	if m.lateEvents > 0 {
		m.lateEvents--
		return
	}
	m.takeState()
}

// takeState completes the export that is waiting, if any. The room's lock is held.
func (m *Meeting) takeState() {
	r, x := m.room, m.export
	if x == nil {
		return
	}
	m.export = nil
	defer close(x.taken)
	if r.departed.Load() {
		x.err = ErrMeetingGone
		return
	}
	if x.mode != sfu.ICEOnly {
		r.batch.flushAll(r) // before the cut, after which a frozen room numbers no event
	}
	select {
	case <-r.output.pending:
	default:
	}
	x.number = r.output.cut(x.mode == sfu.Freeze)
	r.departed.Store(x.mode == sfu.Freeze) // it was false, and Abandon needs the lock
	if x.sessions = r.people(); r.broadcast.audience != nil {
		x.sessions += len(r.broadcast.audience.viewers)
	}
	if x.mode != sfu.ICEOnly {
		w := plain.NewWriter(bufpool.Get(m.lastSize + m.lastSize/8))
		w.TrackParts()
		writeRoomState(w, r, time.Now())
		x.state, x.parts, x.err = w.Bytes(), w.Parts(), w.Err()
		m.lastSize = len(x.state)
	}
}

func (m *Meeting) assembleCheckpoint(x *export, media sfu.Handover) (Checkpoint, error) {
	e := envelope{version: checkpointVersion, room: m.room.id, sessions: uint32(x.sessions), media: media.Expose(), state: x.state, mediaParts: media.Parts, stateParts: x.parts}
	w := plain.NewWriter(bufpool.Get(len(e.room) + len(e.media) + len(e.state) + 32))
	w.TrackParts()
	if e.code(w); len(w.Bytes()) > MaxCheckpointBytes {
		return Checkpoint{}, fmt.Errorf("%d bytes exceed the limit of %d", len(w.Bytes()), MaxCheckpointBytes)
	}
	c := Checkpoint{b: w.Bytes(), meeting: m, number: x.number, mode: x.mode, media: media, wiped: new(atomic.Bool)}
	c.Parts = w.Parts()
	return c, w.Err()
}

// writeRoomState encodes a room. The room's lock is held.
func writeRoomState(w *plain.Coder, r *room, now time.Time) {
	r.lobby.decisions.Expire(now)
	st, size := captureRoom(r, queuedBytes+wire.MaxFrameBytes)
	if size > maxStateBytes/2 {
		st, _ = captureRoom(r, maxStateBytes/2/len(r.seated))
	}
	st.code(w, now)
	recycleSessionList(st.sessions)
}

// captureRoom returns the state of a room with at most logBytes of events and as much of replies
// for each session, and the size of all those.
func captureRoom(r *room, logBytes int) (*roomState, int) {
	st := &roomState{
		closed: r.closed, speakers: r.speakers, fields: captureFields(r), recording: r.recording, metadata: r.metadata, group: r.encryption.group,
		lobby: r.lobby.queue, chat: r.chat.log, decisions: r.lobby.decisions,
		reactions: r.reactions.board, breakouts: r.breakouts.set, broadcast: r.broadcast.state,
		sessions: slices.Grow(getSessionList(), len(r.seated)),
	}
	if r.admission.loaded {
		st.admission = &r.admission.policy
	}
	if c := r.encryption.connector; c != nil {
		st.connector = &connectorState{participant: c.Participant, sponsor: c.Sponsor, recording: c.recording, dismissed: c.isDismissed() || c.failed}
	}
	if a := r.broadcast.audience; a != nil {
		for _, v := range a.viewers {
			if !v.ended && v.stream != nil {
				st.viewers = append(st.viewers, viewerState{v.id, v.stream.state})
			}
		}
		slices.SortFunc(st.viewers, func(a, b viewerState) int { return cmp.Compare(a.id, b.id) })
	}
	logs := logCapture{indices: map[*byte]int{}, limit: logBytes}
	for _, sess := range r.seated {
		s := captureSession(sess)
		s.log = logs.capture(sess)
		st.sessions = append(st.sessions, s)
	}
	st.bodies = logs.bodies
	return st, logs.size
}

func captureSession(sess *Session) sessionState {
	m := &sess.media
	s := sessionState{
		id: sess.id, participant: sess.participant, name: sess.name, client: sess.client, remote: sess.remote,
		resume: sess.resume, since: sess.since, principal: sess.principal, direct: sess.direct,
		// The entry of a broadcast that is being stopped becomes a stream without state, which Activate ends.
		broadcast:  sess.broadcast != nil && sess.broadcast == sess.room.broadcast.audience,
		breakoutID: sess.breakoutID, languages: sess.captions.languages, reads: sess.captions.reads,
		dataAllowed: m.dataAllowed, data: m.data, offer: m.offer, offerSeq: m.offerSeq, answered: m.answered,
		tracks: make([]wire.Track, len(m.tracks)),
	}
	if w := sess.expiry; w != nil && !w.hidden {
		s.expires = w.deadline
	}
	if m.stream != nil {
		s.stream = m.stream.state
	}
	for i, t := range m.tracks {
		s.tracks[i] = *t
	}
	return s
}

// logCapture collects the logs of a room's sessions. The logs hold only what the clients have not
// acknowledged, and an event for several sessions is one body in memory.
type logCapture struct {
	limit   int
	indices map[*byte]int
	bodies  [][]byte
	size    int
}

func (c *logCapture) capture(sess *Session) logState {
	events, replies := &sess.events, &sess.replies
	l := logState{lastSeq: events.last, step: events.step, stepSeq: events.stepSeq, forgotten: replies.forgotten}
	kept := events.kept
	for size := events.bytes; size > c.limit; kept = kept[1:] {
		size -= kept[0].Len()
	}
	l.events = make([]byte, 0, 2*len(kept))
	for _, body := range kept {
		text := body.Bytes()
		i, ok := c.indices[&text[0]]
		if !ok {
			i = len(c.bodies)
			c.indices[&text[0]], c.bodies = i, append(c.bodies, text)
			c.size += len(text)
		}
		l.events = binary.AppendUvarint(l.events, uint64(i))
	}
	size := replies.bytes
	for _, r := range replies.order {
		frame := replies.frames[r.id]
		if size > c.limit {
			size, l.forgotten = size-len(frame), max(l.forgotten, r.id)
			continue
		}
		l.replies = append(l.replies, replyState{r, frame})
		c.size += len(frame)
	}
	return l
}
