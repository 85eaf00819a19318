package bridge

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const (
	frameSamples = 160
	remoteHz     = 1000
)

var firstKey, secondKey = audioport.KeyID{1}, audioport.KeyID{2}

// room is a simulated meeting with one remote speaker. It must run under synctest.
type room struct {
	t       *testing.T
	hub     *Hub
	tick    int
	roster  []wire.Participant
	callers []*caller

	encoder codec.Encoder
	key     audioport.KeyID // of the remote speaker, who is silent without one
	counter uint64
}

func newRoom(t *testing.T) *room {
	r := &room{t: t, hub: NewHub(), key: firstKey, encoder: must.Get(codec.NewEncoder(codec.Opus, codec.Narrowband))(t)}
	r.addParticipant("remote")
	return r
}

func (r *room) addParticipant(id string) {
	r.roster = append(r.roster, wire.Participant{ID: id, Tracks: []wire.Track{{ID: id, Kind: wire.KindAudio, Source: wire.Microphone}}})
	r.announceRoster()
}

func (r *room) announceRoster() {
	for _, c := range r.callers {
		c.update(func(*audioport.State) {})
	}
}

// caller is a bridge and its simulated session.
type caller struct {
	audioport.Session
	*Bridge
	room   *room
	keys   []audioport.KeyID // it sends with the first
	tracks []string
	cut    bool // it gets no packets
	queue  []audioport.IncomingFrame
	sent   []audioport.OutgoingFrame

	emergency bool

	hz, gain float64
	out      [frameSamples]int16
}

func (r *room) join(hz float64) *caller {
	c, port, id := &caller{room: r, keys: []audioport.KeyID{firstKey}, hz: hz, gain: 1}, new(audioport.Port), strconv.Itoa(len(r.callers))
	port.Store(&audioport.State{Session: c, Room: "room", Participant: id, InGroup: true, Started: true, Signaling: true, Media: true})
	c.Bridge = must.Get(r.hub.Attach(port, codec.Narrowband, func() bool { return c.emergency }))(r.t)
	r.callers = append(r.callers, c)
	r.addParticipant(id)
	return c
}

func (r *room) advance(ticks int) {
	for range ticks {
		<-time.After(codec.FrameDuration)
		r.tick++
		r.counter++
		payload := must.Get(r.encoder.Encode(nil, audiotest.Tone(remoteHz, codec.Narrowband, r.tick*frameSamples, frameSamples)))(r.t)
		for i, c := range r.callers {
			if !c.cut && slices.Contains(c.tracks, "remote") && r.key != (audioport.KeyID{}) {
				c.queue = append(c.queue, audioport.IncomingFrame{
					Data: payload, Timestamp: uint32(12345*i + 960*r.tick), Arrived: time.Now(),
					MID: strconv.Itoa(i), Track: "remote", Participant: "remote", Key: r.key, Counter: r.counter,
				})
			}
		}
		r.hub.Advance(int64(r.tick))
		for _, c := range r.callers {
			in := audiotest.Tone(c.hz, codec.Narrowband, r.tick*frameSamples, frameSamples)
			for i := range in {
				in[i] = int16(c.gain * float64(in[i]))
			}
			c.ProcessFrame(in, c.out[:])
		}
	}
}

func (c *caller) update(change func(*audioport.State)) {
	if current := c.port.Load(); current != nil {
		state := *current
		change(&state)
		c.port.Store(&state)
	}
}

func (c *caller) measure(hz float64) float64 {
	return audiotest.MeasureTone(c.out[:], hz, codec.Narrowband)
}

// expect checks that the last frame has the given tones, in ascending order, and no others.
func (c *caller) expect(step string, want ...float64) {
	c.room.t.Helper()
	got := slices.DeleteFunc([]float64{300, 400, 500, 600, remoteHz}, func(hz float64) bool { return c.measure(hz) < 0.1 })
	if !slices.Equal(got, want) {
		c.room.t.Errorf("%s: caller %d hears %v Hz, want %v", step, slices.Index(c.room.callers, c), got, want)
	}
}

func (c *caller) ListParticipants(breakout string) []wire.Participant {
	if breakout != "" {
		return []wire.Participant{{ID: c.port.Load().Participant}}
	}
	return c.room.roster
}

func (c *caller) SetSubscriptions(tracks []string) { c.tracks = tracks }
func (c *caller) SendKey() audioport.KeyID         { return c.keys[0] }

func (c *caller) HoldsKey(key audioport.KeyID, _ time.Time) bool { return slices.Contains(c.keys, key) }

func (c *caller) WriteFrame(f audioport.OutgoingFrame) error {
	c.sent = append(c.sent, f)
	return nil
}

func (c *caller) ReadFrames(frames []audioport.IncomingFrame) []audioport.IncomingFrame {
	frames, c.queue = append(frames, c.queue...), nil
	return slices.DeleteFunc(frames, func(f audioport.IncomingFrame) bool { return !slices.Contains(c.keys, f.Key) })
}

func (c *caller) DiscardPackets(before time.Time) (int, time.Duration) {
	c.queue = slices.DeleteFunc(c.queue, func(f audioport.IncomingFrame) bool { return f.Arrived.Before(before) })
	return len(c.queue), time.Duration(len(c.queue)-1) * codec.FrameDuration
}
