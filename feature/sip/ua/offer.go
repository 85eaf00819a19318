package ua

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/emiago/sipgo/sip"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// endBadAnswer ends a call whose SDP answer is unusable, because an answer cannot be rejected.
var endBadAnswer = End{Cause: causeIncompatible, Text: "no acceptable media"}

// offerAnswer runs a call's offer/answer exchanges, one at a time (RFC 3261 §14, RFC 3311).
type offerAnswer struct {
	call *Call
	// idle holds a token while no exchange is in progress. For an offerless INVITE, the token is
	// out until the ACK.
	idle chan struct{}

	mu    sync.Mutex // serializes the calls to media
	media Negotiator
}

func (o *offerAnswer) setMedia(media Negotiator) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.media = media
}

func (o *offerAnswer) describe(offer []byte) ([]byte, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return describeSession(o.media, offer)
}

// describeForPeer is describe for the peer's re-INVITE or UPDATE.
func (o *offerAnswer) describeForPeer(offer []byte) ([]byte, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if offer == nil {
		return o.media.OfferAllCodecs()
	}
	return describeSession(o.media, offer)
}

func (o *offerAnswer) accept(answer []byte) error {
	if answer == nil {
		return errors.New("ua: the peer sent no SDP answer")
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := o.media.Accept(answer); err != nil {
		return fmt.Errorf("ua: negotiate media: %w", err)
	}
	return nil
}

func (o *offerAnswer) selectFork(id int, confirm bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.media.SelectFork(id); confirm {
		o.media.ConfirmFork()
	}
}

func (o *offerAnswer) tryBegin() bool {
	select {
	case <-o.idle:
		return true
	default:
		return false
	}
}

func (o *offerAnswer) complete() { notify(o.idle) }

// newRefreshResponse returns the 200 response to a re-INVITE or an UPDATE, without a body.
func (d *dialog) newRefreshResponse(tx *serverTx) *sipmsg.Message {
	state, _ := d.snapshot()
	return tx.newResponse(200, d.agent.newContact(tx.flow, &state), d.agent.cfg.newAllow(tx.flow.Peer, state.Phone), newField("Supported", "timer, replaces"))
}

// handleRefresh answers a re-INVITE or an UPDATE.
func (o *offerAnswer) handleRefresh(tx *serverTx) {
	c := o.call
	offer, ok := readOffer(tx)
	if !ok {
		return
	}
	terms, ok := negotiateSession(tx)
	if !ok {
		return
	}
	res := c.dialog.newRefreshResponse(tx)
	invite := tx.req.Method == "INVITE"
	if invite || offer != nil {
		if invite && !c.established.Load() || !o.tryBegin() {
			tx.refuse(491, "an offer is in progress")
			return
		}
		sdp, err := o.describeForPeer(offer)
		if err != nil || offer != nil {
			defer o.complete()
		}
		if err != nil {
			tx.refuse(488, limitText(err.Error()))
			return
		}
		res.SetBody(sdpType, sdp)
	}
	c.dialog.update(func(s *DialogState) { s.refreshTarget(tx.req) })
	c.dialog.setFlow(tx.flow)
	if c.established.Load() {
		terms.addToResponse(res)
		c.timer.restart(terms)
	}
	if invite {
		// A re-INVITE implies that the previous 2xx response arrived (RFC 5407 §3.1.4).
		c.unacknowledged.start(tx, res, offer == nil)
	}
	tx.send(res)
}

func (o *offerAnswer) handleACK(ack *sipmsg.Message) {
	pending := o.call.unacknowledged
	if !pending.isPending() || ack.CSeq != pending.tx.req.CSeq {
		return
	}
	o.call.unacknowledged = unacknowledgedResponse{}
	if pending.hasOffer && o.call.ctx.Err() == nil {
		if answer, _ := findSDP(ack); o.accept(answer) != nil {
			o.call.finish(endBadAnswer, true)
		}
		o.complete()
	}
}

// renegotiateSession recovers from SDP that had to be ignored: the callee can repeat it as the answer to a
// new offer. That offer has all codecs, because the callee may have changed to another one.
func (o *offerAnswer) renegotiateSession() {
	c := o.call
	c.agent.log.write(logLevel, "the callee changed its SDP answer, sending a new offer", "source", c.Peer().Addr, "call_id", c.State().CallID)
	if err := o.sendOffer(o.describeForPeer); err != nil && c.ctx.Err() == nil {
		c.agent.log.write(slog.LevelWarn, "new SDP offer failed, the call may have no audio", "reason", limitText(err.Error()), "call_id", c.State().CallID)
	}
}

func (o *offerAnswer) sendReinvite() error { return o.sendOffer(o.describe) }

// sendOffer sends a re-INVITE, and repeats it after glare (RFC 3261 §14.1) or 422.
func (o *offerAnswer) sendOffer(describe func([]byte) ([]byte, error)) error {
	const maxAttempts = 5
	c := o.call
	for attempt := 1; ; attempt++ {
		select {
		case <-o.idle:
		case <-c.ctx.Done():
			return ErrEnded
		}
		err := o.exchangeOffer(describe)
		c.endIfGone(err)
		var delay time.Duration
		switch status := statusOf(err); {
		case attempt == maxAttempts:
			return err
		case status == 491 && c.State().Outgoing:
			delay = 2100*time.Millisecond + rand.N(1900*time.Millisecond)
		case status == 491:
			delay = rand.N(2 * time.Second)
		case status == 500 && responseSeconds(err, "Retry-After") > 0:
			delay = min(responseSeconds(err, "Retry-After"), 10*time.Second)
		case !c.timer.raiseInterval(err):
			return err
		}
		if !run.Sleep(c.ctx, delay) {
			return ErrEnded
		}
	}
}

// exchangeOffer sends one re-INVITE. The caller has taken the idle token.
func (o *offerAnswer) exchangeOffer(describe func([]byte) ([]byte, error)) error {
	c := o.call
	complete := sync.OnceFunc(o.complete)
	defer complete()
	if c.ctx.Err() != nil {
		return ErrEnded
	}
	offer, err := describe(nil)
	if err != nil {
		return fmt.Errorf("ua: create offer: %w", err)
	}
	// A provisional response stops the transaction's own timer.
	ctx, cancel := context.WithTimeout(c.agent.ctx, 2*sip.Timer_B)
	defer cancel()
	out, err := c.dialog.send(ctx, "INVITE", func(req *sipmsg.Message) {
		req.Fields = append(req.Fields, c.agent.cfg.newAllow(c.Peer(), c.State().Phone), newField("Supported", "timer, replaces"))
		c.timer.addToRequest(req)
		req.SetBody(sdpType, offer)
	})
	if errors.Is(err, context.DeadlineExceeded) && statusOf(err) == 0 {
		return newLocalError(408, err)
	}
	if err != nil {
		return err
	}
	c.dialog.update(func(s *DialogState) { s.refreshTarget(out.res) })
	state, f := c.dialog.snapshot()
	if c.ctx.Err() != nil {
		err = ErrEnded
	} else {
		answer, _ := findSDP(out.res)
		err = o.accept(answer)
		c.establish(c.timer.readResponse(out.res))
	}
	complete() // before the ACK, after which the peer may send its next offer
	repeat := c.dialog.sendACK(state, f, out.tx)
	out.tx.accepted.Store(new(func(*sipmsg.Message) { repeat() }))
	if err != nil {
		c.finish(endBadAnswer, true)
	}
	return err
}

// unacknowledgedResponse retransmits a 2xx response to an INVITE until its ACK arrives
// (RFC 3261 §13.3.1.4). The zero value has no response.
type unacknowledgedResponse struct {
	tx       *serverTx
	data     []byte
	hasOffer bool // the ACK carries the answer
	interval time.Duration
	due      <-chan time.Time
	deadline time.Time
}

func (u *unacknowledgedResponse) start(tx *serverTx, res *sipmsg.Message, hasOffer bool) {
	*u = unacknowledgedResponse{tx, res.Marshal(), hasOffer, sip.T1, time.After(sip.T1), time.Now().Add(sip.Timer_H)}
}

func (u *unacknowledgedResponse) isPending() bool { return u.tx != nil }

// retransmit reports false when it gives up.
func (u *unacknowledgedResponse) retransmit() bool {
	if !time.Now().Before(u.deadline) {
		*u = unacknowledgedResponse{}
		return false
	}
	_ = u.tx.agent.transports.send(u.tx.flow, u.data)
	u.interval = min(2*u.interval, sip.T2)
	u.due = time.After(min(u.interval, time.Until(u.deadline)))
	return true
}
