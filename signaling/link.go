package signaling

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"runtime"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/telemetry/tracing"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Link is one client connection, independent of its transport. A frontend creates it with Connect,
// registers a sender with Carry, passes received frames to Receive from one goroutine, and calls
// Disconnect once after its last read.
type Link struct {
	svc    *Service
	remote string
	from   netip.Prefix // the source whose connection share it uses

	entryNode string // that has proxied the connection, or empty

	// Owned by the goroutine that calls Receive.
	session  *Session
	lobby    *roomLobby // of the latest knock; nil if it never knocked
	knockID  string
	encrypts bool // its latest join declared end-to-end encryption
	strikes  *rate.Limiter

	known bool // it has joined or knocked; guarded by the Service's lock

	// mu is a leaf: it may be taken with a room's lock held, and nothing is taken or called with it held.
	mu       sync.Mutex
	out      []queuedFrame
	held     heldFrames    // follow out
	sending  sendingFrames // precede out
	socket   Socket        // nil: the Carrier gets every frame
	backlog  budget.Excess
	ownBytes int // of all those frames
	bytes    int
	most     int // frames in out before the connection counts as too slow
	mostSize int // and bytes
	closing  *Closing
	joined   bool
	carrier  Carrier
	carrying chan struct{} // closed by the goroutine that sends when it ends; nil: there is none
	deadline *time.Timer
}

// queuedFrame is an encoded frame, or an event whose body stays shared with the other sessions
// until it is sent. An MLS commit for a large group would otherwise be held once per member.
type queuedFrame struct {
	encoded  []byte // nil for an event
	pooled   bool   // encoded is from bufpool, and nothing else refers to it
	event    wire.Body
	seq      int64
	ownBytes int // of an event: the part that no other session shares

	stateless bool // need not wait for a commit
}

// Carrier sends frames, or closes the connection as instructed. An error means that nothing more
// can be sent. One goroutine at a time calls it.
type Carrier func(frames [][]byte, closing *Closing) error

// Closing describes how to close a connection.
type Closing struct {
	Code   int // of the WebSocket close frame
	Reason string
}

// strikes are how many malformed or refused frames a connection may send before it is cut: a burst, then some per second.
const (
	strikeBurst     = 30
	strikePerSecond = 1
)

// Connect registers a new connection from the given remote address. entryNode is the node that proxies
// it, or empty.
func (s *Service) Connect(remote, entryNode string) (*Link, error) {
	l := &Link{
		svc: s, remote: remote, entryNode: entryNode, from: ratelimit.SourceOf(remote), strikes: rate.NewLimiter(strikePerSecond, strikeBurst),
		most: s.cfg.QueuedEvents, mostSize: queuedBytes / 2,
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.stopping:
		return nil, &wire.Error{Code: wire.TooMany, Message: "the server is shutting down", Hint: "try again later", RetryAfterMs: s.retryAfterMs}
	case len(s.links) >= s.cfg.Links || !s.pending.hasRoom(l, s.cfg.WaitingLinks):
		return nil, &wire.Error{Code: wire.TooMany, Message: "the server has too many connections", Hint: "try again later", RetryAfterMs: 5000}
	}
	s.links[l] = struct{}{}
	s.pending.addLink(l)
	l.deadline = time.AfterFunc(s.cfg.JoinTimeout, l.late)
	return l, nil
}

func (l *Link) late() {
	l.mu.Lock()
	joined := l.joined
	l.mu.Unlock()
	if !joined {
		l.shut(wire.CloseViolation, "join timed out")
	}
}

// Receive handles one frame of the client.
func (l *Link) Receive(ctx context.Context, frame []byte) {
	f, refusal := wire.Decode(frame)
	if refusal != nil {
		l.replyNow(f.ID, &wire.Failure{Error: *refusal})
		l.strike()
		return
	}
	if _, isPing := f.Request.(*wire.Ping); isPing {
		l.dispatch(ctx, f)
		return
	}
	ctx, span := tracing.StartMessage(ctx, "signaling", f.Request.Kind())
	defer span.End()
	if refusal := l.dispatch(ctx, f); refusal != nil {
		span.Fail(string(refusal.Code))
	}
}

