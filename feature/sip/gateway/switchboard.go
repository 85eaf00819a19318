package gateway

import (
	"context"
	"net/netip"
	"sync"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
)

const reasonPartnerLeft = "the other party left"

var endingTransferred = &ending{by: byGateway, reason: reasonTransferred, cause: causeNormal}

// switchboard connects the legs of calls between people, as a back-to-back user agent (RFC 7092). Each
// leg is a call with its own dialog, media, checkpoint and CDR, so a transfer only changes partners.
type switchboard struct {
	g        *Gateway
	peers    *peerSet
	contacts contactRules
	// ringWeb is the branch for a user's web clients, or nil.
	ringWeb func(ctx context.Context, ring phoneline.Ring, ringing func()) (*call, *dialFailure)

	mu      sync.Mutex
	ringing map[string]int // unanswered calls by extension or account
}

// endpoint is one side of a connection.
type endpoint struct {
	leg     *call
	meeting *destination // a ticket or the code prompt
	// replaced is the leg that a transfer removes. Without a meeting, the side is that leg's partner.
	replaced *call
}

func (e endpoint) isWeb() bool { return e.leg != nil && e.leg.pair.describeParty().Web }

func (e endpoint) isMeeting() bool { return e.meeting != nil || e.leg.pair.describeParty().InMeeting }

func newSwitchboard(g *Gateway) *switchboard {
	return &switchboard{g: g, peers: &peerSet{g: g, table: g.cfg.Store.Peers}, contacts: contactRules{g: g}, ringing: map[string]int{}}
}

// admit adds the leg of an authenticated caller to the call table. No limit refuses an emergency call.
func (b *switchboard) admit(c *call, target string) error {
	if _, emergency := b.g.cfg.Store.Snapshot().ParseEmergency(target); emergency {
		return b.g.calls.addEmergency(c)
	}
	return b.g.calls.add(c, netip.Addr{})
}

// dial calls a target for an admitted leg, and returns nil once the two are connected. progress runs on
// the calling goroutine when the callee rings or sends early media.
func (b *switchboard) dial(caller *call, target string, progress func()) *dialFailure {
	d := b.newDialing(caller)
	if caller.party.trunk == nil {
		caller.party.id = d.identifyParty()
	}
	d.from, d.webCall = caller.party.id, caller.membership.Web.Call
	number, emergency := d.settings.ParseEmergency(target)
	emergency = emergency && caller.party.trunk == nil
	caller.updateRecord(func(r *store.CDR) { r.LinkedID, r.Emergency = caller.id, emergency })
	if emergency {
		d.start(func() (endpoint, *dialFailure) { return d.callEmergency(number) })
	} else if to := caller.party.callback; to != nil {
		d.start(func() (endpoint, *dialFailure) { return d.ringEmergencyCaller(*to) })
	} else {
		d.start(func() (endpoint, *dialFailure) { return d.callTarget(target) })
	}
	return b.awaitAnswer(caller, d.search, progress)
}

