package gateway

import (
	"time"

	"github.com/sotto-edge/sotto/feature/sip/dialplan"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// confirmTimeout is how long a callee may take to press 1. With ringTimeout and post-dial digits it
	// stays below the two minutes that the appliance allows a dial-out, which the host's consent outlasts.
	confirmTimeout = 30 * time.Second
	// confirmPause is the silence before the prompt is repeated.
	confirmPause = 4 * time.Second
	// echoDelay is the longest round trip of a line.
	echoDelay = time.Second

	reasonUnconfirmed = "the callee did not press 1"
	reasonRejected    = "the callee pressed 2"
)

// runConfirmed starts to serve an answered call, and returns when the callee has confirmed it or has
// failed to. Until then the gateway does not use the ticket, so it has neither audio nor keys.
func (out *outgoing) runConfirmed(start func(dialogue func() *ending), ticket phonelink.Ticket) *dialFailure {
	c, outcome := out.call, make(chan *ending, 1)
	start(func() *ending {
		out.sendPostDial()
		e := awaitConfirmation(c)
		if outcome <- e; e != nil {
			return e
		}
		return attendMeeting(c, ticket)
	})
	var e *ending
	select {
	case e = <-outcome:
	case <-c.ctx.Done(): // perhaps before the media was negotiated
		e = c.ending()
	}
	if e == nil {
		return nil
	}
	if e.reason == reasonRejected {
		return &dialFailure{ending: *e, status: 603, refusal: phonelink.Declined}
	}
	return &dialFailure{ending: *e, status: 480, refusal: phonelink.Unconfirmed}
}

// sendPostDial sends the keys after the number, if any, and queues the pause before the first prompt.
func (out *outgoing) sendPostDial() {
	defer out.player.Wait(answerPause)
	if out.postDial == "" {
		return
	}
	for _, key := range []byte(out.postDial) {
		wait := dialplan.KeyDuration
		if key == ',' {
			wait = dialplan.PauseDuration
		} else {
			out.pair.playKey(key)
		}
		if !run.Sleep(out.ctx, wait) {
			return
		}
	}
	// An echo of these keys must not confirm the call.
	for run.Sleep(out.ctx, echoDelay); len(out.keys) > 0; {
		<-out.keys
	}
}

// awaitConfirmation asks a callee to press 1, which voicemail cannot do. It returns nil once the
// callee has.
func awaitConfirmation(c *call) *ending {
	c.setState(stateKeypad)
	c.player.Play(prompt.PressOne)
	timeout := time.After(confirmTimeout)
	var repeat <-chan time.Time
	for {
		select {
		case <-c.ctx.Done():
			return c.ending()
		case <-timeout:
			c.player.Stop()
			return &ending{by: byGateway, reason: reasonUnconfirmed, cause: causeTimerExpired, say: prompt.Goodbye}
		case <-c.player.Idle():
			repeat = time.After(confirmPause)
		case <-repeat:
			c.player.Play(prompt.PressOne)
		case key := <-c.keys:
			switch key {
			case '1':
				c.player.Stop()
				return nil
			case '2':
				c.player.Stop()
				return &ending{by: byPhone, reason: reasonRejected, cause: causeRejected, say: prompt.Goodbye}
			}
		}
	}
}