// Refuse answers a frame that the frontend has discarded. Call it in place of Receive.
func (l *Link) Refuse(refusal *wire.Error) {
	l.replyNow(0, &wire.Failure{Error: *refusal})
	l.strike()
}

// HasJoined reports whether a join, knock or resume has succeeded. Call it between calls of Receive.
func (l *Link) HasJoined() bool { return l.session != nil || l.lobby != nil }

// dispatch handles a request. It returns the refusal of one that was made outside a session.
func (l *Link) dispatch(ctx context.Context, f wire.Frame) *wire.Error {
	if l.session != nil {
		l.session.handle(l, f)
		return nil
	}
	var err *wire.Error
	switch r := f.Request.(type) {
	case *wire.Join:
		l.encrypts = r.E2EE == wire.E2EEVersion || r.PERC != ""
		if err = l.svc.joinQueue.joinInTurn(ctx, l, f.ID, r); err == nil && l.lobby != nil {
			l.lobby.withdraw(l.knockID, l)
		}
	case *wire.Knock:
		err = l.svc.knock(ctx, l, f.ID, r)
	case *wire.Resume:
		err = l.svc.resume(ctx, l, f.ID, r)
	case *wire.Ping:
		if l.lobby == nil {
			err = outside()
			break
		}
		l.replyNow(f.ID, &wire.PingOK{})
	default:
		err = outside()
	}
	if err != nil {
		l.svc.lives.noteRefusal(l, err)
		l.replyNow(f.ID, &wire.Failure{Error: *err})
		l.strike()
	}
	return err
}

func outside() *wire.Error {
	return refuse(wire.BadRequest, "the first request must be join, resume or knock", "")
}

// Carry registers c to be called whenever there is something to send. The Link's sending goroutine
// runs only while frames are queued, so an idle connection needs none.
func (l *Link) Carry(c Carrier) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.carrier = c
	l.signal()
}

// Take returns the queued frames or, once none are left and the connection is to be closed, how to
// close it. It returns false if there is neither. Do not call it after Carry.
func (l *Link) Take() (frames [][]byte, closing *Closing, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.out {
		frames = append(frames, f.encode())
	}
	l.discardQueue()
	l.held.batchFrames, l.held.batchBytes = 0, 0
	if l.chargeBacklog(); len(frames) > 0 || len(l.held.frames) > 0 {
		return frames, nil, len(frames) > 0
	}
	return nil, l.closing, l.closing != nil
}

// Disconnect reports that the connection is closed, and waits for the Carrier to return. The
// session is kept for the resume window.
func (l *Link) Disconnect() {
	l.mu.Lock()
	l.carrier = nil
	carrying := l.carrying
	l.mu.Unlock()
	if carrying != nil {
		<-carrying
	}
	l.mu.Lock()
	l.socket = nil
	l.backlog.Release()
	l.dropHeld(*cmp.Or(l.closing, &Closing{Code: wire.CloseNormal}))
	l.mu.Unlock()
	if l.lobby != nil {
		l.lobby.withdraw(l.knockID, l)
	}
	l.deadline.Stop()
	if l.session != nil {
		l.session.detach(l)
	}
	l.svc.disconnected(l)
}

// attach marks the connection as joined to a room or its lobby. The room's lock is held.
func (l *Link) attach(r *room) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.joined, l.held.hold = true, r.output
}

// unseated gives the connection of somebody who was let in as long to join as a new one has. Called with the room's lock held.
func (l *Link) unseated() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.joined = false
	l.deadline.Reset(l.svc.cfg.JoinTimeout)
}

