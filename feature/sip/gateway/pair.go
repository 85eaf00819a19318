package gateway

import (
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/dtmf"
	"github.com/sotto-edge/sotto/feature/sip/relay"
	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
)

// holdSettleFrames covers the speech that is still in the jitter buffer when a hold begins.
const holdSettleFrames = 25

// callerID identifies a party to the other one.
type callerID struct {
	Number string `json:"number,omitempty"` // or an extension or account; empty if withheld
	Name   string `json:"name,omitempty"`
	User   string `json:"user,omitempty"` // set only for an authenticated user
	// Verified marks an authenticated party, which is implied by User.
	Verified bool `json:"verified,omitempty"`
}

// pairing makes a call one of the two legs of a call between people.
type pairing struct {
	call     *call
	personal atomic.Bool // the call is such a leg, and has not moved into a meeting
	changed  chan struct{}
	renamed  chan struct{}       // a PBX has named another party
	keys     chan byte           // from the other party
	next     chan func() *ending // the dialogue that follows converse
	inbox    relay.Queue
	holdTone *relay.Tone // used only on the media clock, as are the next two
	// hasHoldAudio means that the trunk plays its own music or announcements during this hold.
	hasHoldAudio bool
	heldFrames   int

	transfer atomic.Pointer[transfer] // that this leg has requested
	pickup   atomic.Pointer[pickup]   // while the leg's INVITE has no final response

	// Only for a leg between gateways.
	reported    atomic.Pointer[partyReport]
	hasReport   chan struct{}
	reportsSent int64

	// Written under the switchboard's lock.
	partner   atomic.Pointer[call]
	search    atomic.Pointer[search] // for which this leg waits as the caller
	transfers atomic.Int32           // that have led to this pair
}

// pairState is the part of a checkpoint for a pairing.
type pairState struct {
	Partner   string   `json:"partner,omitempty"` // the store claims it with this leg
	Ending    bool     `json:"ending,omitempty"`
	Transfers int32    `json:"transfers,omitempty"`
	ID        callerID `json:"id"`
	User      string   `json:"user,omitempty"`
	Gateway   bool     `json:"gateway,omitempty"`
	Withheld  bool     `json:"withheld,omitempty"`

	Reported *partyReport `json:"reported,omitempty"`
}

// processorFunc is a function that implements rtpleg.Processor.
type processorFunc func(in, out []int16)

func (f processorFunc) ProcessFrame(in, out []int16) { f(in, out) }

func (p *pairing) initialize(c *call) {
	p.renamed = make(chan struct{}, 1)
	p.call, p.changed, p.keys, p.next = c, make(chan struct{}, 1), make(chan byte, queuedKeys), make(chan func() *ending, 1)
	p.hasReport = make(chan struct{}, 1)
}

// exchangeFrame passes the leg's audio to the other party, and fills out with that party's.
func (p *pairing) exchangeFrame(in, out []int16) {
	partner := p.partner.Load()
	if partner == nil {
		if s := p.search.Load(); s != nil {
			s.early.ProcessCaller(in, out)
		}
		return
	}
	switch s := p.transfer.Load().findSearch(); {
	case s != nil:
		clear(in)
		s.early.ProcessCaller(in, in)
	case p.call.held.Load() && partner.pair.describeParty().InMeeting:
		clear(in)
	case p.call.held.Load():
		if p.call.party.trunk == nil {
			clear(in)
		}
		if p.holdTone == nil {
			p.holdTone = relay.NewHoldTone()
		}
		p.heldFrames++
		if p.hasHoldAudio = p.hasHoldAudio || p.heldFrames > holdSettleFrames && relay.IsAudible(in); !p.hasHoldAudio && !relay.IsAudible(in) {
			p.holdTone.Fill(in)
		}
	default:
		p.holdTone, p.hasHoldAudio, p.heldFrames = nil, false, 0
	}
	partner.pair.inbox.Write(in)
	if p.inbox.Read(out); p.call.held.Load() {
		clear(out)
	}
}

// sendKey passes a key to the other party.
func (p *pairing) sendKey(key byte) {
	if partner := p.partner.Load(); partner != nil {
		select {
		case partner.pair.keys <- key:
		default:
		}
	} else if s := p.search.Load(); s != nil {
		s.sendKey(key)
	}
}

// playKey sends a key to the leg's own peer.
func (p *pairing) playKey(key byte) {
	if c := p.call; c.party.forcesTones() || !c.media.SendDigit(key) {
		rate := c.media.SampleRate()
		c.player.PlaySamples(append(dtmf.Generate(key, rtpleg.DigitDuration, rate), make([]int16, rate/10)...))
	}
}

// describePartner returns the zero value if the leg has no partner.
func (p *pairing) describePartner() callerID {
	if partner := p.partner.Load(); partner != nil {
		return partner.pair.describeParty().ID
	}
	return callerID{}
}

// converse is the dialogue of an answered SIP leg.
func (p *pairing) converse() *ending {
	const keyInterval = 2 * rtpleg.DigitDuration
	c, keys := p.call, p.keys
	c.setState(stateConnected)
	c.media.PassAudioOnHold(c.party.trunk != nil)
	var keyPlayed <-chan time.Time
	for {
		select {
		case <-c.ctx.Done():
			return c.ending()
		case key := <-c.keys:
			p.sendKey(key)
		case key := <-keys:
			p.playKey(key)
			keys, keyPlayed = nil, time.After(keyInterval)
		case <-keyPlayed:
			keys = p.keys
		case dialogue := <-p.next:
			c.media.PassAudioOnHold(false)
			p.leaveConversation()
			return dialogue()
		}
	}
}

// encode returns nil for an ordinary call.
func (p *pairing) encode() *pairState {
	party := p.call.party
	if !p.personal.Load() && !party.gateway {
		return nil
	}
	state := &pairState{
		Ending: p.call.describe().State == stateEnding, Transfers: p.transfers.Load(),
		ID: party.id, User: party.user, Gateway: party.gateway, Withheld: party.withheld, Reported: p.reported.Load(),
	}
	if partner := p.partner.Load(); partner != nil {
		state.Partner = partner.id
	} else if p.personal.Load() {
		state.Ending = true
	}
	return state
}

func (p *pairing) restore(state pairState) {
	party := &p.call.party
	party.id, party.user, party.gateway, party.withheld = state.ID, state.User, state.Gateway, state.Withheld
	p.reported.Store(state.Reported)
	p.personal.Store(state.Partner != "")
	p.transfers.Store(state.Transfers)
}

func signal(ch chan<- struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}
