package e2ee

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/perc/sframe"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// rekeyBitrate makes each video frame one packet, so that one machine can decrypt for all members.
const rekeyBitrate = 200_000

// The node fills the tree of a group that is larger than smallGroup, with commits less than fillWait apart.
const (
	smallGroup = 32
	fillWait   = 2 * time.Second
)

// A group is the members of a meeting in which the first sends video to all others, and each sends
// audio to the next. That audio shows the epoch with which its sender encrypts.
type group struct {
	*meeting
	members []*client.Client
	audio   []atomic.Pointer[epochSighting] // by sender
	video   []atomic.Int64                  // the number of the latest decrypted frame, by receiver

	counting                      atomic.Bool
	received, lost, undecryptable atomic.Int64
}

// An epochSighting is the arrival of a sender's first frame with an epoch.
type epochSighting struct {
	epoch uint8 // the low byte of the KID
	at    time.Time
}

// measureRekeys lets one more member join a group and leave it repeatedly.
func (r *run) measureRekeys(ctx context.Context) error {
	return r.withMeeting(ctx, client.E2EEPreferred, func(m *meeting) error {
		g, err := formGroup(m, r.Members)
		if err != nil {
			return err
		}
		g.counting.Store(true)
		for range r.Rounds {
			elapsed, err := g.timeRekey()
			if err != nil {
				return err
			}
			r.result.Rekeys = append(r.result.Rekeys, elapsed.Seconds())
		}
		if err := g.awaitVideo(); err != nil { // a loss shows only with the next frame
			return err
		}
		out := &r.result
		out.RekeyP50, out.RekeyP99 = out.Rekeys.At(0.5), out.Rekeys.At(0.99)
		out.FramesReceived, out.FramesLost, out.FramesUndecryptable = g.received.Load(), g.lost.Load(), g.undecryptable.Load()
		return nil
	})
}

// formGroup returns when all members have one epoch and receive their media.
func formGroup(m *meeting, n int) (*group, error) {
	g := &group{meeting: m, members: make([]*client.Client, n), audio: make([]atomic.Pointer[epochSighting], n), video: make([]atomic.Int64, n)}
	err := m.repeat(n, func(i int) (err error) {
		publish := []client.Publication{microphone}
		if i == 0 {
			publish = append(publish, camera)
		}
		if g.members[i], err = m.joinClient(false, publish...); err != nil {
			return err
		}
		return g.members[i].Connected(m.ctx)
	})
	if err != nil {
		return nil, err
	}
	epoch, err := g.awaitFilledTree(g.members)
	if err != nil {
		return nil, err
	}
	if err := m.repeat(n, g.subscribe); err != nil {
		return nil, err
	}
	if _, err := g.awaitSenders(epoch); err != nil {
		return nil, err
	}
	m.spawn(func() error { return m.sendVideo(g.members[0].Local(wire.Camera), rekeyBitrate) })
	return g, g.awaitVideo()
}

// awaitFilledTree is awaitGroup, and also waits for the empty commits that can follow a join, so that
// none is taken for a rekey.
func (g *group) awaitFilledTree(members []*client.Client) (int64, error) {
	for last := int64(0); ; {
		epoch, err := g.awaitGroup(members)
		if err != nil || epoch == last || len(members) <= smallGroup {
			return epoch, err
		}
		last = epoch
		if err := runner.Sleep(g.ctx, fillWait); err != nil {
			return 0, err
		}
	}
}

func (g *group) subscribe(receiver int) error {
	sender := (receiver + len(g.members) - 1) % len(g.members)
	tracks := []string{g.members[sender].Local(wire.Microphone).ID()}
	if receiver > 0 {
		tracks = append(tracks, g.members[0].Local(wire.Camera).ID())
	}
	g.readStreams(g.members[receiver], func(s *client.Stream) {
		if s.Track.Source == wire.Camera {
			g.readVideo(s, receiver)
		} else {
			g.readAudio(s, sender)
		}
	})
	_, err := g.members[receiver].Subscribe(g.ctx, tracks...)
	return err
}

func (g *group) readAudio(s *client.Stream, sender int) {
	for p := range s.Packets() {
		header, _, err := sframe.ParseHeader(p.Payload)
		if err == nil && !g.sendsWith(sender, uint8(header.KID)) {
			g.audio[sender].Store(&epochSighting{uint8(header.KID), p.Arrived})
		}
	}
}

// sendsWith reports whether a sender has reached an epoch.
func (g *group) sendsWith(sender int, epoch uint8) bool {
	sighting := g.audio[sender].Load()
	return sighting != nil && int8(sighting.epoch-epoch) >= 0
}

func (g *group) readVideo(s *client.Stream, receiver int) {
	for rejected := int64(0); ; {
		f, err := s.ReadFrame(g.ctx)
		if err != nil {
			return
		}
		if !f.Encrypted {
			g.cancel(errors.New("a video frame was not encrypted"))
			return
		}
		number := readFrameNumber(f.Data)
		if g.counting.Load() {
			g.received.Add(1)
			g.lost.Add(max(0, number-g.video[receiver].Load()-1))
			g.undecryptable.Add(s.Rejected() - rejected)
		}
		rejected = s.Rejected()
		g.video[receiver].Store(number)
	}
}

// awaitVideo waits until every receiver has decrypted a frame that none had before the call.
func (g *group) awaitVideo() error {
	listNumbers := func() (numbers []int64) {
		for i := 1; i < len(g.video); i++ {
			numbers = append(numbers, g.video[i].Load())
		}
		return numbers
	}
	newest := slices.Max(listNumbers())
	return waitFor(g.ctx, "video at every member", func() bool { return slices.Min(listNumbers()) > newest })
}

// timeRekey returns the time from a member's request to leave until every other member has sent a
// frame with the next epoch.
func (g *group) timeRekey() (time.Duration, error) {
	leaver, err := g.joinClient(false)
	if err != nil {
		return 0, err
	}
	epoch, err := g.awaitFilledTree(append(slices.Clone(g.members), leaver))
	if err != nil {
		return 0, err
	}
	if _, err := g.awaitSenders(epoch); err != nil {
		return 0, err
	}
	start := time.Now()
	g.spawn(func() error { return leaver.Leave(g.ctx) })
	end, err := g.awaitSenders(epoch + 1)
	return end.Sub(start), err
}

// awaitSenders returns when the last member's first frame with an epoch arrived. A member sends
// audio only from entering the epoch until then, as the others would be muted in a large meeting.
func (g *group) awaitSenders(epoch int64) (last time.Time, err error) {
	ctx, cancel := context.WithTimeoutCause(g.ctx, stepTimeout, fmt.Errorf("timeout waiting for audio with epoch %d", epoch))
	defer cancel()
	var senders sync.WaitGroup
	for i, c := range g.members {
		senders.Go(func() {
			for !g.sendsWith(i, uint8(epoch)) {
				var err error
				if g.readStatus(c).Epoch >= epoch {
					err = c.Local(wire.Microphone).WriteFrame(buildFrame("opus", false, audioFrameSize), audioInterval)
				}
				if err = errors.Join(err, runner.Sleep(ctx, audioInterval)); err != nil {
					g.cancel(err)
					return
				}
			}
		})
	}
	senders.Wait()
	if err := context.Cause(g.ctx); err != nil {
		return last, err
	}
	for i := range g.audio {
		if at := g.audio[i].Load().at; at.After(last) {
			last = at
		}
	}
	return last, nil
}
