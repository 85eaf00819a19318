package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/dialplan"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
	"github.com/sotto-edge/sotto/internal/auth/id"
)

const (
	retryAfter = 10 * time.Second
	// keypadUser is the user part at which trunks and accounts reach the keypad without a route.
	keypadUser = "meeting"
)

// incoming is an INVITE on its way to a final response.
type incoming struct {
	*ua.Invite
	g        *Gateway
	settings *store.Snapshot
	party    party
}

// destination is where an incoming call goes: to the keypad, to a person, or to the outcome of a lookup.
type destination struct {
	keypad  bool
	person  string // an extension, account or outside number
	ticket  phonelink.Ticket
	refusal error // spoken after the answer
}

func (g *Gateway) handleInvite(invite *ua.Invite) {
	<-g.started
	in := &incoming{Invite: invite, g: g, settings: g.cfg.Store.Snapshot()}
	in.party.language = g.cfg.Language
	switch t := g.trunks.identify(invite, in.settings); {
	case in.Replaces != nil:
		in.replaceCall()
	case in.Header(peerHeader) != "":
		in.servePeer()
	case in.HasCredentials() || t != nil && (t.InboundUsername != "" || in.isFromPhoneAt(t)) || t == nil && in.mustAuthenticate():
		in.serveDigest()
	case t != nil:
		in.serveTrunk(t)
	default:
		in.serveUnauthenticated()
	}
}

// isFromPhoneAt reports whether an INVITE that matches a trunk is that of a phone at the same address.
// From alone does not decide, because a PBX may have an extension with an account's name. It does for
// an emergency call, which no trunk can place, and which must not depend on a registration.
func (in *incoming) isFromPhoneAt(t *trunk) bool {
	_, isEmergency := in.settings.ParseEmergency(in.Target.User)
	switch isService := in.EmergencyService != ""; {
	case in.g.isAccount(in.From.User) && (isService || isEmergency):
		return true
	case isAnonymous(in.From.User) && (isService || isEmergency && in.namesEmergencyService(t.Trunk)) && hasAccounts(in.settings):
		return true
	}
	return in.IsFromRegisteredPhone()
}

// namesEmergencyService reports whether the Request-URI, To or Diversion names an emergency or crisis service
// before one of them has a route's number. t is the zero value for an account.
func (in *incoming) namesEmergencyService(t store.Trunk) bool {
	for _, called := range []ua.Identity{in.Target, in.To, in.Diversion} {
		if route, routed := in.settings.InboundRoute(t.Name, called.User); routed && route.Number != "*" {
			return false
		}
		if isContact := t.Register && called.User == t.Username; !isContact && isEmergencyAddress(in.settings, called, t.Region) {
			return true
		}
	}
	return false
}

// isEmergencyAddress reports whether a caller may expect an emergency or crisis service at an address, in the
// region of the policy or in that of its trunk.
func isEmergencyAddress(settings *store.Snapshot, called ua.Identity, trunkRegion string) bool {
	if _, ok := settings.ParseEmergency(called.User); ok {
		return true
	}
	prefix, number := settings.Calling.OutsidePrefix, dialplan.TrimTerminator(called.User)
	if number == store.CrisisNumber || number == prefix+store.CrisisNumber {
		return slices.ContainsFunc([]string{settings.Policy.Region, trunkRegion}, func(region string) bool { return region == "US" || region == "CA" })
	}
	_, isRegional := dialplan.ParseEmergency(number, trunkRegion, prefix, nil)
	return isRegional || strings.EqualFold(number, "sos") || strings.HasPrefix(strings.ToLower(called.URI), "urn:service:sos")
}

// mustAuthenticate reports whether a caller is challenged even with a valid meeting code: it claims
// an account of this gateway, or its source is blocked for all but accounts.
func (in *incoming) mustAuthenticate() bool {
	source := in.Peer.Addr.Addr()
	if in.g.agent.Guard().IsBlocked(source) {
		return true
	}
	_, isAccount := in.settings.Account(in.From.User)
	return isAccount && (strings.EqualFold(in.From.Host, in.Target.Host) || strings.EqualFold(in.From.Host, in.g.cfg.Realm) ||
		slices.ContainsFunc(in.g.agent.Bindings(in.From.User), func(b ua.Binding) bool { return b.Peer.Addr.Addr() == source }))
}

func (in *incoming) lookUpDigestUser(ctx context.Context, username string) (ua.Account, bool) {
	if t := in.g.trunks.findByUsername(username, in.Peer); t != nil {
		return digestAccount(t.InboundPassword, t.AllowMD5), true
	}
	return in.g.lookUpAccount(ctx, username)
}

