package ua

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

const (
	// maxForks bounds the early dialogs that one INVITE may create.
	maxForks = 16
	// reorderTimeout is how long a request waits for the response that creates its early dialog.
	reorderTimeout = 200 * time.Millisecond
)

// fork is one of the dialogs that an outgoing INVITE creates, with its own sequence numbers and
// offer/answer state (RFC 3261 §13.2.2.4, RFC 6337 §3.1).
type fork struct {
	dialog
	id     int // for Negotiator.SelectFork; from 1
	invite *clientTx
	tag    string

	nextRSeq int    // 0 before the first reliable response
	answer   []byte // the last one accepted
	settled  bool   // a reliable response has carried the answer
	current  []byte // answer, or the offer of a later UPDATE
	diverged bool   // the latest SDP was ignored, and describes another session
	refusal  error  // why that answer is unusable
	ended    bool
	hungUp   bool // the peer has sent BYE
}

// forkSet holds the dialogs of an outgoing call. Until one is confirmed it serves their requests, and
// early media follows the one that has most recently sent SDP (RFC 3960 §3.1).
type forkSet struct {
	call    *Call
	initial DialogState
	changed chan struct{}

	mu        sync.Mutex
	forks     []*fork // of all attempts, in the order of their latest SDP
	confirmed bool
}

// findFork returns the dialog of a response, and creates it if necessary. It returns nil for a
// provisional response beyond maxForks.
func (s *forkSet) findFork(tx *clientTx, res *sipmsg.Message) *fork {
	siblings := 0
	for _, f := range s.forks {
		if f.invite != tx {
			continue
		}
		if siblings++; f.tag == res.To.Tag() {
			return f
		}
	}
	if siblings >= maxForks && res.Status < 200 {
		return nil
	}
	state := s.initial
	state.Peer, state.Transport, state.Secure = tx.flow.Addr, tx.flow.Transport, tx.flow.Transport == TLS
	state.LocalAddr, state.LocalCSeq = tx.flow.Local, tx.req.CSeq
	f := &fork{
		dialog: dialog{agent: s.call.agent, auth: s.call.dialog.auth, state: state, flow: tx.flow},
		id:     len(s.forks) + 1, invite: tx, tag: res.To.Tag(),
	}
	s.forks = append(s.forks, f)
	notify(s.changed)
	return f
}

// applyProvisional reports whether a response shows progress, and whether there is early media.
func (s *forkSet) applyProvisional(tx *clientTx, res *sipmsg.Message) (progress, earlyMedia bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.findFork(tx, res)
	rseq, reliable := sipmsg.ParseNumber(res.Get("RSeq"))
	reliable = reliable && res.To.Tag() != "" && res.Contains("Require", "100rel")
	// Retransmitted and reordered responses are ignored (RFC 3262 §4).
	if f == nil || f.ended || reliable && f.nextRSeq != 0 && rseq != f.nextRSeq {
		s.call.agent.stats.ignored.Add(1)
		return false, s.selectEarlyMedia()
	}
	f.update(func(state *DialogState) { state.applyResponse(res) })
	if answer, _ := findSDP(res); answer != nil && res.Status != 199 {
		s.applyAnswer(f, answer, reliable)
	}
	f.ended = res.Status == 199 || f.refusal != nil // RFC 6228 §4
	earlyMedia = s.selectEarlyMedia()
	if reliable {
		f.nextRSeq = rseq + 1
		f.sendPRACK(rseq, f.refusal != nil)
	}
	return !f.ended, earlyMedia
}

// applyAnswer takes the SDP of a response. Only the first reliable one is the answer: SDP before it is a
// preview, and SDP after it is ignored (RFC 3261 §13.2.1, RFC 6337 §3.1.1).
func (s *forkSet) applyAnswer(f *fork, answer []byte, reliable bool) {
	if f.settled {
		if answer != nil {
			f.diverged = !bytes.Equal(answer, f.answer) && !slices.Equal(listSessionLines(answer), listSessionLines(f.current))
		}
		return
	}
	if f.settled = reliable; f.answer != nil && (answer == nil || bytes.Equal(answer, f.answer)) {
		return
	}
	s.call.offers.selectFork(f.id, false)
	if err := s.call.offers.accept(answer); err == nil {
		f.answer, f.current = answer, answer
		s.moveToEnd(f)
	} else if a := s.call.agent; reliable { // a preview may decline early media
		f.refusal = &StatusError{Status: 488, Phrase: sipmsg.StatusText(488), Cause: causeIncompatible, Err: err}
		a.stats.refused.Add(1)
		a.log.write(logLevel, "SDP answer refused", "source", f.invite.flow.Addr, "reason", limitText(err.Error()), "call_id", s.initial.CallID)
	}
}

// listSessionLines leaves out the origin, whose version some peers increment in every message.
func listSessionLines(sdp []byte) []string {
	lines := strings.FieldsFunc(string(sdp), func(r rune) bool { return r == '\r' || r == '\n' })
	return slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "o=") })
}

func (s *forkSet) moveToEnd(f *fork) {
	s.forks = append(slices.DeleteFunc(s.forks, func(other *fork) bool { return other == f }), f)
}

// selectEarlyMedia reports whether any early dialog has media.
func (s *forkSet) selectEarlyMedia() bool {
	id := 0
	for _, f := range s.forks {
		if f.answer != nil && !f.ended {
			id = f.id
		}
	}
	s.call.offers.selectFork(id, false)
	return id != 0
}

