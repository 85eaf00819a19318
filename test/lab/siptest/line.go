//go:build linux

package siptest

import (
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/feature/sip/dtmf"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Line is the PCMU stream of a scripted trunk. It sends from another port than it listens on, and
// suppresses silence: without audio to play, it sends neither RTP nor RTCP.
type Line struct {
	in, out *net.UDPConn

	mu            sync.Mutex
	gateway       netip.AddrPort
	header        rtp.Header
	queued, heard []int16
	events        string
}

// NewLine opens a line until the test ends.
func NewLine(t testing.TB) *Line {
	t.Helper()
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	l := &Line{in: listenOnLoopback(t), out: listenOnLoopback(t), header: rtp.Header{Version: 2, SSRC: 7}}
	running.Go(l.receivePackets)
	running.Go(func() {
		for at := time.Now(); t.Context().Err() == nil; at = at.Add(frameTime) {
			<-time.After(time.Until(at))
			l.sendFrame()
		}
	})
	return l
}

func listenOnLoopback(t testing.TB) *net.UDPConn {
	t.Helper()
	conn := must.Get(net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}))(t)
	t.Cleanup(func() { conn.Close() })
	return conn
}

// SDP returns the line's session description, with or without telephone-event.
func (l *Line) SDP(events bool) string {
	formats := "0"
	if events {
		formats = "0 101\r\na=rtpmap:101 telephone-event/8000"
	}
	return fmt.Sprintf("v=0\r\no=- 1 1 IN IP4 127.0.0.1\r\ns=-\r\nc=IN IP4 127.0.0.1\r\nt=0 0\r\nm=audio %d RTP/AVP %s\r\n", l.in.LocalAddr().(*net.UDPAddr).Port, formats)
}

// Connect takes the gateway's session description, and sends it one packet of comfort noise.
func (l *Line) Connect(sdp string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.gateway = netip.MustParseAddrPort("127.0.0.1:" + regexp.MustCompile(`m=audio (\d+)`).FindStringSubmatch(sdp)[1])
	l.sendPacket(13, []byte{70})
}

// PlayTone queues PhoneTone.
func (l *Line) PlayTone(duration time.Duration) {
	samples := make([]int16, duration/frameTime*160)
	fillTone(samples, PhoneTone, 8000, 0)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.queued = append(l.queued, samples...)
}

// Press sends keys as tones in the audio. Each key with its pause is one burst of packets, so that a busy
// machine cannot split it.
func (l *Line) Press(keys string) {
	for _, key := range []byte(keys) {
		l.mu.Lock()
		l.queued = nil
		l.sendAudio(slices.Concat(make([]int16, 500), dtmf.Generate(key, 100*time.Millisecond, 8000), make([]int16, 620)))
		l.mu.Unlock()
		<-time.After(300 * time.Millisecond)
	}
}

// Heard returns the audio received.
func (l *Line) Heard() Recording {
	return func() prompt.Audio {
		l.mu.Lock()
		defer l.mu.Unlock()
		return prompt.Audio{Rate: 8000, Samples: slices.Clip(l.heard)}
	}
}

// ListEvents returns the keys that have arrived as RFC 4733 events.
func (l *Line) ListEvents() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.events
}

// ListKeys returns the keys whose tones are in the audio.
func (r Recording) ListKeys() (keys string) {
	var receiver dtmf.Receiver
	for a := r(); len(a.Samples) >= a.Rate/50; a.Samples = a.Samples[a.Rate/50:] {
		if key := receiver.FilterFrame(slices.Clone(a.Samples[:a.Rate/50])); key != 0 {
			keys += string(key)
		}
	}
	return keys
}

// FromNow returns the part of a recording that is yet to come.
func (r Recording) FromNow() Recording {
	start := len(r().Samples)
	return func() prompt.Audio {
		a := r()
		return prompt.Audio{Rate: a.Rate, Samples: a.Samples[start:]}
	}
}

func (l *Line) sendFrame() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.queued) > 0 {
		l.sendAudio(l.queued[:160])
		l.queued = l.queued[160:]
	}
}

func (l *Line) sendAudio(samples []int16) {
	encoder, _ := codec.NewEncoder(codec.PCMU, 8000)
	for frame := range slices.Chunk(samples, 160) {
		payload, _ := encoder.Encode(nil, frame)
		l.sendPacket(0, payload)
		l.header.Timestamp += 160
	}
}

func (l *Line) sendPacket(payloadType uint8, payload []byte) {
	l.header.PayloadType = payloadType
	l.header.SequenceNumber++
	data, _ := (&rtp.Packet{Header: l.header, Payload: payload}).Marshal()
	_, _ = l.out.WriteToUDPAddrPort(data, l.gateway) // fails when the test ends
}

func (l *Line) receivePackets() {
	for data := make([]byte, 1500); ; {
		size, err := l.in.Read(data)
		if err != nil {
			return
		}
		var p rtp.Packet
		l.mu.Lock()
		switch err := p.Unmarshal(data[:size]); {
		case err != nil:
		case p.PayloadType == 101 && p.Marker:
			l.events += string("0123456789*#ABCD"[p.Payload[0]])
		case p.PayloadType == 0:
			for _, code := range p.Payload {
				l.heard = append(l.heard, codec.DecodePCMU(code))
			}
		}
		l.mu.Unlock()
	}
}

// Callee is a SIP server on UDP whose responses to INVITE a test writes itself.
type Callee struct {
	Address string

	conn   *net.UDPConn
	seen   map[string]bool
	invite string
	source netip.AddrPort
}

// NewCallee listens until the test ends.
func NewCallee(t testing.TB) *Callee {
	t.Helper()
	conn := listenOnLoopback(t)
	return &Callee{Address: conn.LocalAddr().String(), conn: conn, seen: map[string]bool{}}
}

// AwaitInvite returns the next new INVITE.
func (c *Callee) AwaitInvite(t testing.TB) string {
	t.Helper()
	must.Succeed(t, c.conn.SetReadDeadline(time.Now().Add(Timeout)))
	for data := make([]byte, 64<<10); ; {
		size, source, err := c.conn.ReadFromUDPAddrPort(data)
		must.Succeed(t, err)
		if text := string(data[:size]); strings.HasPrefix(text, "INVITE ") && !c.seen[text] {
			c.invite, c.source, c.seen[text] = text, source, true
			return text
		}
	}
}

// Respond responds to the last INVITE, with a session description unless that is empty.
func (c *Callee) Respond(t testing.TB, status int, sdp string) {
	t.Helper()
	response := fmt.Sprintf("SIP/2.0 %d Scripted\r\nContact: <sip:%s>\r\n", status, c.Address)
	for _, header := range regexp.MustCompile(`(?m)^(Via|From|To|Call-ID|CSeq):[^\r]*`).FindAllString(c.invite, -1) {
		if strings.HasPrefix(header, "To:") {
			header += ";tag=callee"
		}
		response += header + "\r\n"
	}
	if sdp != "" {
		response += "Content-Type: application/sdp\r\n"
	}
	must.Get(c.conn.WriteToUDPAddrPort(fmt.Appendf(nil, "%sContent-Length: %d\r\n\r\n%s", response, len(sdp), sdp), c.source))(t)
}
