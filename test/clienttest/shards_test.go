package clienttest

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/bpf"
	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A conference over several shards: two publishers on different ones, many receivers. Every receiver gets every packet from its first
// one on, once and in order, whichever shard it and the publisher are on; and the shards share the work.
func TestConferenceOverShards(t *testing.T) {
	if *shards < 2 {
		suite.Inapplicable(t, "runs with -shards=2 or more")
	}
	t.Run("steered", func(t *testing.T) { overShards(t, nil, true) })
	t.Run("by hash", func(t *testing.T) { overShards(t, sfu.NoSteering, false) })
	t.Run("by eBPF", func(t *testing.T) {
		var why error
		crossed := overShards(t, func(group []*udp.Socket) sfu.Steering {
			s, err := bpf.NewSteering(group, 1000)
			if why = err; why != nil {
				return group[0]
			}
			t.Cleanup(func() { _ = s.Close() })
			return s
		}, true)
		switch {
		case why != nil:
			suite.RequireKernel(t, "eBPF", why)
		case crossed != 0:
			t.Errorf("%d datagrams of clients who are known came to the wrong socket", crossed)
		}
	})
}

// overShards returns how many datagrams came to the wrong shard when all clients were known; steered: few or none are to.
func overShards(t *testing.T, steering func([]*udp.Socket) sfu.Steering, steered bool) (crossed uint64) {
	// So few that under the race detector, too, two cores keep up: on links that seem to stand still the server leaves pictures out.
	receivers, packets := 20, 200
	if !suite.Selected(suite.Media) {
		receivers, packets = 12, 100
	}
	m := newServer(t, nil, func(cfg *sfu.Config) { cfg.Steering = steering }).open(t)
	publishers := []*member{m.join("Ann", publish(camera, microphone)), m.join("Eve", publish(camera))}
	var all []*member
	for i := range receivers {
		all = append(all, m.join(fmt.Sprint("Receiver ", i), auto))
	}
	for _, p := range publishers {
		talk(t, p.Local(wire.Camera), nil)
	}
	talk(t, publishers[0].Local(wire.Microphone), nil)
	// All streams first: from then on every packet is meant for everybody.
	streams := make(map[*client.Stream]uint32)
	for _, r := range all {
		for range 2 {
			streams[r.stream(wire.Camera)] = videoClock
		}
		streams[r.stream(wire.Microphone)] = audioClock
	}
	if steered {
		must.WaitFor(t, "every address with its shard", func() bool { return m.stats().Steered >= receivers+len(publishers) })
		for s := range streams { // what was on its way or waits there is taken in meanwhile
			read(t, s, 20)
			break
		}
	}
	var before, after sfu.Stats
	for end := time.Now().Add(3 * patience); ; {
		beat := feel(t)
		before = m.stats()
		failed := broken(streams, packets)
		after = m.stats()
		// The counters also cover packets that were sent after those read, so they can include a pause that
		// no stream has shown yet. Uneven placement fails every round.
		imbalance := checkBalance(before, after)
		isOnlyUnbalanced := failed == nil && imbalance != nil
		failed = errors.Join(failed, imbalance)
		late := beat.late()
		beat.stop()
		// Starved receivers send feedback so late that congestion control pauses their video. The delay
		// may precede this round, which begins with the packets that the streams have buffered.
		if failed != nil && (late > 100*time.Millisecond || errors.Is(failed, errPaused) || isOnlyUnbalanced) && time.Now().Before(end) {
			t.Logf("again, with the machine late by %s: %v", late, failed)
			for s := range streams {
				for range len(s.Packets()) {
					<-s.Packets()
				}
			}
			continue
		}
		if failed != nil {
			t.Error(failed)
		}
		break
	}
	var mirrored, drops uint64
	for i, s := range after.Shards {
		was := before.Shards[i]
		n := s.PacketsOut - was.PacketsOut
		mirrored += s.PacketsMirrored - was.PacketsMirrored
		crossed += s.DatagramsForOthers - was.DatagramsForOthers
		drops += s.LinkDrops - was.LinkDrops
		t.Logf("shard %d: %d sessions, %d packets out, %d mirrored", i, s.Sessions, n, s.PacketsMirrored-was.PacketsMirrored)
	}
	if few := uint64(receivers); mirrored == 0 || drops != 0 || (crossed < few) != steered {
		t.Errorf("%d packets mirrored, %d datagrams handed on, %d dropped", mirrored, crossed, drops)
	}
	if after.Forward.SendErrors != 0 || after.Forward.Late != 0 {
		t.Errorf("%+v", after.Forward)
	}
	return crossed
}

// checkBalance fails unless the shards have sent about as many packets each.
func checkBalance(before, after sfu.Stats) error {
	total, least, most := uint64(0), ^uint64(0), uint64(0)
	for i, s := range after.Shards {
		n := s.PacketsOut - before.Shards[i].PacketsOut
		total, least, most = total+n, min(least, n), max(most, n)
	}
	if mean := float64(total) / float64(len(after.Shards)); float64(most-least) > mean/5 {
		return fmt.Errorf("shards sent from %d to %d packets", least, most)
	}
	return nil
}

// broken reads all streams at the same time, and says which of them were not unbroken.
func broken(streams map[*client.Stream]uint32, packets int) error {
	var work sync.WaitGroup
	failed := make(chan error, len(streams))
	for s, clock := range streams {
		work.Go(func() {
			if err := unbroken(s, packets, clock); err != nil {
				failed <- fmt.Errorf("%s of %s: %w", s.Track.Source, s.Participant, err)
			}
		})
	}
	work.Wait()
	close(failed)
	var all []error
	for err := range failed {
		all = append(all, err)
	}
	return errors.Join(all...)
}

// errPaused marks frames that the SFU skipped on purpose. A lost packet would leave a gap in the sequence numbers.
var errPaused = errors.New("the SFU paused the video")

// unbroken reads until the n numbers from the first on are there. What the receiver's own socket had no room for comes again, out of
// its turn; everything else comes in order, and all of it once.
func unbroken(s *client.Stream, n int, clock uint32) error {
	var first client.Packet
	var begin, before uint32
	seen := make(map[uint32]bool)
	limit := time.After(patience)
	for want := 0; want < n; {
		var p client.Packet
		var ok bool
		select {
		case p, ok = <-s.Packets():
		case <-limit:
			return fmt.Errorf("has %d packets after %s", len(seen), patience)
		}
		if !ok {
			return fmt.Errorf("ends after %d packets", len(seen))
		}
		now, _, ok := number(p)
		if !ok {
			return fmt.Errorf("packet %d is not of a talker", p.SequenceNumber)
		}
		if first.Packet == nil {
			first, begin, before = p, now, now-1
		}
		switch {
		case seen[now-begin]:
			return fmt.Errorf("number %d comes twice", now)
		case clock == videoClock && uint32(p.SequenceNumber-first.SequenceNumber) < now-begin:
			return fmt.Errorf("%w before number %d", errPaused, now)
		case p.SequenceNumber != first.SequenceNumber+uint16(now-begin), p.Timestamp != first.Timestamp+(now-begin)*clock:
			return fmt.Errorf("number %d has sequence number %d and timestamp %d, the first, %d, had %d and %d",
				now, p.SequenceNumber, p.Timestamp, begin, first.SequenceNumber, first.Timestamp)
		case !p.Repaired && int32(now-before) <= 0:
			return fmt.Errorf("number %d comes after %d", now, before)
		case !p.Repaired:
			before = now
		}
		for seen[now-begin] = true; seen[uint32(want)]; want++ {
		}
	}
	return nil
}