// serveDigest challenges the caller, or serves it as the trunk or account of its credentials.
func (in *incoming) serveDigest() {
	username, ok := in.Authenticate(in.lookUpDigestUser)
	if !ok {
		return
	}
	if t := in.g.trunks.findByUsername(username, in.Peer); t != nil {
		in.serveTrunk(t)
		return
	}
	account, ok := in.g.cfg.Store.Snapshot().Account(username)
	if !ok {
		in.refuseUnrecorded(ua.Rejection{Status: 403, Cause: causeRejected, Text: "the account has changed"})
		return
	}
	in.party.account, in.party.guesser = username, guesser{group: accountsGroup, caller: username}
	in.party.name, in.party.language = cmp.Or(account.DisplayName, username), cmp.Or(account.Language, in.party.language)
	if account.SRTP == store.SRTPRequired {
		in.party.srtp = rtpleg.SRTPRequired
	}
	in.party.user, in.party.withheld = account.User, in.Private || strings.EqualFold(in.From.Name, "anonymous")
	in.Target.User = dialplan.TrimTerminator(in.party.applyPrivacyPrefix(in.settings, in.Target.User))
	if in.EmergencyService != "" {
		in.Target.User = dialplan.FindEmergencyNumber(in.EmergencyService, in.settings.Policy.Region, in.settings.Calling.EmergencyNumbers)
	}
	in.g.board.peers.called.Store(new(in.Peer.Local))
	c := in.newCall(username)
	if account.SRTP == store.SRTPRequired && in.offersNoKeys() {
		in.refuse(c, ua.Rejection{Status: 488, Phrase: "SRTP Required", Cause: causeIncompatible, Text: accountSRTPRemedy})
		return
	}
	in.party.followAccount(c)
	in.serveAuthenticated(c)
}

func (in *incoming) serveTrunk(t *trunk) {
	if in.EmergencyService != "" {
		in.refuseUnrecorded(ua.Rejection{Status: 416, Cause: causeRejected, Text: "only an account can call a service URN"})
		return
	}
	number := cmp.Or(in.Asserted.User, in.From.User)
	if isAnonymous(number) {
		number = ""
	}
	number = in.settings.Normalize(t.Name, number)
	in.party.trunk, in.party.guesser = &t.Trunk, guesser{group: "trunk " + t.Name, caller: number}
	c := in.newCall(number)
	c.updateRecord(func(r *store.CDR) { r.Signaling.Asserted, r.Signaling.Diversion = in.Asserted.User, in.Diversion.User })
	if !t.acceptsTransport(in.Peer) {
		in.refuse(c, ua.Rejection{Status: 403, Cause: causeRejected, Text: "the trunk requires TLS"})
		return
	}
	if t.InboundUsername != "" || t.ClientName != "" {
		t.learnAddr(in.Peer.Addr.Addr())
	}
	in.serveAuthenticated(c)
}

func (in *incoming) serveAuthenticated(c *call) {
	if number, caller := in.findCallback(); caller != nil && in.g.calls.addEmergency(c) == nil {
		in.party.callback = caller
		in.callPerson(c, number)
		return
	}
	if rejection, ok := in.admitCall(c, netip.Addr{}); !ok {
		in.refuse(c, rejection)
		return
	}
	to, rejection := in.routeCall()
	if rejection != nil {
		in.refuse(c, *rejection)
	} else if to.person != "" {
		in.callPerson(c, to.person)
	} else {
		in.answerCall(c, to)
	}
}