// sendPRACK acknowledges a response in the background. With release, it then ends the early dialog,
// which leaves the other forks ringing (RFC 3261 §15).
func (f *fork) sendPRACK(rseq int, release bool) {
	f.agent.spawn(func() {
		_, _ = f.send(f.agent.ctx, "PRACK", func(req *sipmsg.Message) {
			req.Add("RAck", strconv.Itoa(rseq)+" "+formatCSeq(f.invite.req.CSeq, "INVITE"))
		})
		if release {
			_, _ = f.send(f.agent.ctx, "BYE", func(req *sipmsg.Message) {
				req.Fields = append(req.Fields, newReason("Q.850", endBadAnswer.Cause, endBadAnswer.Text))
			})
		}
	})
}

// confirmFork makes the dialog of a 2xx response the call's. An error means that it has no usable answer.
func (s *forkSet) confirmFork(out outcome) (diverged bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, tag := s.call, out.res.To.Tag()
	answer, _ := findSDP(out.res)
	if f := s.findEarly(""); f != nil && answer == nil && s.findEarly(tag) == nil {
		answer = f.answer // an RFC 2543 peer has no tag in provisional responses
	}
	f := s.findFork(out.tx, out.res)
	s.applyAnswer(f, answer, true)
	c.offers.selectFork(f.id, true)
	f.moveTo(&c.dialog)
	c.dialog.update(func(state *DialogState) {
		if state.applyResponse(out.res); out.destination.stream == nil {
			state.Dialed, state.ServerName = true, out.destination.serverName
		}
	})
	if f.hungUp { // the BYE has overtaken the response
		c.finish(End{Remote: true, Cause: causeNormalClearing}, false)
	} else if f.refusal == nil {
		c.establish(c.timer.readResponse(out.res))
	}
	c.offers.complete()
	s.confirmed = true
	notify(s.changed)
	return f.diverged && !f.hungUp, f.refusal
}

// releaseFork acknowledges an unwanted 2xx response and sends BYE. It returns a function that repeats
// the ACK.
func (s *forkSet) releaseFork(tx *clientTx, res *sipmsg.Message) (repeat func()) {
	s.mu.Lock()
	f := s.findFork(tx, res)
	f.ended = true
	s.mu.Unlock()
	f.update(func(state *DialogState) { state.applyResponse(res) })
	state, flow := f.snapshot()
	repeat = f.sendACK(state, flow, tx)
	f.agent.spawn(func() { _, _ = f.send(f.agent.ctx, "BYE", func(*sipmsg.Message) {}) })
	return repeat
}

// endForks ends the early dialogs after a final response (RFC 3261 §12.3). It returns the highest CSeq
// that they have used, or 0 if there were none.
func (s *forkSet) endForks() (cseq uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.forks {
		state, _ := f.snapshot()
		f.ended, cseq = true, max(cseq, state.LocalCSeq)
		f.close()
	}
	return cseq
}

// findRefusal returns the error of an unusable answer, or nil.
func (s *forkSet) findRefusal() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.forks {
		err = cmp.Or(err, f.refusal)
	}
	return err
}

func (s *forkSet) findEarly(tag string) *fork {
	for _, f := range s.forks {
		if !f.ended && !s.confirmed && matchesTag(tag, f.tag) {
			return f
		}
	}
	return nil
}

// hasEarly reports whether an early dialog has the remote tag. s may be nil.
func (s *forkSet) hasEarly(tag string) bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.findEarly(tag) != nil
}

// serveRequest handles a request in an early dialog. It reports false if the call is confirmed.
func (s *forkSet) serveRequest(tx *serverTx) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, tag := s.call, tx.req.From.Tag()
	// Responses take another path through the agent, so a request can overtake them.
	for deadline := time.Now().Add(reorderTimeout); !s.confirmed && s.findEarly(tag) == nil && time.Now().Before(deadline); {
		s.mu.Unlock()
		select {
		case <-s.changed:
		case <-time.After(time.Until(deadline)):
		}
		s.mu.Lock()
	}
	switch f, method := s.findEarly(tag), tx.req.Method; {
	case s.confirmed:
		return false
	case method == "ACK":
		c.agent.stats.ignored.Add(1)
	case f == nil:
		tx.refuse(481, "unknown dialog")
	case !c.admitRequest(&f.dialog, tx):
	case method == "BYE":
		f.ended, f.hungUp = true, true
		s.selectEarlyMedia()
		tx.respond(200)
	case method == "UPDATE":
		s.handleUpdate(f, tx)
	default:
		c.handleRequest(tx)
	}
	return true
}

// handleUpdate implements RFC 3311 §5.2 for an early dialog.
func (s *forkSet) handleUpdate(f *fork, tx *serverTx) {
	offer, ok := readOffer(tx)
	if !ok {
		return
	}
	res := f.newRefreshResponse(tx)
	if offer != nil {
		if !f.settled {
			tx.refuse(491, "an offer is in progress")
			return
		}
		s.call.offers.selectFork(f.id, false)
		answer, err := s.call.offers.describe(offer)
		if err != nil {
			s.selectEarlyMedia()
			tx.refuse(488, limitText(err.Error()))
			return
		}
		s.moveToEnd(f)
		f.current, f.diverged = offer, false
		res.SetBody(sdpType, answer)
	}
	f.update(func(state *DialogState) { state.refreshTarget(tx.req) })
	f.setFlow(tx.flow)
	tx.send(res)
}
