package signaling

import (
	"context"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// maxFeedBytes bounds the events that wait for one viewer. Beyond it, a snapshot replaces them.
	maxFeedBytes = 256 << 10
	// The requests of one viewer.
	viewerRequestsPerSecond = 2
	viewerRequestBurst      = 10
)

// sendSnapshot queues the state that a viewer needs after it has connected or missed events. The
// room's lock is held.
func (b *roomBroadcast) sendSnapshot(v *viewer) {
	b.sendToViewer(v, &wire.ViewerSnapshot{Viewer: string(v.id)})
	b.sendToViewer(v, &wire.ViewerLanguages{Languages: b.listCaptionLanguages(v.audience)})
	sendQuestions(b.room, v)
	b.room.stage.sendInvitation(v)
	v.feed.rejoinEpoch = 0
	viewerRejoins{b.room}.sendToViewer(v)
}

// handleViewerRequest executes a request of a connected viewer. The room's lock is not held.
func (b *roomBroadcast) handleViewerRequest(ctx context.Context, op *roomgate.Operation, v *viewer, request wire.Request) (wire.Reply, *wire.Error) {
	switch q := request.(type) {
	case *wire.Ask:
		return handleAsk(b.room, v, q)
	default:
		return nil, refuse(wire.BadRequest, "a viewer cannot send this request", "")
	}
}

// findViewer returns the viewer with that ID, or nil if it has left. The room's lock is held.
func (b *roomBroadcast) findViewer(id string) *viewer {
	if b.audience != nil {
		if v := b.audience.viewers[sfu.ParticipantID(id)]; v != nil && !v.ended {
			return v
		}
	}
	return nil
}

// sendToViewer queues an event for one viewer. A viewer without a feed misses it, so sendSnapshot must
// cover whatever lasts. The room's lock is held.
func (b *roomBroadcast) sendToViewer(v *viewer, e wire.Event) {
	if body, ok := b.room.encode(e); ok {
		v.feed.enqueue(body, true)
	}
}

// sendToViewers is sendToViewer for the whole audience. The room's lock is held.
func (b *roomBroadcast) sendToViewers(e wire.Event) {
	if b.audience == nil {
		return
	}
	if body, ok := b.room.encode(e); ok {
		for _, v := range b.audience.viewers {
			v.feed.enqueue(body, true)
		}
	}
}

// viewerFeed holds the events that wait for one viewer. It belongs to one node: after a takeover, the
// viewer reconnects and gets a snapshot. The room's lock guards it.
type viewerFeed struct {
	cursor      string // names the last batch; empty if the next one must be a snapshot
	events      []wire.Body
	bytes       int
	needsCommit bool // an event reports state that a standby must have first
	inSnapshot  bool
	rejoinEpoch int64 // of the last rejoin token

	wake     chan struct{} // of the present reader, and closed when another one replaces it
	replaced chan struct{} // closed at the same time, and never sent to
	requests *rate.Limiter
}

func (f *viewerFeed) enqueue(body wire.Body, needsCommit bool) {
	switch {
	case f.inSnapshot:
	case f.cursor == "":
		return
	case f.bytes+body.Len() > maxFeedBytes:
		f.discard()
		f.wakeReader()
		return
	}
	f.events, f.bytes, f.needsCommit = append(f.events, body), f.bytes+body.Len(), f.needsCommit || needsCommit
	f.wakeReader()
}

func (f *viewerFeed) discard() { f.cursor, f.events, f.bytes, f.needsCommit = "", nil, 0, false }

