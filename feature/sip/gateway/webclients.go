package gateway

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/dialplan"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// ringReportInterval renews a ring, and is how soon the gateway learns that it was declined. Any
	// node can take each report.
	ringReportInterval = 500 * time.Millisecond
	// ringOutcomeTimeout is how long the gateway tries to report the end of a ring.
	ringOutcomeTimeout = 5 * time.Minute
	// maxWebLegs limits the calls of one user's web clients, except emergency calls.
	maxWebLegs = 8

	failedOver        = "over"
	failedNoExtension = "no-extension"
)

// webClients lets the web clients of users take part in calls between people.
type webClients struct {
	g *Gateway

	mu    sync.Mutex
	rings map[string]*webRing
	legs  map[string][]*webLeg // by user
}

// webRing is a call that waits for a web client.
type webRing struct {
	phoneline.Ring
	answers chan *call // nil if the client that answered could not connect
	done    chan struct{}
}

func newWebClients(b *switchboard) *webClients {
	w := &webClients{g: b.g, rings: map[string]*webRing{}, legs: map[string][]*webLeg{}}
	b.ringWeb = w.ringUser
	return w
}

// FindLine implements phoneline.Directory.
func (w *webClients) FindLine(_ context.Context, user string) (phoneline.Line, error) {
	settings := w.g.cfg.Store.Snapshot()
	e, ok := settings.ExtensionOfUser(user)
	if !ok {
		return phoneline.Line{}, nil
	}
	return phoneline.Line{
		Extension: e.Extension, Number: e.Number, Emergency: len(settings.EmergencyTrunks()) > 0,
		EmergencyPattern: dialplan.FormatEmergencyPattern(settings.Policy.Region, settings.Calling.OutsidePrefix, settings.Calling.EmergencyNumbers),
	}, nil
}

// ringUser is the branch of a user's web clients.
func (w *webClients) ringUser(ctx context.Context, ring phoneline.Ring, ringing func()) (leg *call, _ *dialFailure) {
	ring.ID, ring.State = id.Secret(), phoneline.Ringing
	r := &webRing{answers: make(chan *call), done: make(chan struct{}), Ring: ring}
	w.mu.Lock()
	w.rings[r.ID] = r
	w.mu.Unlock()
	states, outcome := make(chan string), make(chan string, 1)
	go w.reportRing(r, states, outcome) // ends with the gateway's lifetime
	defer func() {
		w.takeRing(r.ID, r.User)
		if close(r.done); leg != nil || errors.Is(context.Cause(ctx), ua.ErrAnsweredElsewhere) {
			outcome <- phoneline.Answered
		} else if errors.Is(context.Cause(ctx), ua.ErrDeclinedElsewhere) {
			outcome <- phoneline.Declined
		} else {
			outcome <- phoneline.Missed
		}
	}()
	for ringing = sync.OnceFunc(ringing); ; {
		select {
		case <-ctx.Done():
		case leg = <-r.answers:
			if leg != nil {
				return leg, nil
			}
		case state := <-states:
			if state == phoneline.Declined {
				return nil, &dialFailure{ending: ending{by: byPhone, reason: "declined", cause: causeRejected}, status: 603, refusal: phonelink.Declined}
			} else if state != phoneline.Missed {
				ringing()
				continue
			}
		}
		return nil, failUnanswered()
	}
}

// reportRing renews a ring until it has an outcome, and then reports that.
func (w *webClients) reportRing(r *webRing, states chan<- string, outcome <-chan string) {
	link, report := w.g.cfg.Link, r.Ring
	for state := phoneline.Missed; report.State == phoneline.Ringing; {
		if current, err := link.ReportRing(w.g.lifetime, report); err == nil {
			state = current
		}
		select {
		case states <- state:
		case <-r.done:
		}
		select {
		case report.State = <-outcome:
		case <-time.After(ringReportInterval):
		}
	}
	ctx, cancel := context.WithTimeout(w.g.lifetime, ringOutcomeTimeout)
	defer cancel()
	for retry := (run.Backoff{Shortest: ringReportInterval, Longest: time.Minute}); ; {
		if _, err := link.ReportRing(ctx, report); err == nil {
			return
		} else if !retry.Wait(ctx, 0) {
			w.g.log.Warn("sip: call not recorded in the user's history", "user", r.User, "error", err)
			return
		}
	}
}

// takeRing returns a user's ring once, and otherwise nil.
func (w *webClients) takeRing(ringID, user string) *webRing {
	w.mu.Lock()
	defer w.mu.Unlock()
	r := w.rings[ringID]
	if r == nil || r.User != user {
		return nil
	}
	delete(w.rings, ringID)
	return r
}

// offerLeg reports whether the call was still ringing.
func (r *webRing) offerLeg(c *call) bool {
	select {
	case r.answers <- c:
		return true
	case <-r.done:
		return false
	}
}

