package calls

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/feature/sip/ua"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// clockPhases spreads the telephones' packets over the 20 ms of a frame, as independent clocks would.
const clockPhases = 10

// pollFrames is the interval at which a telephone's socket is read.
const pollFrames = 4

var loopback = [4]byte{127, 0, 0, 1}

// phone is the media side of one call. It implements ua.Negotiator.
//
// Its socket is polled, and the kernel stamps each packet. On loopback, waking a reader would count
// as the gateway's CPU time.
type phone struct {
	ua.SingleSession
	fd, port int
	ssrc     uint32
	phase    int
	meeting  *meeting
	answered atomic.Bool

	mu        sync.Mutex
	reception *reception // nil outside the measurement
	delays    []float64  // in seconds
}

func (p *phone) openSocket() (err error) {
	if p.fd, err = unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0); err != nil {
		return err
	}
	err = errors.Join(unix.SetsockoptInt(p.fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS_NEW, 1), unix.Bind(p.fd, &unix.SockaddrInet4{Addr: loopback}))
	local, errName := unix.Getsockname(p.fd)
	if err != nil || errName != nil {
		return errors.Join(err, errName, unix.Close(p.fd))
	}
	p.port = local.(*unix.SockaddrInet4).Port
	return nil
}

// Offer implements ua.Negotiator.
func (p *phone) Offer() ([]byte, error) {
	const sdp = "v=0\r\no=- %d 1 IN IP4 127.0.0.1\r\ns=-\r\nc=IN IP4 127.0.0.1\r\nt=0 0\r\nm=audio %d RTP/AVP 0 101\r\n" +
		"a=rtpmap:101 telephone-event/8000\r\na=rtcp-mux\r\n"
	return fmt.Appendf(nil, sdp, p.ssrc, p.port), nil
}

// OfferAllCodecs implements ua.Negotiator.
func (p *phone) OfferAllCodecs() ([]byte, error) { return p.Offer() }

// Answer implements ua.Negotiator.
func (p *phone) Answer(offer []byte) ([]byte, error) {
	if err := p.Accept(offer); err != nil {
		return nil, err
	}
	return p.Offer()
}

// Accept implements ua.Negotiator.
func (p *phone) Accept(answer []byte) error {
	_, media, _ := bytes.Cut(answer, []byte("m=audio "))
	var port uint16
	if _, err := fmt.Sscan(string(media), &port); err != nil {
		return errors.New("the gateway's SDP has no audio port")
	}
	err := unix.Connect(p.fd, &unix.SockaddrInet4{Addr: loopback, Port: int(port)})
	p.answered.Store(err == nil)
	return err
}

// receiveBatch holds the buffers of recvmmsg, for twice the packets that are due at a poll.
type receiveBatch struct {
	headers [2 * pollFrames]struct {
		unix.Msghdr
		length uint32
	}
	packets [2 * pollFrames]struct {
		vector  unix.Iovec
		control struct {
			unix.Cmsghdr
			seconds, nanoseconds int64
		}
		data [512]byte
	}
}

// receivePackets handles the waiting packets.
func (p *phone) receivePackets(b *receiveBatch) {
	for more := true; more; {
		for i := range b.headers {
			h, in := &b.headers[i], &b.packets[i]
			in.vector.Base, h.Iov, h.Iovlen, h.Control = &in.data[0], &in.vector, 1, (*byte)(unsafe.Pointer(&in.control))
			in.vector.SetLen(len(in.data))
			h.SetControllen(int(unsafe.Sizeof(in.control)))
		}
		n, _, errno := unix.RawSyscall6(unix.SYS_RECVMMSG, uintptr(p.fd), uintptr(unsafe.Pointer(&b.headers)), uintptr(len(b.headers)), 0, 0, 0)
		if errno != 0 {
			return
		}
		for i := range n {
			var h rtp.Header
			in := &b.packets[i]
			if packet := in.data[:b.headers[i].length]; !rtp.IsRTCP(packet) && h.Parse(packet) {
				p.handlePacket(h.Timestamp, packet[h.HeaderLen:], time.Unix(in.control.seconds, in.control.nanoseconds))
			}
		}
		more = int(n) == len(b.headers)
	}
}

// sendPacket ignores a failure, which shows as loss. A raw system call wakes no thread of the runtime.
func (p *phone) sendPacket(packet []byte) {
	_, _, _ = unix.RawSyscall6(unix.SYS_SENDTO, uintptr(p.fd), uintptr(unsafe.Pointer(&packet[0])), uintptr(len(packet)), 0, 0, 0)
}

func (p *phone) handlePacket(timestamp uint32, payload []byte, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.reception == nil {
		return
	}
	if offset, ok := p.reception.addPacket(timestamp, payload); ok && p.meeting.speaker != p {
		p.delays = append(p.delays, (now.Sub(time.Unix(0, p.meeting.markerAt.Load())) + offset).Seconds())
	}
}

// swapReception starts or ends the measurement, and returns what has been received.
func (p *phone) swapReception(next *reception) (previous *reception, delays []float64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	previous, delays, p.reception, p.delays = p.reception, p.delays, next, nil
	return previous, delays
}

// exchangePackets runs the media of the answered calls and the speaking hosts until the context ends.
func (r *run) exchangePackets(ctx context.Context, speech, noise [][]byte) {
	start, buffer, batch := time.Now(), make([]byte, 1500), new(receiveBatch)
	for tick := 0; runner.Sleep(ctx, time.Until(start.Add(time.Duration(tick)*codec.FrameDuration/clockPhases))) == nil; tick++ {
		frame, phase := tick/clockPhases, tick%clockPhases
		for i, m := range r.meetings {
			if m.speaker == nil && i%clockPhases == phase {
				m.sendHostFrame(m.selectSpeech(speech, frame+i)) // the offset keeps the markers from coinciding
			}
		}
		for i, p := range r.phones {
			if p.phase != phase || !p.answered.Load() {
				continue
			}
			payload := noise[(frame+7*i)%len(noise)]
			if p.meeting.speaker == p {
				payload = p.meeting.selectSpeech(speech, frame+i)
			}
			header := rtp.AppendHeader(buffer[:0], false, 0, uint16(frame), uint32(frame*frameSamples), p.ssrc, false)
			p.sendPacket(append(header, payload...))
			if (frame+i)%pollFrames == 0 {
				p.receivePackets(batch)
			}
		}
	}
}