// pushEvent queues an event, or a reply that may wait. Unless now is set, it waits for another frame or for the next stir,
// but never until the client would count as too slow.
func (l *Link) pushEvent(event queuedFrame, now bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.queue(event); now || len(l.out) >= l.most/2 || l.bytes >= l.mostSize/2 {
		l.signal()
	}
}

// stir sends the events that wait.
func (l *Link) stir() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.out)+len(l.held.frames) > 0 {
		l.signal()
	}
}

// push queues frames, to be sent at once. One that lags too far behind is cut: its events are in the session's log and come again on resume.
func (l *Link) push(frames ...[]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range frames {
		l.queue(queuedFrame{encoded: f})
	}
	l.signal()
}

// queue is called with the lock held.
func (l *Link) queue(f queuedFrame) {
	if l.closing != nil {
		return
	}
	defer l.chargeBacklog()
	if l.ownBytes += f.countOwnBytes(); l.holdBack(f) {
		return
	}
	l.out = append(l.out, f)
	l.bytes += f.size()
	l.checkLag()
}

// checkLag closes the connection of a client that reads too slowly. The lock is held.
func (l *Link) checkLag() {
	if len(l.out) > l.most+l.held.batchFrames || l.bytes > l.mostSize+l.held.batchBytes {
		l.discardQueue()
		l.svc.counters.slow.Add(1)
		l.dropHeld(Closing{wire.CloseSlow, "client reads too slowly"})
	}
}

// replay queues what a resumed connection has missed, which does not count as lagging behind.
func (l *Link) replay(frames []queuedFrame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range frames {
		l.most++
		l.mostSize += f.size()
		l.queue(f)
	}
	l.signal()
}

// supersede closes a connection whose session or knock has moved to another, which gets what is queued.
func (l *Link) supersede(reason string) {
	l.mu.Lock()
	if l.closing == nil {
		l.discardQueue()
	}
	l.mu.Unlock()
	l.shut(wire.CloseTakenOver, reason)
}

// shut has the connection closed once everything queued is sent. The first call counts.
func (l *Link) shut(code int, reason string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closing == nil {
		l.closing = &Closing{code, reason}
		l.holdBack(queuedFrame{})
		l.chargeBacklog()
		l.signal()
	}
}

// signal has the queued frames sent, and the held ones committed. The lock is held.
func (l *Link) signal() {
	if len(l.held.frames) > 0 {
		l.held.hold.requestCheckpoint()
	}
	l.startCarrier()
}

// startCarrier starts the sending goroutine if there is something to send. The lock is held.
func (l *Link) startCarrier() {
	if l.carrier != nil && l.carrying == nil && (len(l.out) > 0 || l.closing != nil && len(l.held.frames) == 0) {
		done := make(chan struct{})
		l.carrying = done
		l.svc.starter.Go(func() { l.carry(done) })
	}
}

func (l *Link) reply(id int64, r wire.Reply) {
	if frame, ok := encodeReply(l.svc.log, id, r); ok {
		l.push(frame)
	}
}

// strike counts an offence; the connection is cut when there are too many.
func (l *Link) strike() {
	if !l.strikes.Allow() {
		l.svc.counters.violations.Add(1)
		l.shut(wire.CloseViolation, "too many refused requests")
	}
}

// largeEncodings limits the replies of up to a few megabytes that are encoded at the same time, because
// each takes several times its size before the backlog counts it.
var largeEncodings = make(chan struct{}, runtime.GOMAXPROCS(0))

func encodeReply(log *slog.Logger, id int64, r wire.Reply) ([]byte, bool) {
	switch r.(type) {
	case *wire.HistoryOK, *wire.PollListOK, *wire.WhiteboardReadOK:
		largeEncodings <- struct{}{}
		defer func() { <-largeEncodings }()
	}
	frame, err := wire.EncodeReply(id, r)
	if err != nil {
		log.Error("signaling: encoding a reply failed", slog.Any("error", err))
	}
	return frame, err == nil
}
