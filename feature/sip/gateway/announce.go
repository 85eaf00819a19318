package gateway

import (
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// answerPause lets a carrier connect the audio, and a callee lift the handset. With the player's own
	// pause, the first word comes after a second.
	answerPause = 700 * time.Millisecond
	// greetingOverlap is how much of the greeting may play while a caller is joining.
	greetingOverlap = 3 * time.Second

	// Entry and exit tones would disturb a meeting with more participants, or if they came more often.
	maxToneParticipants = 25
	toneInterval        = 2 * time.Second
)

// greetCaller starts the greeting. Unless the code prompt follows, it waits for most of a long one, so
// that the caller does not miss the start of the meeting. A key skips it.
func greetCaller(c *call, to destination) {
	c.player.Wait(answerPause)
	c.player.Play(prompt.Greeting)
	if excess := c.player.MeasureQueue() - greetingOverlap; excess > 0 && !to.keypad {
		c.updateMembership(func(m *membership) { m.Ticket = to.ticket }) // for a gateway that takes over meanwhile
		select {
		case <-time.After(excess):
		case <-c.ctx.Done():
		case <-c.keys:
			c.player.Stop()
		}
	}
}

// rosterTones tells a caller that others come and go.
type rosterTones struct{ checkedAt time.Time }

func (r *rosterTones) playTone(player *prompt.Player, session *client.Client, tone prompt.Name) {
	if time.Since(r.checkedAt) < toneInterval {
		return
	}
	if r.checkedAt = time.Now(); countPeople(session.Roster()) <= maxToneParticipants {
		player.PlayTone(tone)
	}
}

// countPeople leaves out recorders and broadcasts.
func countPeople(roster []wire.Participant) (count int) {
	for _, p := range roster {
		if !p.Broadcast && (p.Connector == "" || p.Connector == wire.ConnectorTelephone) {
			count++
		}
	}
	return count
}
