package gateway

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/feature/sip/bridge"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	joinTimeout        = 30 * time.Second // from its turn until the caller is in the meeting or its waiting room
	waitingRoomTimeout = 30 * time.Minute
	waitingReminder    = 30 * time.Second
	joinRetryDelay     = 500 * time.Millisecond
	joinAttempts       = 3 // of a new call
	requestTimeout     = 5 * time.Second
	// commandTimeout is the longest pause between * and the digit of a command.
	commandTimeout = 3 * time.Second
)

// attendance is a call's stay in a meeting. It belongs to the call's goroutine.
type attendance struct {
	*call
	lobby  chan wire.Lobby
	client *client.Client
	port   *audioport.Port
	audio  *bridge.Bridge

	muted     bool
	recording bool
	waiting   bool
	commands  commandReader
	pin       pinEntry
	tones     rosterTones
	video     attendanceVideo
}

// attendMeeting joins a meeting and stays until the call or the participant session ends.
func attendMeeting(c *call, ticket phonelink.Ticket) *ending {
	c.updateRecord(func(r *store.CDR) { r.Room, r.Application = ticket.Room, ticket.Application })
	c.updateMembership(func(m *membership) {
		if m.Ticket = ticket; m.Key == nil {
			m.Key = make([]byte, ed25519.SeedSize)
			_, _ = rand.Read(m.Key) // never fails
		}
	})
	for replacing := false; ; {
		e := attendSession(c, c.membership.Ticket, replacing)
		if replacing = e == videoAdded; replacing {
			continue
		}
		if e != nil {
			return e
		}
		// The other gateway has claimed the call, or is a former owner that does not know it yet.
		c.displaced.Store(true)
		if !c.g.failover.awaitSync(c) {
			return c.ending()
		}
		c.displaced.Store(false)
	}
}

// attendSession returns nil if another gateway has replaced the participant session.
func attendSession(c *call, ticket phonelink.Ticket, replacing bool) (end *ending) {
	c.setState(stateJoining)
	a := &attendance{call: c, lobby: make(chan wire.Lobby, 8), muted: c.membership.Muted}
	a.video.a = a
	defer a.pin.stopDialogue(c)
	if e := a.joinMeeting(ticket); e != nil {
		return e
	}
	defer func() {
		if a.video.close(); end == videoAdded {
			_ = a.client.Close() // without leaving, so that the next session keeps the host's admission
		} else {
			c.tasks.Go(a.leaveMeeting) // it takes a round trip, which must not delay the BYE
		}
	}()
	var err error
	if a.audio, err = c.g.hub.Attach(a.port, c.media.SampleRate(), c.isEmergency); err != nil {
		return c.explainRefusal(err)
	}
	defer a.audio.Close()
	a.audio.SetMuted(a.muted)
	c.bridge.Store(a.audio)
	defer c.bridge.Store(nil)

	c.log.Info("sip: caller joined", "room", ticket.Room, "participant", a.client.Participant())
	if replacing && !a.waiting {
		a.setState(stateMeeting)
		a.synchronizeState()
	} else {
		a.announceEntry()
	}
	if !a.video.followTerms() {
		return videoAdded
	}
	for {
		select {
		case <-c.media.VideoChanged():
			if !a.video.followTerms() {
				return videoAdded
			}
		case <-c.ctx.Done():
			return c.ending()
		case result := <-a.pin.result:
			a.pin.applyResult(c, result)
		case key := <-a.pin.selectKeys(c):
			a.handleKey(key, time.Now())
		case state := <-a.lobby:
			a.handleLobby(state)
		case <-c.pair.renamed:
			c.tasks.Go(a.updateName)
		case event, open := <-a.client.Events():
			if !open {
				<-a.client.Done()
				if c.player.Stop(); errors.Is(a.client.Err(), client.ErrTakenOver) {
					return nil
				}
				return c.explainRefusal(a.client.Err())
			}
			if !a.video.handleEvent(event) {
				a.handleEvent(event)
			}
		}
	}
}

