package gateway

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/bridge"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
	"github.com/sotto-edge/sotto/internal/auth/id"
)

const (
	// maxCallDuration is the lifetime of a join token.
	maxCallDuration = 24 * time.Hour
	// hangupTimeout bounds the waits for the response to BYE and for leaving the meeting.
	hangupTimeout = 2 * time.Second
	// answerGrace excuses a media timeout that ran during early media. If it is real, it recurs.
	answerGrace = time.Second
	// queuedKeys holds a code and its terminator that a phone sends ahead of the prompt.
	queuedKeys = 32
)

// Values of store.LiveCall.State.
const (
	stateDialing   = "dialing"
	stateRinging   = "ringing"
	stateResuming  = "resuming"
	stateKeypad    = "keypad"
	stateJoining   = "joining"
	stateWaiting   = "waiting"
	stateMeeting   = "meeting"
	stateConnected = "connected" // to another person
	stateHeld      = "held"
	stateEnding    = "ending"
)

// Values of store.CDR.EndedBy.
const (
	byPhone   = "phone"
	byHost    = "host"
	byGateway = "gateway"
)

const reasonTransferred = "transferred"

// ITU-T Q.850 causes.
const (
	causeUnallocated      = 1
	causeNormal           = 16
	causeBusy             = 17
	causeNoAnswer         = 19
	causeSubscriberAbsent = 20
	causeRejected         = 21
	causeNoCircuit        = 34
	causeTemporaryFailure = 41
	causeIncompatible     = 88
	causeTimerExpired     = 102
)

// ending says why a call ends. It is the cause of the call's context.
type ending struct {
	by     string
	reason string
	cause  int
	say    prompt.Name // spoken before the gateway hangs up, if not empty
	// abandon ends the call without a BYE, because another process continues it.
	abandon bool
	err     error // may be ua.ErrAnsweredElsewhere or ua.ErrDeclinedElsewhere
}

func (e *ending) Error() string { return e.reason }
func (e *ending) Unwrap() error { return e.err }

// call is one telephone call. One goroutine takes it through its states; watchDialog feeds that
// goroutine with keys, and the media clock calls ProcessFrame.
type call struct {
	g     *Gateway
	id    string
	log   *slog.Logger
	ctx   context.Context
	end   context.CancelCauseFunc // takes an *ending; the first one counts
	tasks sync.WaitGroup

	// Set before the call is answered.
	party        party
	maxDuration  time.Duration
	resumed      bool        // from a checkpoint
	earlierMedia store.Media // as of that checkpoint

	keys   chan byte
	line   line
	pair   pairing
	player *prompt.Player // set once the sample rate is known
	bridge atomic.Pointer[bridge.Bridge]
	held   atomic.Bool
	// emergency gives the call's audio precedence; see callTable.addEmergency.
	emergency atomic.Bool
	// transferring is set from the start of a transfer, and cleared if it fails.
	transferring atomic.Bool
	changed      atomic.Bool // since the last checkpoint
	// displaced is set while another gateway has the caller's participant session.
	displaced atomic.Bool

	mu         sync.Mutex
	media      *negotiator // written only by the call's goroutine, as is dialog
	dialog     *ua.Call
	state      string
	record     store.CDR
	membership membership // written only by the call's goroutine
}

// party is the other end of a call.
type party struct {
	name     string       // in the participant list
	language string       // of the prompts
	trunk    *store.Trunk // nil for an account or an unauthenticated caller
	account  string
	guesser  guesser
	srtp     rtpleg.SRTPPolicy // without a trunk; a resumed call has none, and keeps its encryption

	user     string // of the identity service, if the party is a web client or the account of a user
	id       callerID
	gateway  bool // the party is another gateway; see peerSet
	withheld bool // the party hides its number in outside calls

	callback *callee // the emergency caller whom this party calls back
}

func (p party) isWeb() bool { return p.user != "" && p.account == "" }

func (g *Gateway) newCall(record store.CDR) *call {
	record.ID, record.Gateway, record.StartedAt = id.New("call_"), g.cfg.Name, time.Now()
	return g.newCallFromRecord(record)
}

func (g *Gateway) newCallFromRecord(record store.CDR) *call {
	c := &call{
		g: g, id: record.ID, log: g.log.With("call", record.ID), maxDuration: maxCallDuration,
		keys: make(chan byte, queuedKeys), state: stateDialing, record: record,
	}
	c.line.toneKeys = make(chan byte, queuedKeys)
	c.emergency.Store(record.Emergency) // of a resumed call
	c.pair.initialize(c)
	c.ctx, c.end = context.WithCancelCause(context.Background())
	return c
}

