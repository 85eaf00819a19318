package data

import (
	"slices"
	"time"
)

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

const (
	// Each offer costs the client a renegotiation, so requests are offerInterval apart, or
	// urgentOfferInterval if the client is running out of streams.
	offerInterval       = 10 * time.Second
	urgentOfferInterval = time.Second
	// answerTimeout is how long an acknowledged channel stays open for a client that does not answer.
	answerTimeout = 30 * time.Second
)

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
	timer   *time.Timer
	lastAt  time.Time // of the last request
}

// scheduleOffer sets the timer for the next request. The lock is held.
func (m *Member) scheduleOffer() {
	r := &m.offers
	delay := time.Until(r.lastAt.Add(m.chooseOfferInterval()))
	if r.timer == nil {
		r.timer = time.AfterFunc(delay, m.requestOffer)
	} else {
		r.timer.Reset(delay)
	}
}

// requestOffer asks for an offer, unless another one has made that needless or less urgent.
func (m *Member) requestOffer() {
	m.mu.Lock()
	r := &m.offers
	request, isDue := r.request, slices.ContainsFunc(m.turn, func(o *outgoing) bool { return o.step == stepAcknowledged })
	if isDue && time.Since(r.lastAt) < m.chooseOfferInterval() {
		m.scheduleOffer()
		isDue = false
	}
	if isDue {
		r.lastAt = time.Now()
	}
	m.mu.Unlock()
	if isDue {
		request()
	}
}

// chooseOfferInterval compares the channels that wait for an offer with the free streams. The lock is held.
func (m *Member) chooseOfferInterval() time.Duration {
	waiting, free := 0, (maxStream+1)/2
	for _, o := range m.turn {
		if o.step == stepAcknowledged {
			waiting++
		}
		if o.step < stepOffered { // the others need no further offer
			free--
		}
	}
	if waiting >= free {
		return urgentOfferInterval
	}
	return offerInterval
}

// prepareClose advances a channel whose last message has been written, and reports whether its stream
// can be reset. The lock is held.
func (m *Member) prepareClose(o *outgoing) bool {
	if o.dc == nil || o.of.lossy() {
		return true
	}
	if o.step == stepSending {
		if !o.checkAcknowledged() {
			return false
		}
		if m.offers.request == nil {
			return true
		}
		o.step, o.resetAt = stepAcknowledged, time.Now().Add(answerTimeout)
		o.settle()
		time.AfterFunc(answerTimeout, m.stir)
		m.scheduleOffer()
	}
	return o.step == stepAnswered || !time.Now().Before(o.resetAt)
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