// joinMeeting sets a.client, or returns why it cannot.
func (a *attendance) joinMeeting(ticket phonelink.Ticket) *ending {
	ctx, cancel := context.WithCancel(a.ctx)
	defer cancel()
	cfg := client.Config{Name: a.pair.describeParty().Name, Lobby: a.lobby, Pass: a.membership.Pass}
	a.port = bridge.Prepare(&cfg)
	a.video.prepareSession(&cfg)
	cfg.Publish[0].Muted = a.muted
	begun, joined := make(chan func()), make(chan error, 1)
	a.tasks.Go(func() {
		finish, err := a.g.engine.BeginSetup(ctx)
		if err == nil {
			defer finish()
			begun <- finish
			a.client, err = a.openSession(ctx, ticket, cfg)
		}
		joined <- err
	})
	finishSetup := func() {}
	var timeout, reminder <-chan time.Time
	for {
		select {
		case finishSetup = <-begun:
			timeout, reminder = time.After(joinTimeout), nil
			if a.resumed { // waiting for a failed node must not keep the gateway from taking over more calls
				finishSetup()
			}
		case key := <-a.pin.selectKeys(a.call):
			a.handleKey(key, time.Now())
		case result := <-a.pin.result:
			if a.pin.applyResult(a.call, result) && result.ticket.Admitted && !ticket.Admitted {
				a.updateMembership(func(m *membership) { m.Ticket = result.ticket })
				cancel()
			}
		case state := <-a.lobby:
			finishSetup() // the rest is up to a host
			a.recordClaim(ticket)
			if a.handleLobby(state); a.waiting && reminder == nil {
				timeout, reminder = time.After(waitingRoomTimeout), time.Tick(waitingReminder)
			}
		case <-reminder:
			a.announceWaiting()
		case <-timeout:
			cancel()
		case err := <-joined:
			a.player.Cancel(prompt.WaitingRoom)
			if err == nil || len(a.lobby) > 0 {
				a.recordClaim(ticket)
			}
			switch {
			case err == nil:
				for len(a.lobby) > 0 { // news from before the admission
					<-a.lobby
				}
				return nil
			case a.ctx.Err() != nil:
				return a.ending()
			case a.isUsedCode(ticket, err):
				return a.refuseUsedCode(ticket)
			case a.membership.Ticket.Admitted && !ticket.Admitted:
				return a.joinMeeting(a.membership.Ticket)
			case ctx.Err() != nil && a.waiting:
				return &ending{by: byGateway, reason: "waiting room timeout", cause: causeTimerExpired, say: prompt.NotAdmitted}
			case ctx.Err() != nil:
				err = fmt.Errorf("the server did not complete the join within %v", joinTimeout)
			}
			return a.explainRefusal(err)
		}
	}
}

// openSession joins, and retries if the server is unavailable. A resumed call does so until the
// timeout, since its meeting's node may have failed with its gateway.
func (a *attendance) openSession(ctx context.Context, ticket phonelink.Ticket, cfg client.Config) (*client.Client, error) {
	for attempt := 1; ; attempt++ {
		joined, err := a.g.cfg.Link.JoinWithKey(ctx, a.party.selectToken(ticket), a.membership.Key, cfg)
		if !a.resumed && attempt == joinAttempts || phonelink.ReasonOf(err) != phonelink.Unavailable {
			return joined, err
		}
		if !run.Sleep(ctx, joinRetryDelay) {
			return nil, err
		}
	}
}

func (a *attendance) handleLobby(state wire.Lobby) {
	if state.State != wire.LobbyWaiting || a.waiting {
		return
	}
	a.waiting = true
	a.setState(stateWaiting)
	a.announceWaiting()
}

func (a *attendance) announceWaiting() {
	if a.pin.result == nil {
		a.player.Play(prompt.WaitingRoom)
	}
}

func (a *attendance) announceEntry() {
	a.waiting = false
	a.setState(stateMeeting)
	a.player.Play(prompt.Joined)
	a.synchronizeState()
	if !a.resumed && countPeople(a.client.Roster()) == 1 {
		a.player.Play(prompt.First)
	}
}

// synchronizeState catches up with a new session, whose earlier events the client did not get.
func (a *attendance) synchronizeState() {
	pass := a.client.Pass()
	a.updateMembership(func(m *membership) { m.Pass = pass })
	a.announceRecording(a.client.Recording().Active)
	if encryption := client.EncryptionOf(a.client); encryption != nil {
		a.recordEncryption(encryption.Status().Mode)
	}
	if listed := a.isListedAsMuted(); listed && !a.muted {
		a.setMuted(true, prompt.Muted)
	} else if a.muted && !listed {
		_ = a.requestMute(true) // the bridge is muted whatever the roster says
	}
}

func (a *attendance) handleEvent(event client.Event) {
	switch event := event.(type) {
	case *wire.TrackMuted:
		if self := a.client.Participant(); event.Participant == self && event.By != self && event.Muted && !a.muted {
			a.setMuted(true, prompt.MutedByHost)
		}
	case *wire.UnmuteAsked:
		a.player.Play(prompt.UnmuteAsked)
	case *wire.Joined:
		if !event.Resumed && event.Participant.ID != a.client.Participant() {
			a.player.Cancel(prompt.First)
			a.tones.playTone(a.player, a.client, prompt.EntryTone)
		}
	case *wire.Left:
		if !event.Resuming && !event.Replaced {
			a.tones.playTone(a.player, a.client, prompt.ExitTone)
		}
	case *wire.Recording:
		a.announceRecording(event.Recording.Active)
	case *client.EncryptionStatus:
		a.recordEncryption(event.Mode)
	case *client.Rejoined:
		if a.waiting {
			a.announceEntry()
		} else {
			a.synchronizeState()
		}
	}
}

func (a *attendance) handleKey(key byte, now time.Time) {
	switch command := a.commands.readKey(key, now); {
	case command == '0' && a.membership.Ticket.Application != "": // its rooms have no host PIN
		a.player.Play(prompt.NotPermitted)
	case command == '0':
		a.pin.startDialogue(a.call, a.membership.Ticket.Room)
	case a.audio == nil && hostCommands[command] != "":
		a.player.Play(prompt.NotPermitted)
	case a.audio == nil: // there is no other command before the meeting
	case command == '4':
		a.video.toggleCamera()
	case command == '6':
		a.toggleMute()
	case command == '9':
		a.toggleHand()
	case hostCommands[command] != "":
		a.sendHostCommand(hostCommands[command])
	}
}