// routeCall finds the destination of a call from a trunk or an account. An emergency number comes
// first, then a route or a user with the called number, a meeting code, an outside number, and the route
// for any number.
func (in *incoming) routeCall() (destination, *ua.Rejection) {
	if in.isEmergency() {
		return destination{person: in.Target.User}, nil
	}
	if called := in.findCalledUser(); called != "" {
		return destination{person: called}, nil
	}
	ctx, fromPhone := in.Context(), in.callsFromPhone()
	route, routed := in.findRoute()
	in.party.language = cmp.Or(route.Language, in.party.language)
	fallback := routed || in.party.trunk != nil && !in.hasInboundRoutes() && !in.isExtensionCallFromPBX()
	ambiguous := in.party.account != "" && in.settings.Calling.PhonesDialOut && resemblesCode(in.settings, in.Target.User)
	if _, isCode := id.ParseCode(in.Target.User); isCode && (!routed || route.Number == "*") {
		ticket, err := in.g.resolveCode(ctx, in.party.guesser, in.Target.User)
		// One ten-digit telephone number in ten is also a well-formed code.
		if !isMissedLookup(err) || !fallback && !fromPhone {
			return classifyLookup(ticket, err)
		}
	}
	switch {
	case fromPhone:
		return destination{person: in.Target.User}, nil
	case in.party.trunk != nil && in.namesEmergencyService(*in.party.trunk): // a refusal lets a PBX try its next route
		return destination{}, &ua.Rejection{Status: 403, Cause: causeRejected, Text: "only an account can call an emergency number"}
	case in.party.trunk == nil && in.namesEmergencyService(store.Trunk{}):
		return destination{}, &ua.Rejection{Status: 403, Cause: causeRejected, Text: "no route to that emergency or crisis service"}
	case route.Meeting != "":
		return classifyLookup(in.g.cfg.Link.Resolve(ctx, newRouteLookup(route)))
	case !fallback && ambiguous:
		return destination{}, &ua.Rejection{Status: 404, Cause: causeUnallocated, Text: reasonResemblesCode}
	case !fallback && in.Target.User != keypadUser:
		return destination{}, &ua.Rejection{Status: 404, Cause: causeUnallocated, Text: "no route for the called number"}
	case !in.g.cfg.Link.Connected(): // the carrier can still try another gateway
		return classifyLookup(phonelink.Ticket{}, &phonelink.Refusal{Reason: phonelink.Unavailable})
	}
	return destination{keypad: true}, nil
}

func newRouteLookup(route store.Route) phonelink.ResolveRequest {
	if code, ok := id.ParseCode(route.Meeting); ok {
		return phonelink.ResolveRequest{Code: code}
	}
	return phonelink.ResolveRequest{Room: route.Meeting}
}

func isMissedLookup(err error) bool {
	return errors.Is(err, errTooManyGuesses) || phonelink.ReasonOf(err) == phonelink.Unknown
}

func (in *incoming) findRoute() (store.Route, bool) {
	return in.settings.InboundRoute(in.party.trunkName(), in.Target.User, in.normalizeCalled(in.Target.User), in.To.User, in.Diversion.User)
}

func (in *incoming) hasInboundRoutes() bool {
	return slices.ContainsFunc(in.settings.Routes, func(r store.Route) bool {
		return r.Direction == store.Inbound && (len(r.Trunks) == 0 || slices.Contains(r.Trunks, in.party.trunkName()))
	})
}

// classifyLookup decides whether the outcome of a lookup is worth answering the call.
func classifyLookup(ticket phonelink.Ticket, err error) (destination, *ua.Rejection) {
	switch reason := phonelink.ReasonOf(err); {
	case errors.Is(err, errTooManyGuesses):
		return destination{}, &ua.Rejection{Status: 403, Cause: causeRejected, Text: err.Error()}
	case reason == phonelink.Unknown:
		return destination{}, &ua.Rejection{Status: 404, Cause: causeUnallocated, Text: "no such meeting"}
	case reason == phonelink.Unavailable:
		return destination{}, &ua.Rejection{Status: 503, Cause: causeTemporaryFailure, Text: "the appliance is unavailable", RetryAfter: retryAfter}
	}
	return destination{ticket: ticket, refusal: err}, nil
}

// serveUnauthenticated admits a caller only with the code of a meeting in its Request-URI.
func (in *incoming) serveUnauthenticated() {
	g, source := in.g, in.Peer.Addr.Addr().Unmap()
	_, isCode := id.ParseCode(in.Target.User)
	rejection := &ua.Rejection{Status: 404, Cause: causeUnallocated, Text: "not a meeting code"}
	var to destination
	switch {
	case !g.cfg.DirectDial:
		rejection = &ua.Rejection{Status: 403, Cause: causeRejected, Text: "the source is not a trunk"}
	case isCode:
		in.party.guesser = newDirectGuesser(source)
		to, rejection = classifyLookup(g.resolveCode(in.Context(), in.party.guesser, in.Target.User))
	}
	switch {
	case rejection == nil:
	case rejection.Status == 503:
		in.refuseUnrecorded(*rejection)
		return
	case in.mayBeDigestPeer():
		in.serveDigest()
		return
	default:
		// The budget for guesses covers well-formed codes. Blocking their source outright would
		// let a few stale invitations cut off an office behind one address.
		if !isCode || rejection.Status == 403 {
			g.agent.Guard().Penalize(source)
		}
		in.refuseUnrecorded(*rejection)
		return
	}
	if rejection = in.checkDirectEncryption(); rejection != nil && in.resemblesDigestPeer() {
		in.serveDigest() // its own settings then apply
		return
	}
	number := in.From.User
	if isAnonymous(number) {
		number = ""
	}
	c := in.newCall(in.settings.Normalize("", number))
	if rejection != nil {
		in.refuse(c, *rejection)
		return
	}
	if in.settings.Access.DirectRequireSRTP {
		in.party.srtp = rtpleg.SRTPRequired
	}
	if rejection, ok := in.admitCall(c, source); !ok {
		in.refuse(c, rejection)
		return
	}
	in.answerCall(c, to)
}

