package gateway

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/feature/sip/bridge"
	"github.com/sotto-edge/sotto/feature/sip/dialplan"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// consentTimeout is how long a web client may take to add the gateway and send a command.
	consentTimeout = time.Minute
	// departureTimeout is how long a web client may take to leave after the last status.
	departureTimeout = 10 * time.Second
	queuedWebKeys    = 128
)

var (
	endingWebHangup = &ending{by: byPhone, reason: "hung up", cause: causeNormal}
	endingWebLost   = &ending{by: byGateway, reason: "the web client is unreachable", cause: causeTemporaryFailure}
)

// webState is the part of a checkpoint for a webLeg.
type webState struct {
	Call     string `json:"call"` // phoneline.Leg.ID
	Host     string `json:"host"` // the client's participant ID
	Sequence int64  `json:"sequence"`
}

// webCommand and webStatus travel as encrypted chat messages, so that the appliance can neither read
// keys nor transfer a call. docs/reference/messaging-api.md specifies them.
type webCommand struct {
	Sequence   int64  `json:"sequence"`
	Held       *bool  `json:"held"`
	Keys       string `json:"keys"`
	PostDial   string `json:"postDial"`
	TransferTo string `json:"transferTo"`
	JoinKey    string `json:"joinKey"`
}

type webStatus struct {
	State string `json:"state"`
	phoneline.Party
	JoinKey string           `json:"joinKey"`
	Reason  phonelink.Reason `json:"reason,omitempty"`
	Cause   string           `json:"cause,omitempty"`
}

// webLeg is the leg of a web client. In place of a dialog and RTP, it has a room with that client.
type webLeg struct {
	*call
	user, callID, joinKey string
	statusDue             chan struct{}
	pendingKeys           chan byte
	dialed                chan *dialFailure

	// Used only by the call's goroutine.
	target      string   // until it is dialed
	ring        *webRing // until it is answered
	client      *client.Client
	isReady     bool // the client has sent a command in this session
	failure     *dialFailure
	transferred chan *dialFailure // nil unless a transfer is in progress
}

func (*webClients) newLeg(c *call) *webLeg {
	return &webLeg{
		call: c, user: c.party.user, callID: c.membership.Web.Call, joinKey: rand.Text(),
		statusDue: make(chan struct{}, 1), pendingKeys: make(chan byte, queuedWebKeys), dialed: make(chan *dialFailure, 1),
	}
}

func (l *webLeg) serveLeg() {
	l.tasks.Go(l.sendKeys)
	l.tasks.Go(l.followExtension)
	e := l.attendRoom()
	for e == nil { // as in attendMeeting
		if _ = l.client.Close(); l.g.failover.awaitSync(l.call) {
			e = l.attendRoom()
		} else {
			e = l.ending()
		}
	}
	if l.transferred != nil && <-l.transferred == nil { // the user need not wait for the new party
		e = endingTransferred
	}
	l.finishLeg(e)
}

// followExtension ends the call when the user's extension is suspended or deleted. An emergency call continues.
func (l *webLeg) followExtension() {
	for {
		settings, record := l.g.cfg.Store.Snapshot(), l.describe()
		_, emergency := settings.ParseEmergency(record.To) // before it is dialed
		if _, active := settings.ExtensionOfUser(l.user); !active && !emergency && !record.Emergency {
			l.end(&ending{by: byGateway, reason: "the extension has ended", cause: causeRejected})
		}
		select {
		case <-settings.Replaced:
		case <-l.ctx.Done():
			return
		}
	}
}

func (l *webLeg) finishLeg(e *ending) {
	l.end(e)
	e = l.ending()
	if l.g.removeLeg(l); l.ring != nil {
		l.ring.offerLeg(nil)
	}
	if l.client != nil {
		l.tasks.Go(func() { l.leaveRoom(e) })
	}
	if e.abandon {
		l.release()
		return
	}
	l.updateRecord(func(r *store.CDR) { r.Status = cmp.Or(r.Status, 487) })
	l.setState(stateEnding)
	l.log.Info("sip: call ended", "by", e.by, "reason", e.reason, "user", l.user)
	l.finish(e)
}

