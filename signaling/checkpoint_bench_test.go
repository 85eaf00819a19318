package signaling

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/internal/fake"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// BenchmarkCheckpoint measures the signaling part of a checkpoint: 100 participants with two tracks
// and end-to-end encryption, and 100 chat messages of 100 bytes. In "joining" no client has
// acknowledged anything yet. In "steady" each has the last 20 messages outstanding.
func BenchmarkCheckpoint(b *testing.B) {
	check := func(err error) {
		b.Helper()
		if err != nil {
			b.Fatal(err)
		}
	}
	tokens, rooms := &Tokens{Signer: token.NewSigner(token.Seed{})}, NewRooms(id.NewRooms([32]byte{1}), nil)
	m := &movableMedia{media: media{Media: fake.New()}, joined: &participantList{}}
	svc, err := New(Config{Media: m, Tokens: tokens, Rooms: rooms}, nil)
	check(err)
	defer svc.Close()
	m.owner, m.Observer = svc, svc
	room, err := rooms.Create(b.Context())
	check(err)
	var requests int64
	send := func(l *Link, r wire.Request) {
		requests++
		frame, err := wire.EncodeRequest(requests, r)
		check(err)
		l.Receive(b.Context(), frame)
	}
	links := make([]*Link, 100)
	for i := range links {
		links[i], err = svc.Connect("198.18.0.9:1234", "")
		check(err)
		defer links[i].Disconnect()
		reply, err := svc.JoinToken(b.Context(), Caller{}, room, wire.TokenRequest{})
		check(err)
		send(links[i], &wire.Join{Version: 1, Token: reply.Token, Name: fmt.Sprint("Participant ", i), Publish: []wire.Publication{mic, camera}, E2EE: 1})
	}
	chat := func(links []*Link) {
		for _, l := range links {
			send(l, &wire.Chat{Sealed: strings.Repeat("x", 100)})
		}
	}
	meeting := NewHandovers(svc).Meetings()[0]
	measure := func(name string) {
		var c Checkpoint
		b.Run(name+"/export", func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				c, err = meeting.Export(b.Context(), sfu.Copy)
				check(err)
			}
			b.ReportMetric(float64(len(c.Expose())), "bytes")
		})
		c, err = meeting.Export(b.Context(), sfu.Copy)
		check(err)
		b.Run(name+"/validate", func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				e, _ := readEnvelope(c.Expose())
				_, err := readRoomState(e.state, time.Now())
				check(err)
			}
		})
	}
	chat(links[:80])
	measure("joining")
	for _, l := range links {
		send(l, &wire.Answer{Number: 1, SDP: fake.AnswerTo(firstOffer(l))})
	}
	for _, l := range links {
		send(l, &wire.Ping{LastSeq: l.session.events.last})
	}
	chat(links[80:])
	measure("steady")
}

func firstOffer(l *Link) string {
	frames, _, _ := l.Take()
	for _, frame := range frames {
		if f, err := wire.DecodeServer(frame); err == nil && f.Kind == "offer" {
			return f.Event.(*wire.Offer).SDP
		}
	}
	return ""
}