// awaitAnswer connects a caller with the outcome of a search, unless a transfer takes the search over.
func (b *switchboard) awaitAnswer(caller *call, s *search, progress func()) *dialFailure {
	caller.pair.personal.Store(true)
	caller.pair.search.Store(s)
	for waiting := true; waiting; {
		var events <-chan rtpleg.Event
		if caller.media != nil {
			events = caller.media.Events()
		}
		select {
		case <-s.progress:
			noteRinging(s, caller)
			progress()
		case event := <-events:
			if event.Kind == rtpleg.EventDigit {
				caller.pair.sendKey(event.Digit)
			}
		case <-s.done:
			waiting = false
		case <-caller.ctx.Done():
			waiting = false
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if caller.pair.search.Swap(nil) == nil {
		return &dialFailure{ending: *endingTransferred, status: 487, refusal: phonelink.Unavailable}
	}
	return b.completeSearch(caller, endpoint{leg: caller}, s)
}

// completeSearch ends a search that is done, or whose owner has ended. It needs the lock.
func (b *switchboard) completeSearch(owner *call, near endpoint, s *search) (failure *dialFailure) {
	if owner.ctx.Err() != nil {
		s.cancel(owner.ending())
		return &dialFailure{ending: *owner.ending(), status: 487, refusal: phonelink.Unavailable}
	}
	if failure = s.failure; failure == nil {
		failure = b.connect(near, s.found)
	}
	if failure == nil {
		s.cancel(errConnected)
	}
	s.cancel(nil)
	return failure
}

// connect joins two sides, and leaves the legs that they replace without partners. After a failure
// nothing has changed. It needs the lock.
func (b *switchboard) connect(x, y endpoint) *dialFailure {
	var transfers int32
	for _, side := range []*endpoint{&x, &y} {
		if side.replaced != nil {
			side.leg, transfers = side.replaced.pair.partner.Load(), max(transfers, side.replaced.pair.transfers.Load()+1)
		}
		if side.leg != nil {
			transfers = max(transfers, side.leg.pair.transfers.Load())
		}
		if side.meeting == nil && (side.leg == nil || side.leg.ctx.Err() != nil) {
			return failLocally(480, phonelink.NoAnswer, reasonPartnerLeft)
		}
	}
	if x.meeting != nil {
		x, y = y, x
	}
	switch {
	case x.isMeeting() && y.isMeeting() || x.leg == y.leg || x.leg == y.replaced:
		return failLocally(482, phonelink.NotAllowed, "the transfer would form a loop")
	case x.isWeb() && y.isMeeting() || y.isWeb() && x.isMeeting():
		return failLocally(403, phonelink.NotAllowed, "a web client cannot be transferred into a meeting")
	}
	for _, replaced := range []*call{x.replaced, y.replaced} {
		if replaced != nil {
			b.setPartner(replaced, nil, 0)
		}
	}
	if b.setPartner(x.leg, y.leg, transfers); y.meeting == nil {
		b.setPartner(y.leg, x.leg, transfers)
	} else if y.meeting.keypad {
		x.leg.pair.next <- x.leg.askForMeeting
	} else {
		x.leg.pair.next <- func() *ending { return attendMeeting(x.leg, y.meeting.ticket) }
	}
	return nil
}

// setPartner needs the lock.
func (b *switchboard) setPartner(c, partner *call, transfers int32) {
	c.pair.transfers.Store(transfers)
	if previous := c.pair.partner.Swap(partner); previous == nil && partner != nil {
		c.pair.personal.Store(true)
		context.AfterFunc(c.ctx, func() { b.endPartner(c) })
	}
	signal(c.pair.changed)
	c.markChanged()
}

// endPartner passes the end of a leg on.
func (b *switchboard) endPartner(c *call) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch partner, e := c.pair.partner.Load(), c.ending(); {
	case partner == nil:
	case e.abandon: // both legs move
		partner.end(e)
	default:
		partner.end(&ending{by: byGateway, reason: reasonPartnerLeft, cause: e.cause})
	}
}

// relink restores the partners of legs that were claimed together. A leg without its partner ends.
func (b *switchboard) relink(adopted []adoption) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i, a := range adopted {
		state := a.saved.Pair
		if state == nil {
			continue
		}
		for _, other := range adopted {
			if other.call.id == state.Partner && other.saved.Pair != nil && other.saved.Pair.Partner == a.call.id {
				b.setPartner(a.call, other.call, state.Transfers)
			}
		}
		adopted[i].saved.Ending = state.Ending || state.Partner != "" && a.call.pair.partner.Load() == nil
	}
}

// removeHairpin connects two parties directly if failover has brought both ends of the dialog between
// their gateways here. That dialog could not be resumed again.
func (b *switchboard) removeHairpin(c *call) {
	callID := c.describe().CallID
	for _, twin := range b.g.calls.list() {
		if twin == c || !twin.isAnswered() || !twin.party.gateway || twin.describe().CallID != callID {
			continue
		}
		b.mu.Lock()
		if b.connect(endpoint{replaced: c}, endpoint{replaced: twin}) == nil {
			c.end(&ending{by: byGateway, reason: "both parties are on one gateway", cause: causeNormal})
		}
		b.mu.Unlock()
	}
}