// toggleMute mutes at once, but unmutes only after the other participants can see it.
func (a *attendance) toggleMute() {
	a.player.Interrupt()
	switch {
	case !a.muted:
		a.setMuted(true, prompt.Muted)
		_ = a.requestMute(true) // repeated by synchronizeState if the session is lost
	case a.requestMute(false) == nil:
		a.setMuted(false, prompt.Unmuted)
	case !a.mayPublish(wire.Microphone):
		a.player.Play(prompt.UnmuteForbidden)
	default:
		a.player.Play(prompt.Muted)
	}
}

func (a *attendance) setMuted(muted bool, announcement prompt.Name) {
	a.muted = muted
	a.audio.SetMuted(muted)
	a.updateMembership(func(m *membership) { m.Muted = muted })
	a.player.Play(announcement)
}

func (a *attendance) requestMute(muted bool) error {
	track := a.client.Local(wire.Microphone)
	if track == nil {
		return errors.New("the microphone track has been removed")
	}
	ctx, cancel := context.WithTimeout(a.ctx, requestTimeout)
	defer cancel()
	return a.client.Mute(ctx, track, muted)
}

func (a *attendance) toggleHand() {
	ctx, cancel := context.WithTimeout(a.ctx, requestTimeout)
	defer cancel()
	raised := a.findSelf().Hand != 0
	if a.client.RaiseHand(ctx, !raised) == nil {
		raised = !raised
	}
	if a.player.Interrupt(); raised {
		a.player.Play(prompt.HandRaised)
	} else {
		a.player.Play(prompt.HandLowered)
	}
}

func (a *attendance) announceRecording(active bool) {
	switch {
	case active && !a.recording:
		a.player.Play(prompt.RecordingStarted)
	case !active && a.recording:
		a.player.Play(prompt.RecordingStopped)
	}
	a.recording = active
}

func (a *attendance) recordEncryption(mode client.EncryptionMode) {
	if mode == client.EncryptionActive {
		a.updateRecord(func(r *store.CDR) { r.Encrypted = true })
	}
}

func (a *attendance) findSelf() wire.Participant {
	self := a.client.Participant()
	for _, p := range a.client.Roster() {
		if p.ID == self {
			return p
		}
	}
	return wire.Participant{}
}

// mayPublish reports whether the hosts' rules allow a source.
func (a *attendance) mayPublish(source wire.Source) bool {
	return slices.Contains(client.ComputePermissions(a.client).Publish, source)
}

func (a *attendance) isListedAsMuted() bool {
	return slices.ContainsFunc(a.findSelf().Tracks, func(t wire.Track) bool { return t.Source == wire.Microphone && t.Muted })
}

// leaveMeeting ends the participant session. If the call moves, the session remains for the next
// gateway to replace, which keeps the host's admission and announces no departure.
func (a *attendance) leaveMeeting() {
	ctx, cancel := context.WithTimeout(context.Background(), hangupTimeout)
	defer cancel()
	if e := a.ending(); e != nil && e.abandon || a.client.Leave(ctx) != nil {
		_ = a.client.Close() // the server notices the disconnect
	}
}

// explainRefusal returns the ending of a call that cannot enter a meeting or stay in it.
func (c *call) explainRefusal(err error) *ending {
	if errors.Is(err, errTooManyGuesses) {
		return &ending{by: byGateway, reason: err.Error(), cause: causeRejected, say: prompt.TooManyAttempts}
	}
	switch phonelink.ReasonOf(err) {
	case phonelink.Locked:
		return &ending{by: byGateway, reason: "meeting locked", cause: causeRejected, say: prompt.Locked}
	case phonelink.Full:
		return &ending{by: byGateway, reason: "meeting full", cause: causeBusy, say: prompt.Full}
	case phonelink.ZeroTrust:
		return &ending{by: byGateway, reason: "the meeting's encryption admits no telephone", cause: causeRejected, say: prompt.ZeroTrust}
	case phonelink.Ended:
		return &ending{by: byHost, reason: "meeting ended", cause: causeNormal, say: prompt.Ended}
	case phonelink.Removed:
		return &ending{by: byHost, reason: "removed from the meeting", cause: causeNormal, say: prompt.Removed}
	case phonelink.Denied:
		if errors.Is(err, client.ErrTurnedAway) {
			return &ending{by: byHost, reason: "not admitted", cause: causeRejected, say: prompt.NotAdmitted}
		}
		return &ending{by: byGateway, reason: "the meeting admits no guests", cause: causeRejected, say: prompt.NoPhones}
	case phonelink.Unknown:
		return &ending{by: byGateway, reason: "no such meeting", cause: causeUnallocated, say: prompt.Unavailable}
	}
	c.log.Warn("sip: meeting unavailable", "error", err)
	return &ending{by: byGateway, reason: "meeting unavailable", cause: causeTemporaryFailure, say: prompt.Unavailable}
}
