package ua

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/emiago/sipgo/sip"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

// Invite is an incoming call that has no final response yet.
type Invite struct {
	Peer             Peer
	CallID           string
	Target           Identity // the Request-URI
	EmergencyService string   // "sos" or a sub-service such as "sos.fire", if the Request-URI is such a URN
	From, To         Identity
	Asserted         Identity // P-Asserted-Identity (RFC 3325), else Remote-Party-ID; meaningful only from a trunk
	Diversion        Identity // the most recent Diversion, else P-Called-Party-ID
	Private          bool     // the caller asked to withhold its identity (RFC 3323)
	UserAgent        string
	Offer            []byte // nil in an offerless INVITE
	// Replaces is the call that the Replaces header names, or nil. See Replace. If Dial still waits
	// for that call, the handler instead cancels it and uses Answer.
	Replaces *Call
	// Auth, if the handler sets it before Answer, answers challenges to requests within the call.
	Auth Credentials
	// TrunkHost, if the handler sets it before Answer, is another name that the peer may prove on a new
	// TLS connection. Many carriers have an IP address in Record-Route, but not in their certificate.
	TrunkHost string

	tx      *serverTx
	ctx     context.Context
	cancel  context.CancelCauseFunc
	unclaim func() // lets another copy of the INVITE through
	session sessionTerms
	rseq    atomic.Int64
	ringing bool
	isPhone bool // an account has authenticated
	pracked chan struct{}
}

func (a *Agent) receiveInvite(tx *serverTx) {
	m := tx.req
	// An RFC 2543 peer may omit Contact.
	if _, ok := parseContact(m); !ok && (m.Get("Contact") != "" || !m.From.URI.IsSIP()) {
		tx.refuse(400, "missing or invalid Contact")
		return
	}
	offer, ok := readOffer(tx)
	if !ok {
		return
	}
	session, ok := negotiateSession(tx)
	if !ok {
		return
	}
	replaced, ok := findReplaced(tx)
	if !ok {
		return
	}
	unclaim, ok := a.dialogs.claimInvite(m)
	if !ok {
		tx.refuse(482, "merged request")
		return
	}
	if !tx.fsm.OnTerminate(func(string, error) { unclaim() }) {
		unclaim()
	}
	inv := &Invite{
		Peer: tx.flow.Peer, CallID: m.CallID,
		Target: newIdentity(sipmsg.Address{URI: m.URI}), From: newIdentity(m.From), To: newIdentity(m.To),
		EmergencyService: parseEmergencyService(m.URI),
		Asserted:         cmp.Or(findIdentity(m, "P-Asserted-Identity"), newIdentity(findRemoteParty(m))),
		Diversion:        findIdentity(m, "Diversion", "P-Called-Party-ID"),
		Private:          requestsPrivacy(m),
		UserAgent:        limitText(m.Get("User-Agent")),
		Offer:            offer,
		Replaces:         replaced,
		tx:               tx, unclaim: unclaim, session: session, pracked: make(chan struct{}, 1),
	}
	inv.rseq.Store(rand.Int64N(1 << 30))
	inv.ctx, inv.cancel = context.WithCancelCause(a.ctx)
	tx.invite.Store(inv)
	key := dialogKey{m.CallID, tx.tag}
	a.dialogs.add(key, inv)
	if !a.spawn(func() {
		a.cfg.Handler(inv)
		inv.Reject(Rejection{Status: 500})
		inv.cancel(nil)
		a.dialogs.remove(key, inv)
	}) {
		inv.Reject(Rejection{Status: 503})
	}
}

// findIdentity returns the first valid address in the named headers.
func findIdentity(m *sipmsg.Message, names ...string) Identity {
	for _, name := range names {
		for _, value := range m.List(name) {
			if address, err := sipmsg.ParseAddress(value); err == nil {
				return newIdentity(address)
			}
		}
	}
	return Identity{}
}

// parseEmergencyService returns the service of an emergency URN (RFC 5031 §4.2), or "".
func parseEmergencyService(uri sipmsg.URI) string {
	service, ok := strings.CutPrefix(strings.ToLower(uri.Opaque), "service:")
	if uri.Scheme != "urn" || !ok || service != "sos" && !strings.HasPrefix(service, "sos.") {
		return ""
	}
	return service
}

// findRemoteParty returns the caller in Remote-Party-ID (draft-ietf-sip-privacy-04), or the zero value.
func findRemoteParty(m *sipmsg.Message) sipmsg.Address {
	for _, value := range m.List("Remote-Party-ID") {
		if address, err := sipmsg.ParseAddress(value); err == nil && !strings.EqualFold(address.Params.Get("party"), "called") {
			return address
		}
	}
	return sipmsg.Address{}
}

func requestsPrivacy(m *sipmsg.Message) bool {
	if privacy := strings.ToLower(findRemoteParty(m).Params.Get("privacy")); privacy != "" && !strings.Contains(privacy, "off") {
		return true
	}
	values := strings.FieldsFunc(strings.ToLower(strings.Join(m.Values("Privacy"), ";")), func(r rune) bool {
		return strings.ContainsRune(";, \t", r)
	})
	return slices.Contains(values, "id") || slices.Contains(values, "user") || slices.Contains(values, "header") ||
		strings.EqualFold(m.From.URI.User(), "anonymous")
}

