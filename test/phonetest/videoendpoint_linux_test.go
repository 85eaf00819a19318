package phonetest

import (
	"encoding/binary"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"

	"github.com/sotto-edge/sotto/client"
	irtp "github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
)

const (
	videoFrameTime = 100 * time.Millisecond
	labelOffset    = 10
	blankLabel     = 0 // at that offset in the gateway's blank frame
	withPLI        = "a=rtcp-fb:* nack pli\r\n"
)

// newVideoFrame returns a VP8 header, followed by a label in place of an image.
func newVideoFrame(key bool, label byte, width, size int) []byte {
	frame := make([]byte, size)
	if copy(frame, []byte{0x10, 0, 0, 0x9d, 1, 0x2a}); !key {
		frame[0] |= 1
	}
	binary.LittleEndian.PutUint32(frame[6:], uint32(width|width*9/16<<16))
	frame[labelOffset] = label
	return frame
}

func repeatEachFrame(t *testing.T, send func()) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for ticks := time.Tick(videoFrameTime); t.Context().Err() == nil; <-ticks {
			send()
		}
	})
}

// publishVideo sends one layer for each label: 320 pixels wide at 48 kbit/s, then twice as wide at four
// times the rate.
func publishVideo(t *testing.T, host *siptest.Host, source wire.Source, labels string) *client.LocalTrack {
	track, err := host.Publish(t.Context(), client.Publication{Source: source, Simulcast: len(labels) > 1})
	must.Succeed(t, err)
	wanted := 0
	repeatEachFrame(t, func() {
		key := track.Wanted() != wanted
		if wanted = track.Wanted(); len(track.KeyFrames()) > 0 {
			_, key = <-track.KeyFrames()
		}
		for i := range len(labels) {
			_ = track.WriteLayerFrame(i, newVideoFrame(key, labels[i], 320<<i, 600<<(2*i)), videoFrameTime)
		}
	})
	return track
}

// videoEndpoint is a scripted room system behind a NAT. It sends key frames only on request, and fails the
// test unless it receives one continuous stream that changes its source at key frames.
type videoEndpoint struct {
	*siptest.Script
	line           *siptest.Line // if set, the endpoint talks and does not listen
	conn, signaled *net.UDPConn
	gateway        atomic.Pointer[net.UDPAddr]
	keyFrameDue    atomic.Bool

	sent, packets, keyFrames atomic.Int64
	frames                   [256]atomic.Int64 // by label
}

func newVideoEndpoint(t *testing.T, script *siptest.Script, label byte) *videoEndpoint {
	e := &videoEndpoint{Script: script}
	var receiving sync.WaitGroup
	t.Cleanup(receiving.Wait)
	for _, conn := range []**net.UDPConn{&e.conn, &e.signaled} {
		var err error
		*conn, err = net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
		must.Succeed(t, err)
		t.Cleanup(func() { (*conn).Close() })
	}
	receiving.Go(func() { e.receivePackets(t) })
	packetizer := rtp.NewPacketizer(1200, 100, uint32(label), &codecs.VP8Payloader{}, rtp.NewRandomSequencer(), 90000)
	repeatEachFrame(t, func() {
		if to := e.gateway.Load(); to != nil {
			packets := packetizer.Packetize(newVideoFrame(e.keyFrameDue.Swap(false), label, 320, 1500), 9000)
			for _, i := range []int{1, 0} {
				data, _ := packets[i].Marshal()
				_, _ = e.conn.WriteToUDP(data, to)
			}
			if e.sent.Add(1)%7 == 0 {
				packetizer.SkipSamples(^uint32(5 * 90000)) // a step back, as when an encoder restarts
			}
		}
	})
	return e
}

func (e *videoEndpoint) sendOffer(t *testing.T, video string) {
	t.Helper()
	answer := e.Expect(t, 200, "INVITE", e.SDP("sendrecv")+video).Body
	if e.line != nil {
		e.line.Connect(answer)
	}
	e.Ack(t, "")
	if m := regexp.MustCompile(`m=video ([1-9]\d*)`).FindStringSubmatch(answer); m != nil {
		port, _ := strconv.Atoi(m[1])
		e.gateway.Store(&net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	}
}

func (e *videoEndpoint) offerVideo(t *testing.T, lines string) {
	t.Helper()
	e.sendOffer(t, fmt.Sprintf("m=video %d RTP/AVP 100\r\n%sa=rtpmap:100 VP8/90000\r\na=rtcp-mux\r\n", e.signaled.LocalAddr().(*net.UDPAddr).Port, lines))
}

func (e *videoEndpoint) receivePackets(t *testing.T) {
	var last rtp.Header
	label := -1
	for data := make([]byte, 1500); ; {
		n, err := e.conn.Read(data)
		if err != nil {
			return
		}
		if irtp.IsRTCP(data[:n]) {
			compound, _ := rtcp.Unmarshal(data[:n])
			for _, packet := range compound {
				if _, ok := packet.(*rtcp.PictureLossIndication); ok {
					e.keyFrameDue.Store(true)
				}
			}
			continue
		}
		var p rtp.Packet
		var vp8 codecs.VP8Packet
		_ = p.Unmarshal(data[:n])
		frame, err := vp8.Unmarshal(p.Payload)
		if err != nil || e.packets.Add(1) > 1 && (p.SSRC != last.SSRC || p.SequenceNumber != last.SequenceNumber+1 || int32(p.Timestamp-last.Timestamp) < 0) {
			t.Errorf("%+v follows %+v (%v)", p.Header, last, err)
		}
		if last = p.Header; vp8.S == 0 {
			continue
		}
		if frame[0]&1 == 0 {
			e.keyFrames.Add(1)
		} else if label >= 0 && int(frame[labelOffset]) != label {
			t.Errorf("%q follows %q without a key frame", frame[labelOffset], byte(label))
		}
		label = int(frame[labelOffset])
		e.frames[label].Add(1)
	}
}

func awaitIncrease(t *testing.T, what string, counter *atomic.Int64, by int64) {
	t.Helper()
	target := counter.Load() + by
	must.WaitFor(t, what, func() bool { return counter.Load() >= target })
}

func (e *videoEndpoint) awaitVideo(t *testing.T, label byte) {
	t.Helper()
	awaitIncrease(t, fmt.Sprintf("the video %q", label), &e.frames[label], 10)
}

func (e *videoEndpoint) awaitBlank(t *testing.T) {
	t.Helper()
	awaitIncrease(t, "a blank frame", &e.frames[blankLabel], 1)
}

// expectNoVideo lets the endpoint send ten frames.
func (e *videoEndpoint) expectNoVideo(t *testing.T) {
	t.Helper()
	before := e.packets.Load()
	if awaitIncrease(t, "the endpoint's frames", &e.sent, 10); e.packets.Load() != before {
		t.Error("the endpoint receives video")
	}
}