// leaveRoom tells the client why the call has ended. If the call moves, the session remains for the
// next gateway to replace.
func (l *webLeg) leaveRoom(e *ending) {
	if !e.abandon && l.isReady && e != endingWebHangup {
		status := webStatus{State: "ended"}
		if e.reason == reasonTransferred {
			status.Reason = reasonTransferred
		} else if e.cause == causeTemporaryFailure || e.cause == causeTimerExpired {
			status.Reason = "lost"
		}
		if l.sendStatus(status) == nil {
			l.awaitDeparture()
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), hangupTimeout)
	defer cancel()
	if e.abandon || l.client.Leave(ctx) != nil {
		_ = l.client.Close()
	}
}

// awaitDeparture lets the client leave first. It would otherwise see the gateway leave, and end the call,
// before it has decrypted the reason.
func (l *webLeg) awaitDeparture() {
	timeout := time.After(departureTimeout)
	if l.g.calls.isClosed() {
		timeout = time.After(hangupTimeout)
	}
	for open := true; open && l.isClientPresent(); {
		select {
		case _, open = <-l.client.Events():
		case <-timeout:
			return
		}
	}
}

func (l *webLeg) isClientPresent() bool {
	return slices.ContainsFunc(l.client.Roster(), func(p wire.Participant) bool { return p.ID == l.membership.Web.Host })
}

// attendRoom returns nil if another gateway has replaced the participant session.
func (l *webLeg) attendRoom() *ending {
	ctx, cancel := context.WithDeadline(l.ctx, l.describe().StartedAt.Add(l.maxDuration))
	defer cancel()
	lobby := make(chan wire.Lobby, 8)
	l.tasks.Go(func() {
		select {
		case <-lobby: // the client that could add the gateway is gone
			cancel()
		case <-ctx.Done():
		}
	})
	unready := time.AfterFunc(consentTimeout, cancel)
	defer unready.Stop()
	port, err := l.joinRoom(ctx, lobby)
	var audio *bridge.Bridge
	if err == nil {
		audio, err = l.g.hub.Attach(port, codec.Wideband, l.isEmergency)
	}
	if err != nil {
		l.log.Info("sip: web client not reached", "error", err)
		return endingWebLost
	}
	defer audio.Close()
	var toClient, fromClient [codec.Wideband / codec.FramesPerSecond]int16
	defer l.g.engine.AddTask(l.isEmergency, func() {
		audio.ProcessFrame(toClient[:], fromClient[:])
		clear(toClient[:])
		l.pair.exchangeFrame(fromClient[:], toClient[:])
	})()
	return l.followEvents(ctx, unready)
}

func (l *webLeg) joinRoom(ctx context.Context, lobby chan wire.Lobby) (port *audioport.Port, err error) {
	cfg := client.Config{Name: "SIP gateway", Lobby: lobby, Pass: l.membership.Pass}
	port = bridge.Prepare(&cfg)
	for l.isReady = false; ; {
		l.client, err = l.g.cfg.Link.JoinWithKey(ctx, l.membership.Ticket, l.membership.Key, cfg)
		if !l.resumed || phonelink.ReasonOf(err) != phonelink.Unavailable || !run.Sleep(ctx, joinRetryDelay) {
			return port, err
		}
	}
}

func (l *webLeg) followEvents(ctx context.Context, unready *time.Timer) *ending {
	for l.isClientPresent() {
		select {
		case <-ctx.Done():
			return endingWebLost // unless the call has ended
		case failure := <-l.dialed:
			if failure != nil {
				return l.noteFailure(failure)
			}
		case l.failure = <-l.transferred:
			if l.transferred = nil; l.failure == nil {
				return endingTransferred
			}
			signal(l.statusDue)
		case <-l.pair.changed:
			l.updateRecord(func(r *store.CDR) { r.Status, r.AnsweredAt, r.Encrypted = 200, cmp.Or(r.AnsweredAt, time.Now()), true })
			l.setState(stateConnected)
			signal(l.statusDue)
		case <-l.statusDue:
			l.reportState()
		case event, open := <-l.client.Events():
			if !open {
				if <-l.client.Done(); errors.Is(l.client.Err(), client.ErrTakenOver) {
					return nil
				}
				return endingWebLost
			}
			if l.handleEvent(event); l.isReady {
				unready.Stop()
			}
		}
	}
	for len(l.client.Events()) > 0 { // a transfer may directly precede the departure
		l.handleEvent(<-l.client.Events())
	}
	return endingWebHangup
}