// Context is canceled when the caller cancels the INVITE, the handler returns or the agent closes.
func (inv *Invite) Context() context.Context { return inv.ctx }

// Header returns the first value of a header.
func (inv *Invite) Header(name string) string { return inv.tx.req.Get(name) }

// HasCredentials reports whether the INVITE carries digest credentials for the agent's realm.
func (inv *Invite) HasCredentials() bool {
	return inv.tx.agent.verifier.findCredentials(inv.tx.req) != nil
}

// IsFromRegisteredPhone reports whether the INVITE appears to come from a contact that an account has
// registered. It is a reason for a challenge, and no proof.
//
// If From names the account, either the flow or the host and port in Contact must be those of the
// binding: a NAT may have changed the first, and a phone may have rewritten the second. Otherwise
// both must be, because a PBX or a proxy may send other calls over the flow of a registration, and so
// must the user in Contact, unless the caller withholds its identity.
func (inv *Invite) IsFromRegisteredPhone() bool {
	a := inv.tx.agent
	target, _ := parseContact(inv.tx.req)
	contact, _ := sipmsg.ParseURI(target)
	hasContact := func(user string, anyUser bool) bool {
		return a.cfg.IsAccount(user) && slices.ContainsFunc(a.Bindings(user), func(b Binding) bool {
			registered, _ := sipmsg.ParseURI(b.Contact)
			return strings.EqualFold(registered.Host, contact.Host) && findPort(registered) == findPort(contact) &&
				(anyUser || registered.User() == contact.User())
		})
	}
	return hasContact(inv.From.User, true) || slices.ContainsFunc(a.guard.listRegisteredUsers(inv.tx.flow.findSender()), func(user string) bool {
		return user == inv.From.User && a.cfg.IsAccount(user) || hasContact(user, strings.EqualFold(inv.From.User, "anonymous"))
	})
}

func findPort(uri sipmsg.URI) uint16 { return cmp.Or(uri.Port, defaultPort(uriTransport(uri))) }

// Authenticate verifies the INVITE's digest credentials. If ok is false, it has sent the final
// response (a challenge, or 403 with a penalty) and the handler should return.
func (inv *Invite) Authenticate(lookup AccountLookup) (username string, ok bool) {
	if username, ok = inv.tx.agent.verifier.authenticate(inv.ctx, inv.tx, lookup); !ok {
		inv.unclaim()
	}
	inv.isPhone = ok && inv.tx.agent.cfg.IsAccount(username)
	return username, ok
}

// Rejection is a final response other than 2xx.
type Rejection struct {
	Status     int
	Phrase     string // replaces the reason phrase, which is all that most phones show; optional
	Text       string // sent in the Reason header; optional
	Cause      int    // Q.850 cause; optional
	RetryAfter time.Duration
}

// Reject refuses the call, unless it has its final response. The caller of Reject logs the reason.
func (inv *Invite) Reject(r Rejection) {
	if inv.tx.finalStatus() != 0 {
		return
	}
	if r.Status < 300 || r.Status > 699 {
		r.Status = 500
	}
	var fields []sipmsg.Field
	if r.Cause != 0 {
		fields = append(fields, newReason("Q.850", r.Cause, r.Text))
	} else if r.Text != "" {
		fields = append(fields, newReason("SIP", r.Status, r.Text))
	}
	if r.RetryAfter > 0 {
		fields = append(fields, newField("Retry-After", formatSeconds(r.RetryAfter)))
	}
	inv.unclaim()
	res := inv.tx.newResponse(r.Status, fields...)
	res.Phrase = cmp.Or(r.Phrase, res.Phrase)
	inv.tx.send(res)
}

// Ring sends 180 Ringing once. If the caller requires reliable provisional responses (RFC 3262), it
// waits for PRACK.
func (inv *Invite) Ring() error {
	reliable := inv.tx.req.Contains("Require", "100rel")
	// A reliable response to an offerless INVITE would have to carry the offer (RFC 3262 §5).
	if inv.ringing || reliable && inv.Offer == nil {
		return nil
	}
	inv.ringing = true
	return inv.sendProvisional(inv.newDialogResponse(180))
}

// SendProgress is Ring for 183 Session Progress, which starts early media. The Negotiator that is passed
// to Answer must return the same SDP answer (RFC 3261 §13.2.1).
func (inv *Invite) SendProgress(answer []byte) error {
	res := inv.newDialogResponse(183)
	res.SetBody(sdpType, answer)
	return inv.sendProvisional(res)
}

func (inv *Invite) sendProvisional(res *sipmsg.Message) error {
	reliable := inv.tx.req.Contains("Require", "100rel")
	if reliable {
		res.Add("Require", "100rel")
		res.Add("RSeq", strconv.FormatInt(inv.rseq.Add(1), 10))
	}
	timeout := time.After(sip.Timer_H)
	for interval := sip.T1; inv.tx.send(res); interval *= 2 {
		if !reliable {
			return nil
		}
		select {
		case <-inv.pracked:
			return nil
		case <-inv.ctx.Done():
			return ErrCanceled
		case <-timeout:
			inv.tx.refuse(504, "no PRACK")
			return errors.New("ua: the caller sent no PRACK")
		case <-time.After(interval):
		}
	}
	return ErrCanceled
}

