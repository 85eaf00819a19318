package signaling

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// fullMedia is full from a number of endpoints on.
type fullMedia struct {
	media
	limit int
}

func (m fullMedia) GetLoad() sfu.Load { return sfu.Load{Full: m.Open() >= m.limit} }

func (m fullMedia) Join(ctx context.Context, op *roomgate.Operation, conference, _ string, o sfu.JoinOptions) (Endpoint, error) {
	if m.GetLoad().Full {
		return nil, fromNode(transport.ErrTooManySessions)
	}
	return m.media.Join(ctx, op, conference, "", o)
}

func TestRefusedJoinEndsNoSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(c *Config) { c.Media = fullMedia{c.Media.(media), 1} })
		host := w.member("Host", true)
		must[*wire.SetDoorOK](host, &wire.SetDoor{Door: wire.Door{Lobby: true}})
		time.Sleep(connectPatience)
		w.connectFrom("198.18.2.1:1").refused(wire.InLobby, &wire.Join{Version: wire.Version, Token: w.joinToken(false), Name: "Guest", E2EE: wire.E2EEVersion})
		if host.drain(); host.closing != nil {
			t.Errorf("closed with %v", host.closing)
		}
	})
}

func TestFullNodeEndsASessionThatNeverConnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(c *Config) { c.Media = fullMedia{c.Media.(media), 4} })
		slow, connected := w.joinFrom("198.18.1.1:1"), w.joinFrom("198.18.0.9:1")
		w.svc.Event(sfu.Event{Conference: w.room, Participant: sfu.ParticipantID(connected.join.Participant), Type: sfu.EventState, State: sfu.StateConnected})
		time.Sleep(time.Second)
		oldest := w.joinFrom("198.18.0.9:2")
		time.Sleep(time.Second)
		newest := w.joinFrom("198.18.0.9:3")
		w.connectFrom("198.18.2.1:1").refused(wire.Unavailable, &wire.Join{Version: wire.Version, Token: w.joinToken(false), Name: "Guest", E2EE: wire.E2EEVersion})
		if w.svc.Stats().Evicted != 0 {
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
