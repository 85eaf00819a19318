package ua

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

// Call is an established dialog.
type Call struct {
	PeerInfo PeerInfo

	agent          *Agent
	key            dialogKey // owned by run
	replacements   chan replacement
	dialog         dialog
	forks          *forkSet // nil unless Dial has placed the call
	offers         offerAnswer
	timer          sessionTimer
	transfers      transfers
	unacknowledged unacknowledgedResponse // owned by run
	peerHungUp     bool                   // owned by run
	digits         chan byte
	identities     chan Identity // holds the latest
	fastUpdates    chan struct{}
	established    atomic.Bool
	reached        chan struct{}
	markReached    func()

	ctx      context.Context // canceled when the call ends
	cancel   context.CancelFunc
	released chan struct{} // closed when run has returned

	mu      sync.Mutex
	inbox   chan *serverTx // in order of arrival
	removed bool           // nothing reads inbox any more
	end     *End
	owesBye bool // set once, with end
}

// End describes the end of a call.
type End struct {
	Remote bool // the peer sent BYE
	Cause  int  // Q.850 cause
	Text   string
}

func newCall(a *Agent, state DialogState, auth Credentials) *Call {
	c := &Call{
		agent: a, key: dialogKey{state.CallID, tagOf(state.Local)},
		dialog: dialog{agent: a, auth: auth, state: state, changed: make(chan struct{}, 1)},
		digits: make(chan byte, 64), released: make(chan struct{}), inbox: make(chan *serverTx, 32),
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.reached, c.replacements = make(chan struct{}), make(chan replacement)
	c.markReached = sync.OnceFunc(func() { close(c.reached) })
	c.offers = offerAnswer{call: c, idle: make(chan struct{}, 1)}
	c.offers.idle <- struct{}{}
	c.PeerInfo.dialog, c.identities = &c.dialog, make(chan Identity, 1)
	c.timer.call, c.fastUpdates = c, make(chan struct{}, 1)
	c.transfers = transfers{call: c, referrals: make(chan *Referral, 1)}
	return c
}

// start begins to receive the dialog's requests.
func (c *Call) start() {
	c.agent.dialogs.add(c.key, c)
	if !c.agent.spawn(c.run) {
		c.Abandon()
		c.run()
	}
}

// establish marks the dialog as confirmed.
func (c *Call) establish(terms sessionTerms) {
	c.mu.Lock()
	if c.end == nil && !c.established.Swap(true) {
		c.agent.stats.dialogs.Add(1)
	}
	c.mu.Unlock()
	c.timer.restart(terms)
}

// CallID returns the SIP Call-ID.
func (c *Call) CallID() string { return c.State().CallID }

// Peer returns the current signaling peer.
func (c *Call) Peer() Peer {
	_, f := c.dialog.snapshot()
	return f.Peer
}

// UserAgent returns the peer's User-Agent or Server header.
func (c *Call) UserAgent() string { return c.State().UserAgent }

// Reached is closed at the peer's first request in the dialog, which for an incoming call is normally
// the ACK. That request has the agent's tag, so it proves that the peer receives at its address.
func (c *Call) Reached() <-chan struct{} { return c.reached }

// Digits delivers the keys sent by INFO: '0'-'9', '*', '#' and 'A'-'D'.
func (c *Call) Digits() <-chan byte { return c.digits }

// Changed signals that State has changed.
func (c *Call) Changed() <-chan struct{} { return c.dialog.changed }

// State returns what another agent needs to resume the call.
func (c *Call) State() DialogState {
	state, _ := c.dialog.snapshot()
	state.RouteSet = slices.Clone(state.RouteSet)
	return state
}

// Reinvite sends a new offer from the call's Negotiator and waits for the answer. If ctx is done
// first, the exchange continues in the background.
func (c *Call) Reinvite(ctx context.Context) error {
	result := make(chan error, 1)
	if !c.agent.spawn(func() { result <- c.offers.sendReinvite() }) {
		return ErrEnded
	}
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Hangup ends the call at once, sends BYE with a Q.850 cause (16 is normal clearing) and waits
// for the response until ctx is done. Retransmission continues in the background.
func (c *Call) Hangup(ctx context.Context, cause int, text string) {
	c.finish(End{Cause: cmp.Or(cause, causeNormalClearing), Text: text}, true)
	select {
	case <-c.released:
	case <-ctx.Done():
	}
}

// Abandon ends the call without a BYE, after another agent has resumed it.
func (c *Call) Abandon() { c.finish(End{Cause: causeNormalClearing, Text: "call abandoned"}, false) }

// Done is closed when the call has ended.
func (c *Call) Done() <-chan struct{} { return c.ctx.Done() }

// End reports how the call ended. It is valid once Done is closed.
func (c *Call) End() End {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.end == nil {
		return End{}
	}
	return *c.end
}

// finish ends the call. Only the first end counts.
func (c *Call) finish(end End, bye bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.end != nil {
		return
	}
	c.end, c.owesBye = &end, bye
	if c.established.Load() {
		c.agent.stats.dialogs.Add(-1)
	}
	c.cancel()
}

// endIfGone ends the call if the failure of a request shows that the peer has lost the dialog.
func (c *Call) endIfGone(err error) {
	if statusOf(err) == 481 {
		c.finish(End{Cause: causeTemporaryFailure, Text: "the peer has lost the dialog"}, false)
	} else if isDialogGone(err) {
		c.finish(End{Cause: causeTimerExpired, Text: "the peer does not respond"}, true)
	}
}

func (c *Call) deliver(tx *serverTx) {
	c.mu.Lock()
	removed, queued := c.removed, false
	if !removed {
		select {
		case c.inbox <- tx:
			queued = true
		default:
		}
	}
	c.mu.Unlock()
	switch {
	case queued || tx.req.Method == "ACK":
	case removed:
		respondAfterEnd(tx)
	default:
		tx.refuse(500, "too many requests in the dialog", newField("Retry-After", "1"))
	}
}

// respondAfterEnd answers a request that crossed the end of its call.
func respondAfterEnd(tx *serverTx) {
	if tx.req.Method == "BYE" {
		tx.respond(200)
	} else if tx.req.Method != "ACK" {
		tx.refuse(481, "the call has ended")
	}
}

// run handles the peer's requests until the call ends, then releases the dialog.
func (c *Call) run() {
	defer close(c.released)
	defer c.dialog.close()
	defer func() { c.agent.dialogs.remove(c.key, c) }()
	stop := context.AfterFunc(c.agent.ctx, func() { c.finish(End{Cause: causeTemporaryFailure, Text: "the SIP agent closed"}, false) })
	defer stop()

	for c.ctx.Err() == nil {
		c.handleEvent(c.ctx)
	}
	c.timer.stop()
	// BYE must not overtake the 2xx response (RFC 3261 §15).
	for c.owesBye && !c.peerHungUp && c.unacknowledged.isPending() && c.agent.ctx.Err() == nil {
		c.handleEvent(c.agent.ctx)
	}
	c.mu.Lock()
	c.removed = true
	c.mu.Unlock()
	for len(c.inbox) > 0 {
		respondAfterEnd(<-c.inbox)
	}
	if end := c.End(); c.owesBye && !c.peerHungUp {
		_, _ = c.dialog.send(c.agent.ctx, "BYE", func(req *sipmsg.Message) {
			req.Fields = append(req.Fields, newReason("Q.850", end.Cause, end.Text))
		})
	}
}

func (c *Call) handleEvent(ctx context.Context) {
	select {
	case tx := <-c.inbox:
		c.serveRequest(tx)
	case r := <-c.replacements:
		r.result <- r.apply()
	case <-c.unacknowledged.due:
		if !c.unacknowledged.retransmit() {
			c.finish(End{Cause: causeTimerExpired, Text: "no ACK"}, true)
		}
	case <-ctx.Done():
	}
}

func (c *Call) serveRequest(tx *serverTx) {
	if c.forks != nil && c.forks.serveRequest(tx) {
		return
	}
	if c.admitRequest(&c.dialog, tx) {
		c.markReached()
		c.handleRequest(tx)
	}
}

// admitRequest implements RFC 3261 §12.2.2.
func (c *Call) admitRequest(d *dialog, tx *serverTx) bool {
	m := tx.req
	state, f := d.snapshot()
	switch {
	case m.To.Tag() != c.key.localTag: // queued before the dialog was replaced
		respondAfterEnd(tx)
	case state.Secure && tx.flow.Transport != TLS:
		refuseDowngrade(tx)
	case m.Method == "ACK":
		return m.From.Tag() == tagOf(state.Remote)
	case m.From.Tag() != tagOf(state.Remote):
		tx.refuse(481, "unknown dialog")
	case m.CSeq < state.RemoteCSeq || m.CSeq == state.RemoteCSeq && m.CSeq > 0:
		tx.refuse(500, "CSeq out of order")
	default:
		d.update(func(s *DialogState) { s.RemoteCSeq = m.CSeq })
		if !f.isOpen() {
			d.setFlow(tx.flow)
		}
		return true
	}
	return false
}

func (c *Call) handleRequest(tx *serverTx) {
	switch method := tx.req.Method; {
	case method == "ACK":
		c.offers.handleACK(tx.req)
	case method == "BYE":
		tx.respond(200)
		cause, text := parseReason(tx.req)
		c.finish(End{Remote: true, Cause: cmp.Or(cause, causeNormalClearing), Text: text}, false)
		c.peerHungUp = true
	case c.ctx.Err() != nil:
		respondAfterEnd(tx)
	case method == "INVITE" || method == "UPDATE":
		c.noteIdentity(tx.req)
		c.offers.handleRefresh(tx)
	case method == "INFO":
		c.handleInfo(tx)
	case method == "REFER":
		c.transfers.handleRefer(tx)
	case method == "NOTIFY":
		c.transfers.handleNotify(tx)
	case method == "OPTIONS":
		respondToOptions(tx)
	default:
		tx.refuse(481, "PRACK matches no response")
	}
}

func (c *Call) handleInfo(tx *serverTx) {
	switch contentType := mediaType(tx.req.Get("Content-Type")); {
	case len(tx.req.Body) == 0: // a keepalive
		tx.respond(200)
	case contentType == mediaControlType:
		MediaControl{c}.handleInfo(tx)
	case contentType == peerInfoType && c.PeerInfo.receive.Load() != nil:
		c.PeerInfo.handleInfo(tx)
	case contentType != "application/dtmf-relay" && contentType != "application/dtmf":
		tx.refuse(415, "unsupported body", newField("Accept", "application/dtmf-relay, application/dtmf, "+mediaControlType))
	default:
		key, ok := parseDigit(contentType, tx.req.Body)
		if !ok {
			tx.refuse(400, "invalid DTMF signal")
			return
		}
		select {
		case c.digits <- key:
		default: // the owner of the call does not read keys
		}
		tx.respond(200)
	}
}