// mayBeDigestPeer reports whether any account or trunk could authenticate from the INVITE's source.
func (in *incoming) mayBeDigestPeer() bool {
	return hasAccounts(in.settings) || in.mayBeDigestTrunk()
}

func (in *incoming) mayBeDigestTrunk() bool {
	return slices.ContainsFunc(in.settings.Trunks, func(t store.Trunk) bool {
		return in.g.trunks.findByUsername(t.InboundUsername, in.Peer) != nil
	})
}

func (in *incoming) newCall(from string) *call {
	to := in.Target.User
	if t := in.party.trunk; t != nil && t.Register && to == t.Username {
		to = in.To.User // the Request-URI is the registered contact
	}
	c := in.g.newCall(store.CDR{
		Direction: store.Inbound, CallID: in.CallID, Trunk: in.party.trunkName(), Account: in.party.account,
		From: cmp.Or(from, "anonymous"), To: in.formatCalled(to),
		Routing:   store.Routing{PartyUser: in.party.user, InterGateway: in.party.gateway},
		Signaling: store.Signaling{UserAgent: in.UserAgent},
	})
	c.recordPeer(in.Peer)
	return c
}

// formatCalled returns a called user part for the CDR, without a meeting code or the keys after a number.
func (in *incoming) formatCalled(user string) string {
	user = dialplan.TrimKeys(user)
	// A route that matches another header does not make a code a telephone number.
	route, routed := in.settings.InboundRoute(in.party.trunkName(), user)
	_, isCode := id.ParseCode(user)
	if (isCode || in.party.trunk == nil && isPrefixedCode(in.settings, user)) && (!routed || route.Number == "*") {
		return maskedCode
	}
	return in.normalizeCalled(user)
}

// normalizeCalled returns a called number in E.164 format if it can. A phone's prefix for outside lines
// is not part of a country code.
func (in *incoming) normalizeCalled(user string) string {
	if prefix := in.settings.Calling.OutsidePrefix; in.party.account != "" && prefix != "" && strings.HasPrefix(user, prefix) {
		if number, ok := parseOutsideNumber(in.settings, user); ok {
			return number
		}
		return user
	}
	return in.settings.Normalize(in.party.trunkName(), user)
}

// admitCall applies the blocks and the limits on concurrent calls.
func (in *incoming) admitCall(c *call, unauthenticated netip.Addr) (ua.Rejection, bool) {
	if in.isEmergency() && in.g.calls.addEmergency(c) == nil {
		return ua.Rejection{}, true
	}
	if _, blocked := in.settings.FindBlock(store.BlockCaller, c.describe().From, time.Now()); blocked {
		return ua.Rejection{Status: 603, Cause: causeRejected, Text: "the caller is blocked"}, false
	}
	err := in.g.calls.add(c, unauthenticated)
	if err == nil && in.party.trunk != nil {
		err = in.g.calls.assignTrunk(c, *in.party.trunk)
	}
	if err != nil {
		// No Retry-After: it would take the gateway out of service at the carrier (RFC 3261 §21.5.4).
		return ua.Rejection{Status: 503, Cause: causeNoCircuit, Text: err.Error()}, false
	}
	if account, _ := in.settings.Account(in.party.account); exceedsCallLimit(account, in.g.calls) {
		return ua.Rejection{Status: 486, Cause: causeBusy, Text: errAccountFull.Error()}, false
	}
	return ua.Rejection{}, true
}

// nameCaller sets the call's party.
func (in *incoming) nameCaller(c *call) {
	if c.party = in.party; c.party.name != "" {
		return
	}
	if number := c.describe().From; !in.Private && !isAnonymous(number) && !isAnonymous(in.From.User) {
		name := in.From.Name
		if in.party.isPBX() {
			name = nameFromPBX.Replace(cmp.Or(in.Asserted.Name, name))
		} else if in.party.trunk != nil {
			name = cmp.Or(name, in.Asserted.Name)
		}
		c.party.id = callerID{Number: fmt.Sprintf("%.64s", number), Name: fmt.Sprintf("%.64s", name)}
	}
	c.party.name = c.party.chooseName(c.party.id)
}