// run serves a call that has just been answered.
func (c *call) run(dialog *ua.Call, dialogue func() *ending) {
	c.updateRecord(func(r *store.CDR) {
		r.Status, r.AnsweredAt, r.CallID, r.Signaling.UserAgent = 200, time.Now(), dialog.CallID(), dialog.UserAgent()
	})
	logAnswer(c.log, c.describe)
	c.serve(dialog, dialogue)
}

// logAnswer and logEnd keep their copies of the CDR out of the stack frames that last as long as the
// call, which halves its stack.
func logAnswer(log *slog.Logger, describe func() store.LiveCall) {
	answered := describe()
	log.Info("sip: call answered", "direction", answered.Direction, "trunk", answered.Trunk, "account", answered.Account,
		"peer", answered.Signaling.Peer, "transport", answered.Signaling.Transport)
}

// serve takes an answered call through a dialogue, hangs up and writes the CDR.
func (c *call) serve(dialog *ua.Call, dialogue func() *ending) {
	c.mu.Lock()
	c.dialog = dialog
	c.mu.Unlock()
	c.setState(stateJoining)
	c.tasks.Go(c.watchDialog)
	if c.party.gateway {
		c.tasks.Go(c.pair.reportParties)
	}

	var e *ending
	select {
	case <-c.media.negotiated: // after an offerless INVITE, with the ACK
		c.player = c.g.prompts.NewPlayer(c.party.language, c.media.SampleRate())
		c.media.SetSharingProcessor(c)
		e = dialogue()
	case <-c.ctx.Done():
		e = c.ending()
	}
	if e.say != "" {
		c.setState(stateEnding)
		c.player.Play(slices.Compact([]prompt.Name{e.say, prompt.Goodbye})...)
		c.freeApplicationLine()
		select {
		case <-c.player.Idle():
		case <-c.ctx.Done():
		}
	}
	c.end(e)
	if cause := c.ending(); cause.abandon {
		dialog.Abandon()
		c.log.Info("sip: call left this process", "reason", cause.reason)
		c.closeMedia()
		c.g.cfg.Guard.DropPermit(c.describe().FindAttemptID())
		c.release()
		return
	}
	c.updateRecord(func(r *store.CDR) { r.EndedAt = cmp.Or(r.EndedAt, time.Now()) })
	c.setState(stateEnding)
	if c.displaced.Load() { // the database was unreachable, and will discard the CDR
		dialog.Abandon()
	}
	ctx, cancel := context.WithTimeout(context.Background(), hangupTimeout)
	defer cancel()
	dialog.Hangup(ctx, e.cause, e.reason)
	c.finish(e)
	logEnd(c.log, c.describe, e)
}

func logEnd(log *slog.Logger, describe func() store.LiveCall, e *ending) {
	final := describe()
	log.Info("sip: call ended", "by", e.by, "reason", e.reason, "codec", final.Media.Codec,
		"duration", final.EndedAt.Sub(final.AnsweredAt).Round(time.Millisecond).String())
}

// finish releases the call's resources and writes its CDR.
func (c *call) finish(e *ending) {
	c.end(e)
	c.closeMedia()
	c.updateRecord(func(r *store.CDR) {
		if r.EndedBy, r.Reason, r.Q850 = e.by, e.reason, e.cause; r.EndedAt.IsZero() {
			r.EndedAt = time.Now()
		}
	})
	c.g.cfg.Guard.Record(c.describe().CDR)
	c.release()
}

func (c *call) release() {
	c.tasks.Wait()
	c.g.calls.remove(c)
}

// ending returns the cause of the call's context, which must be done.
func (c *call) ending() *ending {
	e, _ := errors.AsType[*ending](context.Cause(c.ctx))
	return e
}