// Answer sends 200 OK and returns without waiting for the ACK. For an offerless INVITE,
// media.Accept runs when the ACK arrives. If media refuses the offer, Answer responds with 488.
func (inv *Invite) Answer(media Negotiator) (*Call, error) {
	tx := inv.tx
	if tx.finalStatus() != 0 {
		return nil, ErrCanceled
	}
	sdp, err := describeSession(media, inv.Offer)
	if err != nil {
		inv.Reject(Rejection{Status: 488, Cause: causeIncompatible, Text: "no acceptable media"})
		return nil, fmt.Errorf("ua: negotiate media: %w", err)
	}
	res, state := inv.prepareAnswer(sdp)
	state.TrunkHost = inv.TrunkHost
	c := newCall(tx.agent, state, inv.Auth)
	c.dialog.setFlow(tx.flow)
	c.offers.setMedia(media)
	if inv.Offer == nil {
		c.offers.tryBegin()
	}
	c.unacknowledged.start(tx, res, inv.Offer == nil)
	c.start()
	c.establish(inv.session)
	if !tx.send(res) {
		c.Abandon()
		return nil, ErrCanceled
	}
	return c, nil
}

// prepareAnswer returns the 200 response and the dialog that it creates.
func (inv *Invite) prepareAnswer(sdp []byte) (*sipmsg.Message, DialogState) {
	tx, m := inv.tx, inv.tx.req
	res := inv.newDialogResponse(200)
	inv.session.addToResponse(res)
	res.SetBody(sdpType, sdp)

	state := DialogState{
		CallID: m.CallID, Local: res.Get("To"), Remote: m.Get("From"), RemoteCSeq: m.CSeq,
		RemoteTarget: m.From.URI.String(), RouteSet: m.List("Record-Route"),
		Secure: tx.flow.Transport == TLS, SIPS: inv.usesSIPS(), Phone: inv.isPhone,
	}
	state.refreshTarget(m)
	state.ListenPort = state.nextHop().Port
	return res, state
}

// describeSession returns the answer to an offer, or an offer if there is none.
func describeSession(media Negotiator, offer []byte) ([]byte, error) {
	if offer == nil {
		return media.Offer()
	}
	return media.Answer(offer)
}

// usesSIPS reports whether Contact must be a sips URI (RFC 3261 §12.1.1).
func (inv *Invite) usesSIPS() bool {
	m := inv.tx.req
	hop, _ := sipmsg.ParseAddress(cmp.Or(append(m.List("Record-Route"), m.List("Contact")...)...))
	return inv.Peer.Transport == TLS && (m.URI.Scheme == "sips" || hop.URI.Scheme == "sips")
}

func (inv *Invite) newDialogResponse(status int) *sipmsg.Message {
	tx := inv.tx
	res := tx.newResponse(status, tx.agent.newContact(tx.flow, &DialogState{SIPS: inv.usesSIPS()}),
		tx.agent.cfg.newAllow(inv.Peer, inv.isPhone), newField("Supported", supportedExtensions))
	copyFields(res, tx.req, "Record-Route")
	return res
}

// terminate ends the INVITE with 487 unless it has its final response.
func (inv *Invite) terminate(req *sipmsg.Message) {
	inv.tx.respond(487)
	if inv.tx.finalStatus() == 487 {
		inv.unclaim()
		inv.cancel(parseCancelReason(req))
	}
}

// deliver handles a request in the early dialog.
func (inv *Invite) deliver(tx *serverTx) {
	m := tx.req
	switch {
	case m.Method == "ACK":
	case m.From.Tag() != inv.tx.req.From.Tag() || inv.tx.finalStatus() != 0:
		tx.refuse(481, "unknown dialog")
	case inv.Peer.Transport == TLS && tx.flow.Transport != TLS:
		refuseDowngrade(tx)
	case m.Method == "BYE":
		tx.respond(200)
		inv.terminate(m)
	case m.Method == "PRACK":
		if strings.Join(strings.Fields(m.Get("RAck")), " ") != strconv.FormatInt(inv.rseq.Load(), 10)+" "+formatCSeq(inv.tx.req.CSeq, "INVITE") {
			tx.refuse(481, "PRACK matches no response")
			return
		}
		tx.respond(200)
		notify(inv.pracked)
	case m.Method == "OPTIONS" || m.Method == "UPDATE" && len(m.Body) == 0:
		tx.respond(200)
	default: // RFC 3261 §14.2, RFC 3311 §5.2
		tx.refuse(500, "the call is not answered yet", newField("Retry-After", strconv.Itoa(1+rand.IntN(10))))
	}
}

func refuseDowngrade(tx *serverTx) {
	tx.agent.stats.downgrades.Add(1)
	if tx.req.Method != "ACK" {
		tx.refuse(403, "the dialog requires TLS")
	}
}
