package bridge

import (
	"slices"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/internal/media/codec"
)

const (
	maxTalkers = 3
	// hangoverTicks keeps the ends of words and short pauses.
	hangoverTicks = 20
	// A fourth caller replaces a talker that has paused for yieldTicks, or whose power it exceeds by
	// the factor overtakeRatio (6 dB).
	yieldTicks    = 5
	overtakeRatio = 4
	// keepaliveTicks is the interval of packets in silence. They keep the track live.
	keepaliveTicks = 50
	// encoderIdleTicks is the silence after which an encoder's memory is released.
	encoderIdleTicks = 500

	opusTimestampsPerTick = 960
)

// silentOpusFrame decodes to 20 ms of silence.
var silentOpusFrame = []byte{0xf8, 0xff, 0xfe}

// talker is a caller whose audio is encoded for the meeting and mixed for the group, or lately was.
type talker struct {
	member   *member
	spokeAt  int64 // tick of the last speech
	loudness float32
	encoder  codec.Encoder
	payload  []byte

	captured []int16 // the input of the next tick; may be empty
	key      audioport.KeyID
	input    input
}

// talkers are the loudest callers of a group. Its length is the number allowed, and elements may be nil.
type talkers []*talker

func (ts *talkers) resize(allowed int) {
	*ts = slices.Delete(*ts, min(allowed, len(*ts)), len(*ts))
	for len(*ts) < allowed {
		*ts = append(*ts, nil)
	}
}

// publishFrame encodes and sends a caller's frame if the caller is a talker or becomes one.
func (ts talkers) publishFrame(m *member, heard activity, pcm []int16, tick int64) (err error) {
	frame := audioport.OutgoingFrame{
		Data: silentOpusFrame, Level: codec.SilentLevel, Timestamp: uint32(tick * opusTimestampsPerTick), Marker: tick != m.sentAt+1,
	}
	if t := ts.selectTalker(m, heard, tick); t != nil {
		t.captured = append(t.captured[:0], pcm...)
		if frame.Data, err = t.encodeFrame(pcm); err != nil {
			return err
		}
		frame.Level, frame.Voice = codec.MeasureLevel(pcm), heard.isSpeech
		m.group.hub.encoded.Add(1)
	} else if !m.isKeepaliveDue(tick) || m.rateReceiver() == 0 {
		return nil
	}
	m.sentAt = tick
	return m.session.WriteFrame(frame)
}

// isKeepaliveDue lets the silent callers of a group send in the same tick, which wakes the server once.
func (m *member) isKeepaliveDue(tick int64) bool {
	return tick-m.sentAt >= keepaliveTicks || tick%keepaliveTicks == m.group.keepalivePhase
}

// selectTalker returns nil unless the caller's frame is to be heard.
func (ts talkers) selectTalker(m *member, heard activity, tick int64) *talker {
	var t *talker
	for _, other := range ts {
		if other != nil && other.member == m {
			t = other
		}
	}
	if !m.maySpeak() || !heard.isSpeech && (t == nil || tick-t.spokeAt > hangoverTicks) {
		return nil
	}
	key := m.session.SendKey()
	if key == (audioport.KeyID{}) {
		return nil
	}
	if t == nil {
		i := ts.findVacancy(heard.loudness, tick)
		if i < 0 {
			return nil
		}
		t = &talker{member: m, input: input{from: m}}
		ts[i] = t
	}
	if t.key = key; heard.isSpeech {
		t.spokeAt, t.loudness = tick, heard.loudness
	}
	return t
}

// findVacancy returns the index at which a caller that starts to speak becomes a talker, or -1.
func (ts talkers) findVacancy(loudness float32, tick int64) int {
	idlest, quietest := 0, 0
	for i, t := range ts {
		if t == nil {
			return i
		}
		if t.spokeAt < ts[idlest].spokeAt {
			idlest = i
		}
		if t.loudness < ts[quietest].loudness {
			quietest = i
		}
	}
	switch {
	case len(ts) == 0:
		return -1
	case tick-ts[idlest].spokeAt > yieldTicks:
		return idlest
	case loudness >= overtakeRatio*ts[quietest].loudness:
		return quietest
	}
	return -1
}

// addInputs adds the frames of the previous tick to the mix.
func (ts talkers) addInputs(m *mixer, tick int64) {
	for i, t := range ts {
		switch {
		case t == nil:
		case !t.member.maySpeak() || tick-t.spokeAt > encoderIdleTicks:
			ts[i] = nil
		case len(t.captured) > 0:
			t.input.pcm, t.captured = t.captured, t.input.pcm[:0]
			t.input.keys = append(t.input.keys[:0], t.key)
			m.addInput(&t.input)
		}
	}
}

// encodeFrame returns a payload that is valid until the next call.
func (t *talker) encodeFrame(pcm []int16) (_ []byte, err error) {
	if t.encoder == nil {
		if t.encoder, err = codec.NewEncoder(codec.Opus, t.member.bridge.sampleRate); err != nil {
			return nil, err
		}
	}
	if err := codec.SetEconomy(t.encoder, t.member.group.hub.economy.Load()); err != nil {
		return nil, err
	}
	t.payload, err = t.encoder.Encode(t.payload[:0], pcm)
	return t.payload, err
}
