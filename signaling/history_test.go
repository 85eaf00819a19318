package signaling

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// history drives a meeting with random requests. Many are refused, which is part of it.
type history struct {
	*nodePair
	rand    *rand.Rand
	members []*client // the first is the host, and never leaves
	sent    []string  // chat messages of the host that were accepted
	streams []*Stream
	seen    map[*client]int // number of events that react has handled
}

func newHistory(p *nodePair, seed uint64) *history {
	h := &history{nodePair: p, rand: rand.New(rand.NewPCG(seed, 0)), seen: map[*client]int{}}
	h.members = append(h.members, p.encrypting("Host", true))
	must[*wire.E2EEKeyOK](h.members[0], &wire.E2EEKey{KeyPackage: "host"})
	return h
}

func pick[T any](h *history, from ...T) T { return from[h.rand.IntN(len(from))] }

func (h *history) step() {
	host, c := h.members[0], pick(h, h.members...)
	name, coin := fmt.Sprint("n", h.rand.IntN(1e6)), h.rand.IntN(2) == 0
	switch h.rand.IntN(18) {
	case 0, 1:
		n := h.connectFrom(fmt.Sprintf("198.18.0.%d:1", h.rand.IntN(9)))
		join := &wire.Join{Version: 1, Token: h.joinToken(false), Name: name, Client: name, Publish: []wire.Publication{mic}, Data: coin, E2EE: pick(h, 1, 1, 1, 0)}
		if ok, joined := n.ask(join).(*wire.JoinOK); joined {
			n.join, h.members = ok, append(h.members, n)
			n.ask(&wire.E2EEKey{KeyPackage: name})
		} else {
			n.ask(&wire.Knock{Version: 1, Token: join.Token, Name: name})
		}
	case 2:
		if c != host {
			c.ask(&wire.Leave{})
		}
	case 3, 4:
		if _, ok := host.ask(&wire.Chat{Text: name, Everywhere: true}).(*wire.ChatOK); ok {
			h.sent = append(h.sent, name)
		}
	case 5:
		if ok, sent := c.ask(&wire.Chat{Sealed: name}).(*wire.ChatOK); sent {
			c.ask(pick[wire.Request](h, &wire.ChatEdit{Line: ok.ID, Sealed: "edited"}, &wire.ChatDelete{Line: ok.ID}))
		}
		if ok, created := c.ask(&wire.PollCreate{Sealed: name}).(*wire.PollCreateOK); created {
			c.ask(&wire.PollVote{Poll: ok.Poll, Sealed: "vote"})
			c.ask(&wire.PollEnd{Poll: ok.Poll, Delete: coin})
		}
	case 6:
		c.ask(pick[wire.Request](h, &wire.Hand{Raised: coin}, &wire.Rename{Name: name}, &wire.Captions{Language: "en"},
			&wire.Caption{Language: "en", Text: name}, &wire.Restart{}, &wire.Ping{LastSeq: c.seq}))
	case 7:
		host.ask(&wire.Moderate{Participant: c.join.Participant, Action: pick(h, wire.ActionMute, wire.ActionSpotlight, wire.ActionQuiet,
			wire.ActionMakeCaptioner, wire.ActionMakeHost, wire.ActionMuteData, wire.ActionRemove)})
	case 8:
		host.ask(pick[wire.Request](h, &wire.SetDoor{Door: wire.Door{Lobby: coin, Locked: h.rand.IntN(5) == 0}}, &wire.Admit{Refuse: coin}, &wire.SetMetadata{Text: name}))
	case 9:
		plan := []wire.BreakoutPlan{{Name: name, Participants: []string{c.join.Participant}}}
		host.ask(pick[wire.Request](h, &wire.BreakoutOpen{Rooms: plan, Seconds: h.rand.IntN(20)}, &wire.BreakoutClose{Seconds: h.rand.IntN(2)}))
	case 10:
		if ok, published := c.ask(&wire.Publish{Publications: []wire.Publication{{Source: wire.Screen, Encrypted: coin}}}).(*wire.PublishOK); published {
			c.endpoint().Live(ok.Tracks[0].Track)
			c.endpoint().Speak(c.join.Participant)
		}
	case 11:
		host.ask(pick[wire.Request](h, &wire.RecordStart{}, &wire.RecordStop{}, &wire.RecordStop{}))
	case 12:
		h.changeStreams(name, coin)
	case 13:
		advanceClock(time.Duration(h.rand.IntN(3000)) * time.Millisecond)
	case 14:
		c.ask(&wire.E2EEReset{Epoch: h.rand.Int64N(4)})
	default:
		for _, c := range h.members {
			h.react(c)
		}
	}
	synctest.Wait()
	h.members = slices.DeleteFunc(h.members, func(c *client) bool { c.drain(); return c.closing != nil })
}

