package gateway

import (
	"context"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/dialplan"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
	"github.com/sotto-edge/sotto/internal/auth/id"
)

// personalCall is an incoming call that is answered only after its callee has.
type personalCall struct {
	in       *incoming
	call     *call
	hasMedia bool // the caller has the SDP answer
}

// isEmergency reports whether an account calls an emergency number. Without an emergency trunk, a
// route with that number applies instead.
func (in *incoming) isEmergency() bool {
	_, emergency := in.settings.ParseEmergency(in.Target.User)
	return emergency && in.party.account != "" && (len(in.settings.EmergencyTrunks()) > 0 || !in.hasRouteFor(in.Target.User))
}

func (in *incoming) hasRouteFor(called string) bool {
	route, routed := in.settings.InboundRoute(in.party.trunkName(), called)
	return routed && route.Number != "*"
}

// findCalledUser returns the called extension or public number of a user, or "". It reads the headers
// in the order in which routes do, up to the first that names something else.
func (in *incoming) findCalledUser() string {
	candidates := []string{in.Target.User}
	if t := in.party.trunk; t != nil {
		candidates = append(candidates, in.To.User, in.Diversion.User)
		if t.Register && in.Target.User == t.Username && !in.hasRouteFor(t.Username) {
			candidates = candidates[1:] // the Request-URI is the registered contact
		}
	} else if number, ok := parseOutsideNumber(in.settings, in.Target.User); ok {
		candidates = append(candidates, number)
	}
	for _, called := range candidates {
		if in.hasRouteFor(called) || called == keypadUser {
			break
		}
		if _, ok := in.settings.FindExtension(in.party.trunkName(), called); ok {
			return called
		}
		if _, isCode := id.ParseCode(called); isCode {
			break
		}
	}
	return ""
}

// callsFromPhone reports whether an account calls, and may call, another account or an outside number. The
// route for any number takes precedence only over the former.
func (in *incoming) callsFromPhone() bool {
	route, routed := in.findRoute()
	if in.party.account == "" || routed && route.Number != "*" || in.Target.User == keypadUser {
		return false
	}
	_, outside := parseOutsideNumber(in.settings, in.Target.User)
	_, isAccount := findAccount(in.settings, in.Target.User)
	mayDialOut := in.settings.Calling.PhonesDialOut || in.settings.FindCrisisTrunks(in.Target.User) != nil
	return outside && mayDialOut || !routed && isAccount && in.settings.Calling.CallByName
}

// callPerson serves an admitted call to an extension, an account or an outside number.
func (in *incoming) callPerson(c *call, target string) {
	p := &personalCall{in: in, call: c}
	if number, _, _ := dialplan.SplitPostDial(target); dialplan.TrimKeys(target) == target { // else it may be a meeting code with a PIN, which newCall has masked
		c.updateRecord(func(r *store.CDR) { r.To = in.normalizeCalled(number) })
	}
	c.pair.personal.Store(true)
	in.nameCaller(c)
	// No phone rings for an unusable offer. The media is opened again with the SDP answer, because a DTLS
	// handshake would time out meanwhile.
	err := in.prepareMedia(c, true)
	if c.closeMedia(); err != nil {
		in.refuse(c, rejectionOfMedia(err))
		return
	}
	stop := p.followCancel()
	failure := in.g.board.dial(c, target, p.reportProgress)
	if failure != nil && failure.hostCause == failedEmergency {
		p.announce(prompt.NoEmergency)
	}
	if stop(); failure != nil {
		in.refuse(c, failure.toRejection())
		return
	}
	p.answer()
}

// followCancel ends the call if the caller cancels it.
func (p *personalCall) followCancel() (stop func() bool) {
	ctx := p.in.Context()
	return context.AfterFunc(ctx, func() {
		p.call.end(&ending{by: byPhone, reason: "canceled", cause: causeNormal, err: context.Cause(ctx)})
	})
}

// reportProgress sends 183 if the callee has early media, and otherwise 180.
func (p *personalCall) reportProgress() {
	if s := p.call.pair.search.Load(); s != nil && s.earlyMedia.Load() != nil && p.startEarlyMedia() {
		p.call.media.SetProcessor(processorFunc(p.call.pair.exchangeFrame))
	} else if !p.hasMedia {
		p.checkProvisional(p.in.Ring())
	}
}

// startEarlyMedia is only for accounts, whose digest proves their address.
func (p *personalCall) startEarlyMedia() bool {
	if !p.hasMedia && p.in.party.account != "" && len(p.in.Offer) > 0 && p.in.prepareMedia(p.call, false) == nil {
		p.hasMedia = true
		p.checkProvisional(p.in.SendProgress(p.call.media.prepared))
	}
	return p.hasMedia
}

func (p *personalCall) checkProvisional(err error) {
	if err != nil {
		p.call.end(&ending{by: byPhone, reason: strings.TrimPrefix(err.Error(), "ua: "), cause: causeNormal})
	}
}

// announce plays a prompt as early media, because few phones show the reason of a refusal.
func (p *personalCall) announce(name prompt.Name) {
	c := p.call
	if !p.startEarlyMedia() {
		return
	}
	player := c.g.prompts.NewPlayer(c.party.language, c.media.SampleRate())
	player.Play(name)
	c.media.SetProcessor(processorFunc(func(_, out []int16) { player.Mix(out) }))
	select {
	case <-player.Idle():
	case <-c.ctx.Done():
	}
}

func (p *personalCall) answer() {
	if !p.hasMedia {
		if err := p.in.prepareMedia(p.call, p.in.isUnproven()); err != nil {
			p.in.refuse(p.call, rejectionOfMedia(err))
			return
		}
	}
	p.in.acceptCall(p.call, p.call.pair.converse)
}

// servePeer serves the INVITE of another gateway. It leaves a CDR only if it is answered.
func (in *incoming) servePeer() {
	b := in.g.board
	r, err := b.peers.readRequest(in.Invite)
	if err != nil {
		in.refuseUnrecorded(ua.Rejection{Status: 403, Cause: causeRejected, Text: err.Error()})
		return
	}
	in.party.gateway, in.party.id, in.party.name = true, r.From, displayName(r.From.Number, in.party.language)
	in.party.guesser = guesser{transferredGroup, r.From.Number}
	c := in.newCall(r.From.Number)
	c.party, c.record.To, c.record.LinkedID = in.party, r.Target, r.LinkedID
	c.pair.transfers.Store(r.Transfers)
	c.pair.reported.Store(&partyReport{ID: r.From, Name: in.party.name, Web: r.Web, InMeeting: r.Meeting})
	p := &personalCall{in: in, call: c}
	stop := p.followCancel()
	failure := b.peers.serveRequest(c, r, p.reportProgress)
	if stop(); failure == nil {
		p.answer()
		return
	}
	in.Reject(failure.toRejection())
	in.g.trace.Label(in.CallID, r.LinkedID)
	c.end(&failure.ending)
	c.release()
}