func (in *incoming) answerCall(c *call, to destination) {
	in.nameCaller(c)
	if err := in.prepareMedia(c, in.isUnproven()); err != nil {
		in.refuse(c, rejectionOfMedia(err))
		return
	}
	in.acceptCall(c, func() *ending {
		switch greetCaller(c, to); {
		case to.keypad:
			return c.askForMeeting()
		case to.refusal != nil:
			return to.explainRefusal(c)
		}
		return attendMeeting(c, to.ticket)
	})
}

// prepareMedia opens the call's media and applies the offer.
func (in *incoming) prepareMedia(c *call, suspended bool) error {
	if err := c.openMedia(in.Peer, len(in.Offer) == 0); err != nil {
		return err
	}
	if c.media.SuspendSending(suspended); len(in.Offer) == 0 || c.party.gateway {
		return nil
	}
	return c.media.prepareAnswer(in.Offer)
}

// isUnproven reports whether media must wait for the ACK. The source of a datagram may be forged, even
// if it is a trunk's, and media would then flood a third party or let the sender hear a meeting.
func (in *incoming) isUnproven() bool { return in.Peer.Transport == ua.UDP }

// acceptCall answers a call whose media is prepared, and serves it.
func (in *incoming) acceptCall(c *call, dialogue func() *ending) {
	in.Auth = in.party.findCredentials(store.Inbound)
	if t := in.party.trunk; t != nil {
		in.TrunkHost = hostOf(cmp.Or(t.OutboundProxy, t.Address))
	}
	dialog, err := in.Answer(in.g.board.peers.wrapMedia(c))
	if err != nil {
		in.refuse(c, rejectionOfMedia(err))
		return
	}
	in.g.counters.inbound.Add(1)
	c.run(dialog, func() *ending {
		if in.isUnproven() {
			select {
			case <-dialog.Reached():
				c.media.SuspendSending(false)
			case <-c.ctx.Done():
				return c.ending()
			}
		}
		return dialogue()
	})
}

func rejectionOfMedia(err error) ua.Rejection {
	switch {
	case errors.Is(err, rtpleg.ErrMalformed):
		return ua.Rejection{Status: 400, Text: err.Error()}
	case errors.Is(err, rtpleg.ErrNotAcceptable):
		return ua.Rejection{Status: 488, Cause: causeIncompatible, Text: err.Error()}
	case errors.Is(err, rtpleg.ErrNoPorts), errors.Is(err, rtpleg.ErrClosed):
		return ua.Rejection{Status: 503, Cause: causeNoCircuit, Text: err.Error()}
	}
	return ua.Rejection{Status: 500, Cause: causeTemporaryFailure, Text: err.Error()}
}

// refuse rejects a call and writes its CDR. For unauthenticated callers, whose addresses may be forged,
// the log line and the CDR have the rate limit of refuseUnrecorded.
func (in *incoming) refuse(c *call, r ua.Rejection) {
	by := byGateway
	if in.Context().Err() != nil && !in.g.calls.isClosed() {
		by, r = byPhone, ua.Rejection{Status: 487, Cause: causeNormal, Text: "canceled"}
	} else {
		in.g.counters.refused.Add(1)
	}
	in.Reject(r)
	log := c.log
	if in.party.trunk == nil && in.party.account == "" {
		suppressed, ok := in.g.refusalLog.allow(time.Now())
		if !ok {
			c.end(&ending{by: by, reason: r.Text, cause: r.Cause})
			c.closeMedia()
			in.g.calls.remove(c)
			return
		}
		log = log.With("suppressed", suppressed)
	}
	log.Info("sip: call refused", "status", r.Status, "reason", r.Text, "peer", in.Peer.Addr.String(), "trunk", in.party.trunkName())
	c.updateRecord(func(record *store.CDR) { record.Status = r.Status })
	c.finish(&ending{by: by, reason: r.Text, cause: r.Cause})
}

// refuseUnrecorded rejects a call from an unauthenticated source, which must not fill the database
// or the log.
func (in *incoming) refuseUnrecorded(r ua.Rejection) {
	in.g.counters.refused.Add(1)
	in.Reject(r)
	if suppressed, ok := in.g.refusalLog.allow(time.Now()); ok {
		in.g.log.Info("sip: call refused", "status", r.Status, "reason", r.Text, "peer", in.Peer.Addr.String(), "suppressed", suppressed,
			"call_id", fmt.Sprintf("%.128s", in.CallID))
	}
}

func (p party) trunkName() string {
	if p.trunk == nil {
		return ""
	}
	return p.trunk.Name
}