func (h *history) changeStreams(name string, publish bool) {
	if len(h.streams) > 0 && h.rand.IntN(2) == 0 {
		h.streams[0].Close()
		h.streams = h.streams[1:]
		return
	}
	open, direction := h.svc.Watch, sfu.RecvOnly
	if publish {
		open, direction = h.svc.Ingest, sfu.SendOnly
	}
	section := sfu.AnswerSection{MID: "0", Direction: direction, Codecs: []sfu.PayloadFormat{{Name: "opus"}}}
	offer := sfu.ClientOffer{Sections: []sfu.ClientSection{{Kind: sfu.Audio, AnswerSection: section}}}
	stream, _, err := open(h.t.Context(), StreamRequest{Room: h.room, Caller: Caller{Loopback: true}, Offer: offer})
	if err == nil {
		err = stream.Commit(h.t.Context(), []byte(name))
	}
	if err != nil {
		h.t.Fatal(err)
	}
	h.streams = append(h.streams, stream)
}

// react answers a client's offer and its part of the MLS protocol.
func (h *history) react(c *client) {
	if c.drain(); c.closing != nil {
		return
	}
	events := c.events[h.seen[c]:]
	h.seen[c] = len(c.events)
	for _, e := range events {
		switch e := e.(type) {
		case *wire.Offer:
			probe := *c
			probe.events = []wire.Event{e}
			probe.answerOffer()
			c.id, c.seq, c.events = probe.id, probe.seq, append(c.events, probe.events...)
		case *wire.E2EETask:
			c.ask(&wire.E2EECommit{Task: e.Task, Commit: "commit", Welcome: "welcome", ChatKeys: "keys", More: h.rand.IntN(4) == 0})
		case *wire.EncryptionChanged:
			c.ask(&wire.E2EEReady{Step: e.Encryption.Step})
		case *wire.E2EEExcluded:
			c.ask(&wire.E2EEKey{KeyPackage: fmt.Sprint("k", h.rand.IntN(1e6))})
		}
	}
}

// moveAndCompare moves the meeting, checks that its state has arrived, and resumes the clients.
func (h *history) moveAndCompare() {
	advanceClock(50 * time.Millisecond) // the room's records are stored
	old := h.meeting()
	old.room.mu.Lock()
	old.room.lobby.decisions.Expire(time.Now())
	old.room.encryption.group.Advance(time.Now()) // as the activation does
	old.room.encryption.schedule()
	old.room.broadcast.refreshProgram()
	old.room.mu.Unlock()
	synctest.Wait()
	want := dumpRoom(old.room, groupExtension)
	var m *Meeting
	if h.rand.IntN(2) == 0 {
		m = h.move()
	} else {
		m = h.failOver(h.export(sfu.Copy))
	}
	synctest.Wait()
	if diff := cmp.Diff(want, dumpRoom(m.room, 0)); diff != "" {
		h.t.Fatalf("the room differs after the move (-before +after):\n%s", diff)
	}
	h.streams = NewHandovers(h.svc).TakeStreams()
	for _, c := range h.members {
		c.follow()
	}
}

// The harness checks that no client sees a gap or a repetition in its events.
func TestRandomHistory(t *testing.T) {
	seeds := uint64(8)
	if testing.Short() {
		seeds = 2
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inBubble(t, func(c *Config) { c.DataBytes = 1000 }, func(t *testing.T, p *nodePair) {
				h := newHistory(p, seed)
				for range 200 {
					if h.step(); h.rand.IntN(15) == 0 {
						h.moveAndCompare()
					}
				}
				host := h.members[0]
				if got := slices.DeleteFunc(chatTexts(host), func(s string) bool { return s == "" }); !slices.Equal(got, h.sent) {
					t.Errorf("the host received %q, and sent %q", got, h.sent)
				}
				var epoch int64
				for _, c := range eventsOf[*wire.E2EECommitted](host) {
					if c.Epoch <= epoch {
						t.Errorf("epoch %d follows %d", c.Epoch, epoch)
					}
					epoch = c.Epoch
				}
				present := p.meeting().room.people()
				if joined, left := p.lives.count(ParticipantJoined), p.lives.count(ParticipantLeft); joined-left != present || p.lives.count(MeetingStarted) != 1 {
					t.Errorf("%d joined, %d left, %d are present, %d starts", joined, left, present, p.lives.count(MeetingStarted))
				}
			})
		})
	}
}