func (f *viewerFeed) wakeReader() {
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// Stopped returns a channel that is closed when a Service has stopped and its clients have disconnected.
// Its feeds end then.
func Stopped(s *Service) <-chan struct{} { return s.idle }

// FeedRequest is a viewer's request to read its feed.
type FeedRequest struct {
	Remote   string // address
	Cursor   string // of the last batch that the viewer has received, if any
	Captions string // a language tag, "*" for all languages, or "" for no captions
}

// FeedBatch is the next events of a feed. It is empty if none has occurred.
type FeedBatch struct {
	Cursor string
	Events []wire.Body
}

// Feed reads the events for one WHEP viewer. It ends when the viewer opens another.
type Feed struct {
	// Replaced is closed when the viewer has opened another feed, and Ended when it has left.
	Replaced, Ended <-chan struct{}

	room   *room
	viewer *viewer
	wake   chan struct{}
}

// findOwnViewer returns the viewer of a stream. The room's lock is held.
func (st *Stream) findOwnViewer(remote string) (*viewer, *wire.Error) {
	if st.room.departed.Load() {
		return nil, refuseMoved()
	}
	v := st.room.broadcast.findViewer(st.id)
	if v == nil {
		return nil, sessionGone()
	}
	if !v.source.IsValid() { // a checkpoint does not have it
		v.source = ratelimit.SourceOf(remote)
	}
	return v, nil
}

// OpenFeed returns the feed of a viewer. It continues after the cursor if it can, and otherwise begins
// with a snapshot.
func (st *Stream) OpenFeed(q FeedRequest) (*Feed, error) {
	language, refusal := parseLanguageChoice(q.Captions)
	if refusal != nil {
		return nil, refusal
	}
	r := st.room
	r.mu.Lock()
	defer r.mu.Unlock()
	v, refusal := st.findOwnViewer(q.Remote)
	if refusal != nil {
		return nil, refusal
	}
	if q.Cursor == "" || q.Cursor != v.feed.cursor {
		if refusal := v.feed.limitRequests(); refusal != nil { // a snapshot costs more than a batch
			return nil, refusal
		}
		v.feed.discard()
	}
	v.reads = language
	if v.feed.wake != nil {
		close(v.feed.wake)
		close(v.feed.replaced)
	}
	v.feed.wake, v.feed.replaced = make(chan struct{}, 1), make(chan struct{})
	return &Feed{Replaced: v.feed.replaced, Ended: v.gone, room: r, viewer: v, wake: v.feed.wake}, nil
}

func (f *viewerFeed) limitRequests() *wire.Error {
	if f.requests == nil {
		f.requests = rate.NewLimiter(viewerRequestsPerSecond, viewerRequestBurst)
	}
	if f.requests.Allow() {
		return nil
	}
	refusal := refuse(wire.RateLimited, "too many requests from this viewer", "try again later")
	refusal.RetryAfterMs = 1000
	return refusal
}

// Next waits for events for up to the given time. It returns them when the standby has the state that they report.
func (f *Feed) Next(ctx context.Context, wait time.Duration) (FeedBatch, error) {
	timeout := time.NewTimer(wait)
	defer timeout.Stop()
	for {
		batch, needsCommit, refusal := f.takeBatch()
		if refusal != nil {
			return FeedBatch{}, refusal
		}
		if needsCommit {
			ctx, cancel := context.WithTimeout(ctx, requestTimeout)
			err := f.room.output.awaitCommit(ctx)
			if cancel(); err != nil {
				return FeedBatch{}, refuseMoved()
			}
		}
		if len(batch.Events) > 0 {
			return batch, nil
		}
		select {
		case <-f.wake:
		case <-f.viewer.gone:
		case <-timeout.C:
			return batch, nil
		case <-ctx.Done():
			return FeedBatch{}, ctx.Err()
		case <-f.room.svc.idle:
			return FeedBatch{}, refuseMoved()
		}
	}
}

func (f *Feed) takeBatch() (batch FeedBatch, needsCommit bool, _ *wire.Error) {
	r, queue := f.room, &f.viewer.feed
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.departed.Load():
		return batch, false, refuseMoved()
	case f.viewer.ended:
		return batch, false, sessionGone()
	case queue.wake != f.wake:
		return batch, false, refuse(wire.Conflict, "the viewer has opened its feed again", "")
	case queue.cursor != "":
		viewerRejoins{r}.sendToViewer(f.viewer)
	}
	switch {
	case queue.cursor == "":
		queue.inSnapshot = true
		r.broadcast.sendSnapshot(f.viewer)
		queue.inSnapshot = false
	case len(queue.events) == 0:
		return FeedBatch{Cursor: queue.cursor}, false, nil
	}
	batch, needsCommit = FeedBatch{Cursor: id.New(""), Events: queue.events}, queue.needsCommit
	queue.discard()
	queue.cursor = batch.Cursor
	return batch, needsCommit, nil
}

// Request executes a viewer's request, and returns the reply when the standby has its effects.
func (st *Stream) Request(ctx context.Context, remote string, request wire.Request) (wire.Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	reply, refusal := st.executeRequest(ctx, remote, request)
	if refusal != nil {
		st.CountRefusal()
		return nil, refusal
	}
	if st.room.output.awaitCommit(ctx) != nil {
		return nil, refuseMoved()
	}
	return reply, nil
}

// CountRefusal counts a viewer's request that was refused.
func (st *Stream) CountRefusal() { st.room.svc.counters.viewerRefusals.Add(1) }

func (st *Stream) executeRequest(ctx context.Context, remote string, request wire.Request) (wire.Reply, *wire.Error) {
	r := st.room
	ctx, op, refusal := r.beginOperation(ctx)
	if refusal != nil {
		return nil, refusal
	}
	defer op.End()
	r.mu.Lock()
	v, refusal := st.findOwnViewer(remote)
	switch {
	case refusal != nil:
	case !v.connected:
		refusal = refuse(wire.Conflict, "the viewer's media has not connected", "try again when the broadcast plays")
	default:
		refusal = v.feed.limitRequests()
	}
	r.mu.Unlock()
	if refusal != nil {
		return nil, refusal
	}
	return r.broadcast.handleViewerRequest(ctx, op, v, request)
}
