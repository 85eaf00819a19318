//go:build unix

package sfu_test

import (
	"context"
	"fmt"
	"net/netip"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// buildConference returns the frozen state of a conference in which everybody publishes audio and simulcast
// video, subscribes to all others and has a view of each video.
func buildConference(b *testing.B, name string, size int) sfu.Handover {
	f := start(b, inCluster(b))
	defer f.node.Close()
	ends := make(map[sfu.ParticipantID]*sfu.Endpoint)
	owners := make(map[sfu.TrackID]*sfu.Endpoint)
	seen := 0
	answerAll := func() {
		for more := true; more; {
			f.settle()
			f.mu.Lock()
			events := f.events[seen:]
			seen, more = len(f.events), false
			f.mu.Unlock()
			for _, e := range events {
				if e.Type == sfu.EventOffer && e.Conference == name {
					must.Succeed(b, ends[e.Participant].Answer(f.ctx, e.Offer.Number, accept(e.Offer)))
					more = true
				}
			}
		}
	}
	for i := range size {
		id := sfu.ParticipantID(fmt.Sprintf("p_%016d", i))
		e, err := f.node.Conference(name).Join(f.ctx, sfu.JoinOptions{Participant: id, Publish: []sfu.Publish{mic, {Source: sfu.Camera, Simulcast: true}}})
		must.Succeed(b, err)
		tracks, err := e.Tracks(f.ctx)
		must.Succeed(b, err)
		ends[id], owners[tracks[sfu.Microphone]], owners[tracks[sfu.Camera]] = e, e, e
	}
	answerAll()
	for _, e := range ends {
		var tracks []sfu.TrackID
		var views []sfu.View
		for id, owner := range owners {
			if owner != e {
				tracks, views = append(tracks, id), append(views, sfu.View{Track: id, Width: 320, Height: 180})
			}
		}
		must.Succeed(b, e.Subscribe(f.ctx, tracks))
		must.Succeed(b, e.SetViews(f.ctx, views[:len(views)/2]))
	}
	answerAll()
	h, err := f.node.Conference(name).Export(f.ctx, sfu.Freeze)
	must.Succeed(b, err)
	return sfu.Connected(b, h, func() netip.AddrPort { _, a := openSocket(b); return a })
}

// cpuMillis returns the CPU time that the process has used.
func cpuMillis() float64 {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // never fails with these arguments
	return float64(u.Utime.Nano()+u.Stime.Nano()) / 1e6
}

// BenchmarkHandover measures one round over all conferences of a node, without media.
func BenchmarkHandover(b *testing.B) {
	for _, shape := range []struct{ rooms, size int }{{1, 100}, {500, 2}} {
		b.Run(fmt.Sprintf("%dx%d", shape.rooms, shape.size), func(b *testing.B) {
			ctx := context.Background()
			all, bytes := make([]sfu.Handover, shape.rooms), 0
			for i := range all {
				all[i] = buildConference(b, fmt.Sprint("room ", i), shape.size)
				bytes += len(all[i].Expose())
			}
			var cpu float64 // at the start of the measurement
			// run measures round on a node that stands by for all conferences.
			run := func(name string, round func(b *testing.B, n *sfu.Node, standbys []*sfu.Standby)) {
				b.Run(name, func(b *testing.B) {
					n := start(b, inCluster(b), func(c *sfu.Config) { c.Observer, c.Together = nil, 0 }).node
					standbys := make([]*sfu.Standby, len(all))
					for i, h := range all {
						var err error
						standbys[i], err = n.Import(ctx, h)
						must.Succeed(b, err)
					}
					b.ReportAllocs()
					cpu = cpuMillis()
					round(b, n, standbys)
					b.ReportMetric((cpuMillis()-cpu)/float64(b.N), "cpu-ms/op")
					b.ReportMetric(float64(bytes), "checkpoint-bytes")
				})
			}
			activate := func(b *testing.B, standbys []*sfu.Standby) {
				for _, s := range standbys {
					_, err := s.Activate(ctx)
					must.Succeed(b, err)
				}
			}
			run("Export", func(b *testing.B, n *sfu.Node, standbys []*sfu.Standby) {
				activate(b, standbys)
				cpu = cpuMillis()
				for b.Loop() {
					for i := range all {
						c := n.Conference(fmt.Sprint("room ", i))
						h, err := c.Export(ctx, sfu.Copy)
						must.Succeed(b, err)
						h.ICEDigest()
						must.Succeed(b, c.Renew(ctx, h))
					}
				}
			})
			run("Update", func(b *testing.B, _ *sfu.Node, standbys []*sfu.Standby) {
				for b.Loop() {
					for i, h := range all {
						must.Succeed(b, standbys[i].Update(ctx, h))
					}
				}
			})
			run("Activate", func(b *testing.B, n *sfu.Node, standbys []*sfu.Standby) {
				for b.Loop() {
					activate(b, standbys)
					b.StopTimer()
					cpu -= cpuMillis()
					for i, h := range all {
						n.Conference(fmt.Sprint("room ", i)).Abandon()
						var err error
						standbys[i], err = n.Import(ctx, h)
						must.Succeed(b, err)
					}
					cpu += cpuMillis()
					b.StartTimer()
				}
			})
		})
	}
}