// watchDialog turns the events of the SIP dialog and the RTP session into keys and endings.
func (c *call) watchDialog() {
	c.mu.Lock()
	limit := time.NewTimer(time.Until(c.record.AnsweredAt.Add(c.maxDuration)))
	c.mu.Unlock()
	defer limit.Stop()
	var keys keyFilter
	answeredAt := time.Now()
	for {
		select {
		case <-c.ctx.Done():
			return
		case <-limit.C:
			c.end(&ending{by: byGateway, reason: "maximum call duration reached", cause: causeTimerExpired})
		case <-c.dialog.Done():
			c.end(endingOfDialog(c.dialog.End(), c.pair.awaitTransfer() || c.transferring.Load()))
		case <-c.dialog.Changed():
			c.markChanged()
		case asserted := <-c.dialog.Identities():
			c.followIdentity(asserted)
		case key := <-c.dialog.Digits():
			c.queueKey(key, keys.accept(viaINFO, key, time.Now()))
		case key := <-c.line.toneKeys:
			c.queueKey(key, keys.accept(viaTones, key, time.Now()))
		case referral := <-c.dialog.Referrals():
			c.tasks.Go(func() { c.followReferral(referral) })
		case event := <-c.media.Events():
			switch event.Kind {
			case rtpleg.EventDigit:
				c.queueKey(event.Digit, keys.accept(viaRTP, event.Digit, time.Now()))
			case rtpleg.EventHold, rtpleg.EventResume:
				c.held.Store(event.Kind == rtpleg.EventHold)
			case rtpleg.EventIdle:
				c.tasks.Go(func() {
					if alive, _ := c.dialog.Probe(c.ctx); alive {
						c.media.RestartTimeout()
					}
				})
			case rtpleg.EventIdleOnHold:
				if c.party.trunk != nil || c.party.gateway { // these supervise their own phones
					continue
				}
				c.tasks.Go(func() {
					if _, lost := c.dialog.Probe(c.ctx); lost && c.media.IsNearTimeout() {
						c.end(&ending{by: byGateway, reason: "no response on hold", cause: causeTimerExpired})
					}
				})
			case rtpleg.EventTimeout:
				if time.Since(answeredAt) < answerGrace {
					continue
				}
				c.g.counters.mediaFailures.Add(1)
				c.end(&ending{by: byGateway, reason: "media timeout", cause: causeTimerExpired})
			case rtpleg.EventFailed:
				c.g.counters.mediaFailures.Add(1)
				c.log.Warn("sip: media failed", "error", event.Err)
				c.end(&ending{by: byGateway, reason: "DTLS handshake failed", cause: causeIncompatible})
			}
		}
	}
}

func endingOfDialog(end ua.End, transferring bool) *ending {
	if !end.Remote {
		return &ending{by: byGateway, reason: end.Text, cause: end.Cause}
	}
	e := &ending{by: byPhone, reason: "hung up", cause: cmp.Or(end.Cause, causeNormal)}
	if transferring {
		e.reason = reasonTransferred
	}
	return e
}

func (c *call) queueKey(key byte, accepted bool) {
	if !accepted {
		return
	}
	select {
	case c.keys <- key:
	default:
	}
}

// describe returns the call's state and its CDR so far.
func (c *call) describe() store.LiveCall {
	c.mu.Lock()
	live, media := store.LiveCall{CDR: c.record, State: c.state}, c.media
	c.mu.Unlock()
	if (live.State == stateMeeting || live.State == stateConnected) && c.held.Load() {
		live.State = stateHeld
	}
	if media != nil {
		s, earlier := media.Stats(), c.earlierMedia
		if s.Codec == "" {
			return live
		}
		live.Media = store.Media{
			Codec: string(s.Codec), SRTP: strings.TrimSpace(s.KeyExchange + " " + s.SRTPProfile),
			PacketsSent: earlier.PacketsSent + s.PacketsSent, PacketsReceived: earlier.PacketsReceived + s.PacketsReceived,
			PacketsLost:   earlier.PacketsLost + s.PacketsLost,
			JitterSeconds: s.Jitter.Seconds(), RTTSeconds: s.RoundTrip.Seconds(), MOS: cmp.Or(s.MOS, earlier.MOS),
			Video: live.Media.Video, VideoProblem: live.Media.VideoProblem,
		}
	}
	return live
}

func (c *call) updateRecord(update func(*store.CDR)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	update(&c.record)
}

func (c *call) setState(state string) {
	c.mu.Lock()
	c.state = state
	c.mu.Unlock()
	c.markChanged()
}

func (c *call) recordPeer(peer ua.Peer) {
	c.updateRecord(func(r *store.CDR) {
		c.g.trace.Label(r.CallID, c.id)
		r.Signaling.Transport, r.Signaling.Peer = string(peer.Transport), peer.Addr.String()
		r.Signaling.TLS = strings.TrimSpace(peer.TLSVersion + " " + peer.CipherSuite)
	})
}
