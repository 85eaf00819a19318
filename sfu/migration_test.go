package sfu_test

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/sfu/trunk"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/sfulab"
)

// A recorded conference with data channels is moved whole, split and reunited.
func TestMigration(t *testing.T) {
	const size = 4
	ctx, recorder := must.Context(t), must.Get(record.New(record.Config{Directory: t.TempDir()}, slog.New(slog.DiscardHandler)))(t)
	t.Cleanup(func() { must.Succeed(t, recorder.Close()) })
	node, server := sfulab.Start(t, sfu.Config{Shards: shards + 1, Recorder: recorder})
	insecure := &tls.Config{InsecureSkipVerify: true}
	room := must.Get(client.OpenUnguardedMeeting(ctx, server.URL, insecure, ""))(t).Room
	var people []*probe.Participant
	var channel *client.DataChannel
	for i := range size {
		p := must.Get(probe.Join(ctx, probe.Config{VideoBitrate: 20_000, Client: client.Config{URL: server.URL, Room: room, Name: fmt.Sprint("P", i), TLS: insecure, Data: i < 2}}))(t)
		t.Cleanup(func() { _ = p.Close() })
		if people = append(people, p); i < 2 {
			channel = must.Get(p.OpenData(ctx, "test", client.DataOptions{}))(t)
		}
	}
	must.Get(node.Conference(room).StartRecording(ctx, sfu.RecordOptions{}))(t)
	expectTraffic := func() {
		t.Helper()
		since := time.Now()
		for _, p := range people {
			must.Eventually(t, func() error { return p.CheckMedia(2*(size-1), since) })
		}
		must.Succeed(t, channel.SendText("ping"))
		select {
		case <-people[0].Data():
		case <-ctx.Done():
			t.Fatal("no message on the data channel")
		}
	}
	expectTraffic()
	for from := range shards { // a busy machine can make placement spread the conference
		sfu.MoveShare(node, from+1, 0, 1)
	}
	for _, step := range []struct {
		from, to int
		share    float64
		moved    int
	}{{0, 1, 1, 4}, {1, 0, 0.5, 2}, {0, shards, 0.5, 1}, {0, 1, 1, 1}} {
		if moved := sfu.MoveShare(node, step.from, step.to, step.share); moved != step.moved {
			t.Fatalf("%+v: moved %d sessions", step, moved)
		}
		expectTraffic()
	}
	if stats := must.Get(node.Stats(ctx))(t); stats.Shards[0].Sessions != 0 || stats.Transport.HandshakesDone != size || stats.Forward.SendErrors != 0 {
		t.Errorf("after the moves: %+v", stats)
	}
	must.Succeed(t, node.Conference(room).Close(ctx))
	must.WaitFor(t, "the release of all buffers", func() bool { return must.Get(node.Stats(ctx))(t).BuffersInUse == 0 })
}

// Both nodes of a cascade move their participant, who keeps sending to the other and receiving from it.
func TestMigrationInCascade(t *testing.T) {
	type site struct {
		node    *sfu.Node
		cascade *sfu.Cascade
		bridge  *sfu.Bridge
	}
	var sites [2]site
	ctx, insecure := must.Context(t), &tls.Config{InsecureSkipVerify: true}
	for i := range sites {
		node, server := sfulab.Start(t, sfu.Config{Shards: 2})
		room := must.Get(client.OpenUnguardedMeeting(ctx, server.URL, insecure, ""))(t).Room
		p := must.Get(probe.Join(ctx, probe.Config{VideoBitrate: 20_000, Client: client.Config{URL: server.URL, Room: room, Name: "P", TLS: insecure}}))(t)
		t.Cleanup(func() { _ = p.Close() })
		cascade := sfu.NewCascade(node, fmt.Sprint(i))
		sites[i] = site{node, cascade, must.Get(cascade.OpenBridge(ctx, room))(t)}
	}
	for i, s := range sites {
		other := sites[1-i]
		must.Succeed(t, s.cascade.AddKey(trunk.NewKey([trunk.SecretSize]byte{4: 1}, i == 0), fmt.Sprint(1-i), other.node.LocalAddr()))
		var m sfu.Member
		must.WaitFor(t, "two answered tracks", func() bool {
			m = must.Get(other.bridge.Members())(t)[0]
			return len(m.Tracks) == 2 && len(m.Tracks[0].Codecs) > 0 && len(m.Tracks[1].Codecs) > 0
		})
		must.Succeed(t, s.bridge.Set(m))
		must.Succeed(t, sfu.FindLocalEndpoint(s.bridge).Subscribe(ctx, []sfu.TrackID{m.Tracks[0].ID, m.Tracks[1].ID}))
	}
	for range 2 {
		for _, s := range sites {
			must.WaitFor(t, "a move", func() bool { return sfu.MoveShare(s.node, 0, 1, 1) == 1 || sfu.MoveShare(s.node, 1, 0, 1) == 1 })
		}
		for _, s := range sites {
			countSent := func() uint64 { return must.Get(s.node.Stats(ctx))(t).Forward.PacketsOut }
			before := countSent()
			must.WaitFor(t, "media from the other node", func() bool { return countSent() > before+100 })
		}
	}
}

func TestPackingLeavesLoneSplitAndCascadedConferences(t *testing.T) {
	ctx, insecure := must.Context(t), &tls.Config{InsecureSkipVerify: true}
	node, server := sfulab.Start(t, sfu.Config{Shards: 3})
	room := must.Get(client.OpenUnguardedMeeting(ctx, server.URL, insecure, ""))(t).Room
	join := func() *probe.Participant {
		p := must.Get(probe.Join(ctx, probe.Config{NoVideo: true, Client: client.Config{URL: server.URL, Room: room, Name: "P", TLS: insecure}}))(t)
		t.Cleanup(func() { _ = p.Close() })
		return p
	}
	gather := func(shard, sessions int) {
		must.WaitFor(t, "one shard", func() bool {
			sfu.MoveShare(node, (shard+1)%3, shard, 1)
			sfu.MoveShare(node, (shard+2)%3, shard, 1)
			return must.Get(node.Stats(ctx))(t).Shards[shard].Sessions == sessions
		})
	}
	expectStays := func(what string) {
		if moved := sfu.MoveWholeConferences(node, 1, 2); moved != 0 {
			t.Fatalf("%d sessions of a %s conference moved", moved, what)
		}
	}
	join()
	gather(1, 1)
	expectStays("lone")

	second := join()
	must.Eventually(t, func() error { return second.CheckMedia(1, time.Time{}) })
	gather(0, 2)
	must.WaitFor(t, "the packing", func() bool { return sfu.MoveWholeConferences(node, 0, 1) == 2 })

	must.WaitFor(t, "a split", func() bool { return sfu.MoveShare(node, 1, 0, 0.5) == 1 })
	expectStays("split")

	gather(1, 2)
	must.Get(sfu.NewCascade(node, "a").OpenBridge(ctx, room))(t)
	expectStays("cascaded")
}
