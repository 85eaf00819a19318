package gateway

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	pinDigits = 8
	// maxWrongPINs is the limit of one call. The appliance limits those of a room.
	maxWrongPINs = 3
	// lockedGrace is the time in which a host can press *0 after hearing that the meeting is locked.
	lockedGrace = 4 * time.Second
)

// hostCommands maps the digit after * to a wire.TelephoneCommand.
var hostCommands = map[byte]string{'5': "mute-all", '7': "toggle-lock", '8': "admit-all"}

// pinEntry is the dialogue for a host PIN. It runs beside the call's goroutine, which must go on serving
// the meeting, and takes over the keys meanwhile.
type pinEntry struct {
	result chan pinResult // nil unless the dialogue is running
	cancel context.CancelFunc
}

type pinResult struct {
	ticket phonelink.Ticket // zero unless the PIN was right
	wrong  bool
}

// selectKeys returns the keys for the call's goroutine.
func (e *pinEntry) selectKeys(c *call) <-chan byte {
	if e.result != nil {
		return nil
	}
	return c.keys
}

func (e *pinEntry) startDialogue(c *call, room string) {
	ctx, cancel := context.WithCancel(c.ctx)
	result, exhausted := make(chan pinResult, 1), c.membership.WrongPINs >= maxWrongPINs
	e.result, e.cancel = result, cancel
	c.line.secret.Store(true)
	c.player.Interrupt()
	c.player.Play(prompt.EnterPIN)
	// The digits are read even if they will not be checked, so that the meeting does not hear them.
	c.tasks.Go(func() { result <- checkPIN(ctx, c, room, readDigits(ctx, c.keys, c.player, 2*pinDigits), exhausted) })
}

// applyResult ends the dialogue, and reports whether the PIN was right.
func (e *pinEntry) applyResult(c *call, r pinResult) bool {
	e.cancel()
	e.result = nil
	c.line.secret.Store(false)
	c.updateMembership(func(m *membership) {
		if r.wrong {
			m.WrongPINs++
		} else if r.ticket.HostProof != "" {
			m.Ticket.HostProof = r.ticket.HostProof
		}
	})
	return r.ticket.HostProof != ""
}

func (e *pinEntry) stopDialogue(c *call) {
	if e.result != nil {
		e.cancel()
		e.applyResult(c, <-e.result)
	}
}

// checkPIN asks the appliance, and tells the caller the outcome.
func checkPIN(ctx context.Context, c *call, room, pin string, exhausted bool) pinResult {
	var ticket phonelink.Ticket
	reason := phonelink.WrongPIN
	switch {
	case pin == "":
		return pinResult{}
	case exhausted:
		reason = phonelink.LimitReached
	case len(pin) == pinDigits:
		var err error
		ticket, err = c.g.cfg.Link.Resolve(ctx, phonelink.ResolveRequest{Room: room, PIN: pin})
		reason = phonelink.ReasonOf(err)
	}
	answer := prompt.NotPermitted
	switch {
	case ticket.HostProof != "":
		c.log.Info("sip: host PIN accepted", "room", room)
		c.player.Play(prompt.PINAccepted)
		return pinResult{ticket: ticket}
	case reason == phonelink.WrongPIN:
		answer = prompt.InvalidPIN
	case reason == phonelink.LimitReached:
		answer = prompt.TooManyAttempts
	}
	if c.g.counters.refusedPINs.Add(1); !exhausted {
		c.log.Info("sip: host PIN refused", "room", room, "reason", string(reason))
	}
	c.player.Play(answer)
	return pinResult{wrong: true}
}

// explainRefusal is call.explainRefusal, except that a host gets the chance to pass the lock.
func (to destination) explainRefusal(c *call) *ending {
	e := c.explainRefusal(to.refusal)
	refusal, ok := errors.AsType[*phonelink.Refusal](to.refusal)
	if !ok || refusal.Room == "" {
		return e
	}
	c.setState(stateKeypad)
	c.player.Play(e.say)
	e.say = prompt.Goodbye
	var entry pinEntry
	var commands commandReader
	for tries, timeout := 0, time.After(c.player.MeasureQueue()+lockedGrace); tries < maxWrongPINs; {
		select {
		case <-c.ctx.Done():
			return c.ending()
		case <-timeout:
			return e
		case key := <-c.keys:
			if commands.readKey(key, time.Now()) != '0' {
				continue
			}
			entry.startDialogue(c, refusal.Room)
			if result := <-entry.result; entry.applyResult(c, result) && result.ticket.Admitted {
				return attendMeeting(c, result.ticket)
			}
			tries, timeout = tries+1, time.After(c.player.MeasureQueue()+lockedGrace)
		}
	}
	return e
}

func (a *attendance) sendHostCommand(command string) {
	answer := prompt.NotPermitted
	if proof := a.membership.Ticket.HostProof; proof != "" {
		ctx, cancel := context.WithTimeout(a.ctx, requestTimeout)
		defer cancel()
		switch reply, err := audioport.SendCommand(ctx, a.port, wire.TelephoneCommand{Command: command, Proof: proof}); {
		case err != nil:
		case command == "mute-all":
			answer = prompt.AllMuted
		case command == "admit-all":
			answer = prompt.AllAdmitted
		case reply.Locked:
			answer = prompt.NowLocked
		default:
			answer = prompt.NowUnlocked
		}
	}
	a.player.Interrupt()
	a.player.Play(answer)
}
