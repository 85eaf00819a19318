package record

import (
	"math/bits"
	"slices"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/media/rtpframe"
	"github.com/sotto-edge/sotto/sfu/record/internal/container"
)

const (
	// The sample that a classifier needs, and the bounds of what it holds back meanwhile.
	sampleAudioPackets = 25 // half a second
	sampleVideoFrames  = 8
	maxSamplePackets   = 1024
	maxSampleBytes     = 2 << 20

	// An Opus encoder keeps to a few configurations; random bytes show all thirty-two.
	maxConfigurations = 8

	// maxDoubtful is the excess of invalid over valid frames at which a readable track becomes opaque.
	maxDoubtful = 10
)

// classifier decides from a sample of packets whether a track has the syntax of its codec. It
// finds damaged streams and foreign encryption schemes; sframeDetector finds Sotto's own.
type classifier struct {
	held  []packet
	bytes int

	valid, invalid int

	// Audio.
	configs     uint32 // a bit for each Opus configuration
	lastNumber  int64
	lastSamples int    // 0: there is no earlier packet
	lastTS      uint32 // RTP timestamp

	// Video.
	stream  *container.VideoStream
	firstTS uint32 // RTP timestamp of the first key frame
}

func newClassifier(codec rtp.Codec) *classifier {
	c := new(classifier)
	c.stream = container.NewVideoStream(codec, func(p *rtpframe.Sample) {
		if p.Implausible {
			c.invalid++
			return
		}
		if c.valid++; c.valid == 1 {
			c.firstTS = p.Timestamp
		}
	})
	return c
}

// hold inspects a packet and keeps a copy. It reports whether the sample is complete.
func (c *classifier) hold(p *packet) bool {
	held := *p
	held.data = slices.Clone(p.data)
	c.held, c.bytes = append(c.held, held), c.bytes+len(p.data)
	return c.inspect(p) || c.isFull() && (c.stream == nil || c.valid+c.invalid > 0)
}

// inspect adds a packet to the sample and reports whether that is complete.
func (c *classifier) inspect(p *packet) bool {
	if c.stream == nil {
		c.inspectAudio(p)
		return c.valid+c.invalid >= sampleAudioPackets
	}
	malformed := c.stream.Malformed()
	if p.turned {
		c.stream.Restart()
	}
	c.stream.Push(p.number, p.ts, p.marker, p.payload())
	c.invalid += int(c.stream.Malformed() - malformed)
	return c.valid+c.invalid >= sampleVideoFrames
}

// inspectAudio checks the syntax of an Opus packet, and that the previous one does not overlap it.
func (c *classifier) inspectAudio(p *packet) {
	if len(p.payload()) == 0 {
		return
	}
	if p.codec != rtp.Opus { // RED that the node could not unpack
		c.invalid++
		return
	}
	samples, ok := container.OpusSamples(p.payload())
	if ok && c.lastSamples > 0 && p.number == c.lastNumber+1 {
		ok = int32(p.ts-c.lastTS) >= int32(c.lastSamples)
	}
	c.configs |= 1 << (p.payload()[0] >> 3)
	if ok && samples > 0 {
		c.valid++
	} else {
		c.invalid++
	}
	c.lastNumber, c.lastTS, c.lastSamples = p.number, p.ts, samples
}

// needsKeyFrame reports whether the sample cannot grow before the next key frame.
func (c *classifier) needsKeyFrame() bool { return c.stream != nil && c.stream.Waiting() }

func (c *classifier) isFull() bool {
	return len(c.held) >= maxSamplePackets || c.bytes >= maxSampleBytes
}

func (c *classifier) isOpaque() bool {
	return c.invalid > c.valid || bits.OnesCount32(c.configs) > maxConfigurations
}

// findFirstFrame returns the position of the first decodable video frame among the held packets.
func (c *classifier) findFirstFrame() (pos int64, ok bool) {
	i := slices.IndexFunc(c.held, func(p packet) bool { return p.ts == c.firstTS })
	if c.stream == nil || c.valid == 0 || i < 0 {
		return 0, false
	}
	return c.held[i].pos, true
}
