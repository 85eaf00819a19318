package data

import "time"

// A browser discards the messages of a channel that is reset before its page has received the
// datachannel event. SCTP and DCEP acknowledgements come from the network thread, so they do not
// show that a busy page has got that far. Its answer to a later offer does, because the offer passes
// through the same threads. A reliable channel to a client therefore closes in these steps.
type closingStep uint8

const (
	stepSending      closingStep = iota
	stepAcknowledged             // SCTP has acknowledged the last message
	stepOffered                  // an offer has been made since
	stepAnswered                 // the stream can be reset
)

// offerInterval is the least time between two requests for an offer, each of which costs the client a
// renegotiation.
const offerInterval = time.Second

// SetOfferRequester sets the function by which the member asks for an SDP offer before it closes a
// reliable channel. It is called on a goroutine of its own. The caller reports all offers and answers
// with NoteOffer and NoteAnswer. Without it, a channel closes when SCTP has acknowledged its messages.
func (m *Member) SetOfferRequester(request func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.offers.request = request
}

// NoteOffer records that an offer is being sent to the client.
func (m *Member) NoteOffer() { m.advanceChannels(stepAcknowledged, stepOffered) }

// NoteAnswer records that the client has answered the last offer.
func (m *Member) NoteAnswer() { m.advanceChannels(stepOffered, stepAnswered) }

func (m *Member) advanceChannels(from, to closingStep) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, o := range m.turn {
		if o.step == from {
			o.step = to
		}
	}
	m.stir()
}

// offerRequests coalesces a member's requests for offers. The member's lock guards it.
type offerRequests struct {
	request func()
	dueAt   time.Time // of the last request, which may be in the future
}

func (r *offerRequests) schedule() {
	now := time.Now()
	if now.Before(r.dueAt) {
		return
	}
	delay := max(0, r.dueAt.Add(offerInterval).Sub(now))
	r.dueAt = now.Add(delay)
	time.AfterFunc(delay, r.request)
}

// prepareClose advances a channel whose last message has been written, and reports whether its stream
// can be reset. The lock is held.
func (m *Member) prepareClose(o *outgoing) bool {
	if o.dc == nil || o.of.lossy() {
		return true
	}
	if o.step == stepSending {
		o.dc.SetBufferedAmountLowThreshold(0)
		if o.dc.BufferedAmount() > 0 {
			return false
		}
		o.step = stepAcknowledged
		o.settle()
		if m.offers.request != nil {
			m.offers.schedule()
		}
	}
	return o.step == stepAnswered || m.offers.request == nil
}

// settle releases the sender that waits for the channel's messages. The member's lock is held.
func (o *outgoing) settle() {
	if o.settled != nil {
		close(o.settled)
		o.settled = nil
	}
}

// receipt is a receiver's pending acknowledgement of a channel's last message.
type receipt struct {
	from    *Member
	settled <-chan struct{}
}

// endChannel ends the receivers' copies of a channel, and returns the acknowledgements that are due.
func (m *Member) endChannel(c *incoming) (receipts []receipt) {
	for _, to := range m.room.others(m) {
		if settled := to.finish(c); settled != nil {
			receipts = append(receipts, receipt{to, settled})
		}
	}
	return receipts
}

// awaitReceipts waits for at most Config.Patience. It precedes the reset of the sender's stream, which
// the SDKs take as the confirmation of a flush, so that a failover cannot lose confirmed messages.
func (m *Member) awaitReceipts(receipts []receipt) {
	timeout := time.NewTimer(m.hub.cfg.Patience)
	defer timeout.Stop()
	for _, r := range receipts {
		select {
		case <-r.settled:
		case <-r.from.ctx.Done():
		case <-m.ctx.Done():
			return
		case <-timeout.C:
			return
		}
	}
}
