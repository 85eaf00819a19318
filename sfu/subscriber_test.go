package sfu_test

import (
	"fmt"
	"testing"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// A video that the subscriber cannot decode leaves its place among the last N when it ends.
func TestEndOfAnUnboundVideo(t *testing.T) {
	f := start(t, func(c *sfu.Config) { c.Videos = 1 })
	viewer := f.join("viewer")
	viewer.answer(1, func(a *sfu.Answer) {
		for i := range a.Sections {
			a.Sections[i].Codecs = a.Sections[i].Codecs[:1] // VP8
		}
	})
	var publishers []*member
	for i, codec := range []string{"vp9", "vp8", "vp8"} {
		m := f.join(sfu.ParticipantID(fmt.Sprint(i)), sfu.Publish{Source: sfu.Camera, Codec: codec})
		m.answer(1)
		must.Succeed(t, viewer.Subscribe(f.ctx, []sfu.TrackID{m.track(sfu.Camera)}))
		publishers = append(publishers, m)
	}
	must.Succeed(t, publishers[0].Close())
	if got := viewer.slots(); got["3"] != publishers[1].track(sfu.Camera) {
		t.Errorf("slots: %v", got)
	}
}

// BenchmarkSubscribers measures changes in a meeting of 200, in which everyone subscribes to everything.
func BenchmarkSubscribers(b *testing.B) {
	f := start(b, func(c *sfu.Config) { c.Videos = 3 })
	sfu.IgnoreShards(f.node)
	var members []*member
	var tracks []sfu.TrackID
	for i := range 200 {
		m := f.join(sfu.ParticipantID(fmt.Sprint(i)), mic, camera)
		m.answer(1)
		members, tracks = append(members, m), append(tracks, m.track(sfu.Microphone), m.track(sfu.Camera))
	}
	for i, m := range members {
		must.Succeed(b, m.Subscribe(f.ctx, tracks[:2*i]), m.Subscribe(f.ctx, tracks[2*i+2:]))
	}
	now := mono.Time(1e15)
	run := func(name string, change func(i int)) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				change(i)
				f.mu.Lock()
				f.events = f.events[:0]
				f.mu.Unlock()
			}
		})
	}
	run("speaker", func(i int) {
		now = now.Add(2000 * ms)
		sfu.Speak(f.node, "room", []sfu.ParticipantID{members[i%200].id}, now)
	})
	run("mute", func(i int) { must.Succeed(b, members[199].SetMuted(f.ctx, tracks[399], i%2 == 0)) })
	run("unwatched", func(int) {
		must.Succeed(b, members[0].Unpublish(f.ctx, must.Get(members[0].Publish(f.ctx, screen))(b)))
	})
}
