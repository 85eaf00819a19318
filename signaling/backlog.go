package signaling

import (
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

// What a connection and a session hold without being charged, so that ordinary ones are never evicted.
// A session's allowance has room for the largest offer.
const (
	linkAllowance    = 16 << 10
	sessionAllowance = 96 << 10
)

// chargeBacklog accounts for the queued frames. Shared events count once the connection is closing,
// because it then keeps them after the others have moved on. An evicted client resumes. The lock is held.
func (l *Link) chargeBacklog() {
	bytes := l.ownBytes
	if l.closing != nil {
		if bytes = max(bytes, l.bytes+l.sending.bytes); l.sending.bytes > 0 { // it may have to wait for its client
			bytes += budget.ConnCost
		}
	}
	if excess := bytes - linkAllowance; l.socket != nil && !l.backlog.Equals(excess) {
		l.backlog.Set(excess, l.svc.cfg.Backlog, l.from, l.socket.Abort)
	}
}

// chargeBacklog accounts for the events and replies that are kept for a resume. An evicted session goes
// on, and can be resumed if its client has received them. The room's lock is held.
func (sess *Session) chargeBacklog() {
	excess := sess.events.ownBytes + sess.replies.bytes - sessionAllowance
	if !sess.seated || sess.ended {
		excess = 0
	}
	if sess.backlog.Equals(excess) {
		return
	}
	sess.backlog.Set(excess, sess.svc.cfg.Backlog, ratelimit.SourceOf(sess.remote), func() {
		go func() { // the goroutine that evicts may hold the lock
			sess.room.mu.Lock()
			defer sess.room.mu.Unlock()
			sess.discardBacklog()
		}()
	})
}

// discardBacklog drops the oldest events and replies until the rest is within the allowance. The room's
// lock is held.
func (sess *Session) discardBacklog() {
	for sess.replies.bytes > sessionAllowance/2 {
		sess.replies.drop()
	}
	for sess.events.ownBytes > sessionAllowance-sess.replies.bytes {
		sess.events.forget(sess.events.own[0].seq)
	}
	sess.chargeBacklog()
}
