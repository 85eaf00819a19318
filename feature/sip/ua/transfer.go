package ua

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

const (
	referralTimeout = 10 * time.Second
	// transferTimeout bounds the subscription that a REFER creates.
	transferTimeout = 3 * time.Minute
)

// transfers handles a call's transfers (RFC 3515), one at a time in each direction.
type transfers struct {
	call      *Call
	referrals chan *Referral
	incoming  atomic.Bool                          // a Referral is in progress
	outgoing  atomic.Pointer[chan *sipmsg.Message] // receives the final status of Transfer
}

// Transfer asks the peer to call target instead (RFC 3515) and waits for the outcome. After a
// success the caller of Transfer hangs up. A peer that accepts and then hangs up counts as a success.
func (c *Call) Transfer(ctx context.Context, target string) error {
	uri, err := sipmsg.ParseURI(target)
	if err != nil || !uri.IsSIP() && uri.Scheme != "tel" {
		return errors.New("ua: the transfer target is not a sip, sips or tel URI")
	}
	if c.ctx.Err() != nil {
		return ErrEnded
	}
	result := make(chan *sipmsg.Message, 1)
	if !c.transfers.outgoing.CompareAndSwap(nil, &result) {
		return errors.New("ua: a transfer is in progress")
	}
	defer c.transfers.outgoing.Store(nil)
	_, err = c.dialog.send(ctx, "REFER", func(req *sipmsg.Message) { req.Add("Refer-To", "<"+uri.String()+">") })
	if err != nil {
		return err
	}
	var final *sipmsg.Message
	select {
	case final = <-result:
	case <-c.ctx.Done():
		if len(result) > 0 {
			final = <-result
		} else if !c.End().Remote {
			return ErrEnded
		}
	case <-time.After(transferTimeout):
		return newLocalError(408, errors.New("the peer reported no outcome of the transfer"))
	case <-ctx.Done():
		return ctx.Err()
	}
	if final != nil && final.Status >= 300 {
		return newResponseError(final)
	}
	return nil
}

func (t *transfers) handleNotify(tx *serverTx) {
	result := t.outgoing.Load()
	if event, _ := sipmsg.CutParams(tx.req.Get("Event")); !strings.EqualFold(event, "refer") {
		tx.refuse(489, "unsupported event")
		return
	}
	// Some peers take a 481 for the end of the call (RFC 5057 §5.1), so a late NOTIFY gets 200 too.
	tx.respond(200)
	fragment, _ := sipmsg.Parse(tx.req.Body) // only a status line (RFC 3420)
	if state, _ := sipmsg.CutParams(tx.req.Get("Subscription-State")); fragment.Status < 200 && strings.EqualFold(state, "terminated") {
		fragment = &sipmsg.Message{Status: 408, Phrase: sipmsg.StatusText(408)}
	}
	if result != nil && fragment.Status >= 200 {
		select {
		case *result <- fragment:
		default:
		}
	}
}

// Referrals delivers the peer's transfer requests, including one that directly follows the answer.
func (c *Call) Referrals() <-chan *Referral { return c.transfers.referrals }

// Referral is a request to transfer a call (RFC 3515). Call Accept or Decline within ten seconds.
type Referral struct {
	Target Identity
	// Private asks to withhold the transferor's identity from the target (RFC 3323).
	Private bool
	// Replaces is the other call of an attended transfer (RFC 5589 §7), or nil.
	Replaces *DialogID

	decide   sync.Once
	accepted chan bool
	result   chan int
	answered chan struct{}
	finished chan struct{}
}

func (t *transfers) handleRefer(tx *serverTx) {
	targets := tx.req.List("Refer-To")
	if len(targets) != 1 {
		tx.refuse(400, "missing or repeated Refer-To")
		return
	}
	target, err := sipmsg.ParseAddress(targets[0])
	replaces, valid := parseEmbeddedReplaces(target.URI.Headers)
	switch {
	case err != nil || !valid:
		tx.refuse(400, "invalid Refer-To")
	case !t.call.established.Load():
		tx.refuse(603, "the call has not been answered")
	case !target.URI.IsSIP() && target.URI.Scheme != "tel":
		tx.refuse(416, "unsupported URI scheme in Refer-To")
	case len(t.referrals) > 0 || t.incoming.Swap(true):
		tx.refuse(491, "a transfer is in progress")
	default:
		private := requestsPrivacy(tx.req) || requestsPrivacy(parseEmbeddedHeaders(target.URI.Headers))
		target.URI.Headers = ""
		r := &Referral{
			Target: newIdentity(target), Replaces: replaces, accepted: make(chan bool, 1), result: make(chan int, 1),
			answered: make(chan struct{}), finished: make(chan struct{}), Private: private,
		}
		if t.call.agent.spawn(func() { t.serveReferral(tx, r) }) {
			t.referrals <- r
		}
	}
}

// parseEmbeddedHeaders returns the well-formed headers of a URI (RFC 3261 §19.1.1).
func parseEmbeddedHeaders(headers string) *sipmsg.Message {
	m := new(sipmsg.Message)
	values, _ := url.ParseQuery(strings.NewReplacer(";", "%3B", "+", "%2B").Replace(strings.TrimPrefix(headers, "?")))
	for name, list := range values {
		for _, value := range list {
			m.Add(name, value)
		}
	}
	return m
}

func (t *transfers) serveReferral(tx *serverTx, r *Referral) {
	defer close(r.finished)
	c, ctx := t.call, t.call.agent.ctx
	accepted := false
	select {
	case accepted = <-r.accepted:
	case <-time.After(referralTimeout):
	case <-ctx.Done():
	}
	if !accepted {
		t.incoming.Store(false)
		tx.refuse(603, "transfer declined")
		close(r.answered)
		return
	}
	tx.respond(202, c.agent.newContact(tx.flow, new(c.State())))
	close(r.answered)
	// The subscription outlives the call if the peer hangs up first (RFC 5589 §6.1).
	sendStatus := func(status int, subscription string) error {
		_, err := c.dialog.send(ctx, "NOTIFY", func(req *sipmsg.Message) {
			req.Add("Event", fmt.Sprintf("refer;id=%d", tx.req.CSeq))
			req.Add("Subscription-State", subscription)
			req.SetBody("message/sipfrag;version=2.0", fmt.Appendf(nil, "SIP/2.0 %d %s\r\n", status, sipmsg.StatusText(status)))
		})
		return err
	}
	err := sendStatus(100, "active;expires="+formatSeconds(transferTimeout))
	status := 408
	select {
	case status = <-r.result:
	case <-time.After(transferTimeout):
	case <-ctx.Done():
	}
	t.incoming.Store(false)
	if !isDialogGone(err) {
		_ = sendStatus(status, "terminated;reason=noresource")
	}
}

// Decline refuses the transfer with 603.
func (r *Referral) Decline() { r.respond(false) }

// Accept responds with 202. Call Finish afterwards.
func (r *Referral) Accept() { r.respond(true) }

func (r *Referral) respond(accepted bool) {
	r.decide.Do(func() { r.accepted <- accepted })
	<-r.answered
}

// Finish reports the final SIP status of the call to the target. It waits up to two seconds for
// the peer to receive it, so that a BYE does not overtake it.
func (r *Referral) Finish(status int) {
	select {
	case r.result <- status:
	default:
	}
	select {
	case <-r.finished:
	case <-time.After(2 * time.Second):
	}
}