func (l *webLeg) handleEvent(event client.Event) {
	line, ok := event.(*wire.ChatLine)
	if !ok || line.From != l.membership.Web.Host || line.Sealed == "" {
		return
	}
	var command webCommand
	if json.Unmarshal([]byte(line.Text), &command) != nil || command.Sequence <= l.membership.Web.Sequence {
		l.log.Debug("sip: malformed or repeated command of a web client")
		return
	}
	pass := l.client.Pass()
	l.updateMembership(func(m *membership) { m.Pass, m.Web.Sequence = pass, command.Sequence })
	if command.Held != nil {
		l.held.Store(*command.Held)
	}
	if !l.isReady {
		l.isReady = true
		l.startCall(command.PostDial)
		signal(l.statusDue)
	}
	l.queueKeys(command.Keys)
	if l.transferred == nil && command.TransferTo+command.JoinKey != "" {
		result := make(chan *dialFailure, 1)
		l.transferred = result
		l.tasks.Go(func() { result <- l.transferCall(command) })
	}
}

// startCall dials or answers. Nobody is connected earlier, because the user could not yet be heard.
func (l *webLeg) startCall(postDial string) {
	target, ring := l.target, l.ring
	l.target, l.ring = "", nil
	if target != "" {
		_, emergency := l.g.cfg.Store.Snapshot().ParseEmergency(target)
		if strings.HasPrefix(postDial, ",") && !emergency {
			target += postDial
		}
		l.tasks.Go(func() { l.dialed <- l.g.board.dial(l.call, target, func() { signal(l.statusDue) }) })
	} else if ring != nil && !ring.offerLeg(l.call) {
		l.dialed <- failUnanswered().setCause(failedOver)
	}
}

func (l *webLeg) transferCall(command webCommand) *dialFailure {
	switch consultation := l.g.findConsultation(l, command.JoinKey); {
	case l.pair.partner.Load() == nil:
	case consultation != nil:
		return l.g.board.join(l.call, consultation)
	case command.TransferTo != "" && len(command.TransferTo) <= maxTargetBytes:
		return l.g.board.transfer(l.call, command.TransferTo)
	}
	return failUnanswered().setCause(failedOver)
}

func (l *webLeg) queueKeys(keys string) {
	for _, key := range []byte(keys) {
		if strings.IndexByte("0123456789*#,", key) >= 0 && len(l.pendingKeys) < queuedWebKeys {
			l.pendingKeys <- key
		}
	}
}

func (l *webLeg) sendKeys() {
	for {
		select {
		case <-l.ctx.Done():
			return
		case key := <-l.pendingKeys:
			if key == ',' {
				run.Sleep(l.ctx, dialplan.PauseDuration)
			} else {
				l.pair.sendKey(key)
				run.Sleep(l.ctx, dialplan.KeyDuration)
			}
		}
	}
}

func (l *webLeg) noteFailure(failure *dialFailure) *ending {
	if failure.reason != reasonTransferred {
		l.failure = failure
	}
	l.updateRecord(func(r *store.CDR) { r.Status = failure.status })
	return &failure.ending
}

func (l *webLeg) reportState() {
	status := webStatus{State: "calling", JoinKey: l.joinKey}
	switch live, partner := l.describe(), l.pair.partner.Load(); {
	case partner != nil:
		status.State, status.Party = stateConnected, partner.pair.describeParty().ID.toParty()
	case live.State == stateRinging:
		status.State = stateRinging
	case live.Direction == store.Outbound || !live.AnsweredAt.IsZero():
		return // about to be connected, or transferred
	}
	if l.isReady && l.sendStatus(status) != nil {
		time.AfterFunc(joinRetryDelay, func() { signal(l.statusDue) })
	}
}

// sendStatus adds the failure that the client has yet to learn of.
func (l *webLeg) sendStatus(status webStatus) error {
	if l.failure != nil {
		status.Reason, status.Cause = l.failure.refusal, l.failure.hostCause
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	text, _ := json.Marshal(status) // cannot fail
	_, err := l.client.Chat(ctx, string(text))
	if err == nil {
		l.failure = nil
	}
	return err
}