// rankLeg answers FindRegistration for a leg. The gateway with the leg's call ranks first.
func (w *webClients) rankLeg(callID string) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	has := w.rings[callID] != nil
	for _, legs := range w.legs {
		has = has || slices.ContainsFunc(legs, func(l *webLeg) bool { return l.callID == callID })
	}
	if has {
		return time.Now()
	} else if w.g.calls.isClosed() {
		return time.Time{}
	}
	return time.Unix(int64(w.g.calls.countFree()), 0)
}

// openLeg starts the leg with which a web client places or answers a call.
func (w *webClients) openLeg(r phonelink.DialRequest) error {
	settings := w.g.cfg.Store.Snapshot()
	own, ok := settings.ExtensionOfUser(r.Account)
	if !ok {
		return &phonelink.Refusal{Reason: phonelink.NotAllowed, Cause: failedNoExtension}
	}
	number, _, _ := dialplan.SplitPostDial(r.Leg.Number)
	number, _ = dialplan.CutPrivacyPrefix(number, settings.Policy.Region, settings.Calling.OutsidePrefix)
	number = dialplan.TrimKeys(number)
	record := store.CDR{Direction: store.Inbound, From: own.Extension, To: settings.Normalize("", number), User: r.Account}
	if _, isCode := id.ParseCode(number); isCode || isPrefixedCode(settings, number) {
		record.To = maskedCode
	}
	var ring *webRing
	if r.Leg.Number == "" {
		if ring = w.takeRing(r.Leg.ID, r.Account); ring == nil {
			return phonelink.ErrCallOver
		}
		record = store.CDR{Direction: store.Outbound, From: cmp.Or(ring.From.Number, "anonymous"), To: own.Extension}
	}
	record.Room, record.PartyUser, record.Signaling.Transport = r.Ticket.Room, r.Account, "web"
	c := w.g.newCall(record)
	c.party = party{user: r.Account, language: w.g.cfg.Language, id: callerID{Number: own.Extension, Name: own.DisplayName, User: r.Account}}
	c.membership = membership{Ticket: r.Ticket, Key: make([]byte, ed25519.SeedSize), Web: webState{Call: r.Leg.ID, Host: r.Host}}
	_, _ = rand.Read(c.membership.Key) // never fails
	c.membership.Ticket.Required = true
	c.pair.personal.Store(true)
	l := w.newLeg(c)
	l.target, l.ring = dialplan.TrimTerminator(c.party.applyPrivacyPrefix(settings, r.Leg.Number)), ring

	err := errAccountFull
	if _, emergency := settings.ParseEmergency(l.target); w.addLeg(l) <= maxWebLegs || emergency {
		err = w.g.board.admit(c, l.target)
	}
	if err != nil {
		w.g.counters.refused.Add(1)
		c.log.Info("sip: call refused", "status", 503, "reason", err.Error(), "user", r.Account)
		l.finishLeg(l.noteFailure(failLocally(503, phonelink.LimitReached, err.Error())))
		return &phonelink.Refusal{Reason: phonelink.LimitReached, Detail: err.Error()}
	}
	go l.serveLeg() // the call table waits for it
	return nil
}

// resumeLeg continues the leg of another gateway.
func (w *webClients) resumeLeg(c *call, saved checkpoint, aliveAt time.Time) {
	l := w.newLeg(c)
	w.addLeg(l)
	if saved.Database != w.g.cfg.Store.ID() || saved.Ending || time.Since(aliveAt) > resumeWindow {
		w.g.counters.lost.Add(1)
		c.updateRecord(func(r *store.CDR) { r.EndedAt = slices.MaxFunc([]time.Time{aliveAt, r.AnsweredAt}, time.Time.Compare) })
		l.finishLeg(&ending{by: byGateway, reason: reasonGatewayLost, cause: causeTemporaryFailure})
		return
	}
	w.g.counters.resumed.Add(1)
	c.updateRecord(func(r *store.CDR) { r.Gateway, r.Resumptions = w.g.cfg.Name, r.Resumptions+1 })
	c.resumed = true
	l.serveLeg()
}

// addLeg returns the number of the user's legs.
func (w *webClients) addLeg(l *webLeg) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.legs[l.user] = append(w.legs[l.user], l)
	return len(w.legs[l.user])
}

func (w *webClients) removeLeg(l *webLeg) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.legs[l.user] = slices.DeleteFunc(w.legs[l.user], func(other *webLeg) bool { return other == l }); len(w.legs[l.user]) == 0 {
		delete(w.legs, l.user)
	}
}

// findConsultation returns the user's other leg with a join key, or nil.
func (w *webClients) findConsultation(l *webLeg, joinKey string) *call {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, other := range w.legs[l.user] {
		if other != l && subtle.ConstantTimeCompare([]byte(other.joinKey), []byte(joinKey)) == 1 {
			return other.call
		}
	}
	return nil
}

func (c callerID) toParty() phoneline.Party {
	const limit = "%.64s" // keeps a status within a chat message
	if c.Name == c.Number {
		c.Name = ""
	}
	return phoneline.Party{Number: fmt.Sprintf(limit, c.Number), Name: fmt.Sprintf(limit, c.Name), Verified: c.Verified || c.User != ""}
}
