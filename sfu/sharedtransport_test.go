package sfu_test

import (
	"crypto/tls"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/sfulab"
)

func (f *fixture) joinWithKey(conference string, id sfu.ParticipantID, key string) *member {
	options := sfu.JoinOptions{Participant: id, Publish: []sfu.Publish{{Source: sfu.Microphone}}, TransportKey: key}
	return &member{must.Get(f.node.Conference(conference).Join(f.ctx, options))(f.t), f, id}
}

func TestOnlyItsKeyAttachesToATransport(t *testing.T) {
	f, g := pair(t)
	first := f.joinWithKey("room", "first", "key")
	ufrag := first.answer(1).ICE.Ufrag
	for _, other := range []*member{f.joinWithKey("room", "keyless", ""), f.joinWithKey("room", "stranger", "other"), f.joinWithKey("hall", "far", "key")} {
		if other.offer(1).ICE.Ufrag == ufrag {
			t.Errorf("%s is offered the transport", other.id)
		}
	}
	second := f.joinWithKey("room", "second", "key")
	if second.Answer(f.ctx, 1, accept(second.offer(1), func(a *sfu.Answer) { a.ICE.Ufrag = "else" })) == nil {
		t.Error("an answer has replaced the transport's client")
	}
	second.answer(1)
	f.joinWithKey("room", "third", "key").answer(1)
	must.Succeed(t, first.Close(), second.Restart(f.ctx))
	if second.answer(2).ICE.Ufrag != ufrag {
		t.Error("a restart has changed the shared credentials")
	}

	endpoints := f.handOver(g)
	late := g.joinWithKey("room", "late", "key")
	if load := g.node.Load(); late.offer(1).ICE.Ufrag != ufrag || load.Sessions != 3 || load.StandbySessions != 0 {
		t.Errorf("the transport is not shared after a handover: %+v", load)
	}
	must.Succeed(t, endpoints["second"].Close(), endpoints["third"].Close(), late.Close())
	if sessions := g.node.Load().Sessions; sessions != 2 {
		t.Errorf("%d sessions after the transport's last endpoint, want 2", sessions)
	}
}

func TestSharedTransportMigratesWhole(t *testing.T) {
	ctx, insecure := must.Context(t), &tls.Config{InsecureSkipVerify: true}
	node, server := sfulab.Start(t, sfu.Config{Shards: 2})
	room := must.Get(client.OpenUnguardedMeeting(ctx, server.URL, insecure, ""))(t).Room
	join := func(isTelephone bool) *audioport.Port {
		cfg := client.Config{URL: server.URL, Room: room, Name: "P", TLS: insecure, Publish: []client.Publication{{Source: "microphone"}}}
		if isTelephone {
			cfg.E2EE, cfg.Token = client.E2EEPreferred, sfulab.IssueTelephoneToken(t, room)
		}
		port := new(audioport.Port)
		cfg.AudioPort = port
		cfg.Plaintext = true
		c := must.Get(client.Join(ctx, cfg))(t)
		t.Cleanup(func() { _ = c.Close() })
		must.Succeed(t, c.Connected(ctx))
		return port
	}
	ports := []*audioport.Port{join(true), join(true)}
	if moved := sfu.MoveShare(node, 0, 1, 0.5) + sfu.MoveShare(node, 1, 0, 0.5); moved != 0 {
		t.Errorf("%d endpoints have moved without their transport", moved)
	}
	must.WaitFor(t, "a move", func() bool { return sfu.MoveShare(node, 0, 1, 1) == 2 || sfu.MoveShare(node, 1, 0, 1) == 2 })
	ports = append(ports, join(true), join(false)) // the last one presents the key, too
	must.WaitFor(t, "packets on all tracks", func() bool {
		live := 0
		for i, e := range must.Get(node.Conferences(ctx))(t)[0].Endpoints {
			must.Succeed(t, ports[i].Load().Session.WriteFrame(audioport.OutgoingFrame{Data: []byte{0xf8}}))
			if e.Tracks[0].Live {
				live++
			}
		}
		return live == len(ports)
	})
	if sessions := node.Load().Sessions; sessions != 2 {
		t.Errorf("%d sessions, want one of the telephones and one of the guest", sessions)
	}
}
