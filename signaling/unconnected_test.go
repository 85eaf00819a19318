package signaling

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// fullMedia is full from a number of endpoints on.
type fullMedia struct {
	media
	limit int
}

func (m fullMedia) isFull() bool { return m.Open() >= m.limit }

func TestFullNodeEndsASessionThatNeverConnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(c *Config) { c.Media = fullMedia{c.Media.(media), 4} })
		slow, connected := w.joinFrom("198.18.1.1:1"), w.joinFrom("198.18.0.9:1")
		w.svc.Event(sfu.Event{Conference: w.room, Participant: sfu.ParticipantID(connected.join.Participant), Type: sfu.EventState, State: sfu.StateConnected})
		time.Sleep(time.Second)
		oldest := w.joinFrom("198.18.0.9:2")
		time.Sleep(time.Second)
		newest := w.joinFrom("198.18.0.9:3")
		if w.joinFrom("198.18.2.1:1"); w.svc.Stats().Evicted != 0 {
			t.Fatal("a session has ended before it had time to connect")
		}
		time.Sleep(connectPatience)
		w.joinFrom("198.18.3.1:1")
		for _, c := range []*client{slow, connected, oldest, newest} {
			if c.drain(); (c.closing != nil) != (c == oldest) {
				t.Errorf("participant %s: closed with %v", c.join.Participant, c.closing)
			}
		}
		if oldest.closing == nil || oldest.closing.Code != wire.CloseExpired || w.svc.Stats().Evicted != 1 {
			t.Errorf("closed with %v; %+v", oldest.closing, w.svc.Stats())
		}
	})
}
