package rtpleg

import (
	"cmp"
	"crypto/rand"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/rtcp"
)

const (
	// videoPollInterval is the period at which a stream reads its ports and paces its packets.
	videoPollInterval = 10 * time.Millisecond
	// restartTimeout is how long a stream may have only old sequence numbers before it counts as restarted.
	restartTimeout = time.Second
	// requestedVideoBitrate is declared in the SDP. Every participant must be able to receive it, since an
	// endpoint sends only one layer.
	requestedVideoBitrate = 1_500_000
)

// VideoPacket is a received RTP packet.
type VideoPacket struct {
	Codec     rtp.Codec
	Sequence  uint16
	Timestamp uint32
	Marker    bool
	Payload   []byte
	// Stream changes when the peer restarts its sequence numbers.
	Stream uint64
	// Repairable reports that lost packets are requested again.
	Repairable bool
	// ParameterSets is that of the negotiated format.
	ParameterSets string
}

// Video is the RTP session of a call's video. It runs on a goroutine of its own, so that a key frame
// does not delay the audio clock. It is safe for concurrent use.
type Video struct {
	// ports is a leg without audio. It has the sockets, latches and keys, and its lock guards the rest.
	ports       *Leg
	began       time.Time
	keyRequests chan struct{}
	negotiated  chan struct{}
	stop        chan struct{}
	running     sync.WaitGroup

	terms    VideoTerms
	accepted []VideoFormat // to receive
	feedback []string

	receiver     chan<- VideoPacket
	reception    rtcp.Reception
	staleSinceNs int64 // arrival of the first packet after the one with the highest number, or 0
	nacks        rtcp.NACKGenerator
	out          videoSender
	reportAt     time.Time
	firNumber    uint8
}

// openVideo binds a second pair of ports. The audio leg is locked.
func (n *videoNegotiation) openVideo() (*Video, error) {
	audio := n.leg
	e, cfg := audio.engine, audio.cfg
	cfg.Resume, cfg.Video = nil, VideoOff
	ports, err := newLeg(e, cfg)
	if err != nil {
		return nil, err
	}
	e.mu.Lock()
	err = e.bindPorts(ports)
	e.mu.Unlock()
	if err != nil {
		return nil, err
	}
	if saved := audio.cfg.Resume; saved != nil && saved.Video != nil {
		ports.cfg.Resume = &State{Rollover: saved.Video.Rollover}
	}
	ports.rtp.socket.configureForVideo()
	ports.SuspendSending(audio.rtp.suspended)
	// Receivers synchronize the streams of one CNAME (RFC 3550 §6.5.1).
	audio.reporter.cname = cmp.Or(audio.reporter.cname, rand.Text())
	ports.reporter.cname = audio.reporter.cname
	v := &Video{ports: ports, began: time.Now(), keyRequests: make(chan struct{}, 1), negotiated: make(chan struct{}, 1), stop: make(chan struct{})}
	ports.carried = v
	if audio.forks.isEarly() {
		ports.forks = newForkSet(ports, audio.forks.selected)
	}
	v.running.Go(v.run)
	return v, nil
}

// SetReceiver directs the peer's packets to a channel; those that do not fit are dropped. With nil, no
// video passes in either direction.
func (v *Video) SetReceiver(packets chan<- VideoPacket) {
	v.ports.mu.Lock()
	defer v.ports.mu.Unlock()
	v.receiver = packets
	v.out.discardPackets()
}

// KeyFrameRequests signals that the peer needs a key frame.
func (v *Video) KeyFrameRequests() <-chan struct{} { return v.keyRequests }

// Clock returns the RTP timestamp for a frame that is sent now.
func (v *Video) Clock() uint32 {
	return uint32(time.Since(v.began).Microseconds() * VideoClockRate / 1e6)
}

func (v *Video) applyTerms(terms VideoTerms, accepted []VideoFormat, feedback []string) {
	if terms.Bitrate != v.terms.Bitrate {
		v.out.estimate.bitrate, v.out.requested = terms.Bitrate, terms.Bitrate
	}
	if !terms.Send || v.out.ssrc != v.ports.sender.ssrc || !slices.Equal(terms.Formats, v.terms.Formats) {
		v.out.discardPackets()
	}
	v.terms, v.accepted, v.feedback, v.out.ssrc = terms, accepted, feedback, v.ports.sender.ssrc
	notify(v.negotiated)
	notify(v.keyRequests) // endpoints restart their decoders at a re-INVITE
}

// hasFailedHandshake relies on EventFailed being the only event of a leg without audio.
func (v *Video) hasFailedHandshake() bool { return len(v.ports.events) > 0 }

// stopSession drops the keys. The ports remain for a later offer.
func (v *Video) stopSession() {
	p := v.ports
	p.mu.Lock()
	defer p.mu.Unlock()
	p.negotiator.current = nil
	p.rtp.dropKeys()
	p.rtcp.dropKeys()
	v.applyTerms(VideoTerms{}, nil, nil)
}

func (v *Video) close() {
	close(v.stop)
	v.running.Wait()
	v.ports.ConfirmFork()
	v.stopSession()
	v.ports.associations.Wait()
	v.ports.rtp.socket.close()
	v.ports.rtcp.socket.close()
}

func (v *Video) run() {
	var ticks <-chan time.Time
	var batch *receiveBatch
	for {
		select {
		case <-v.stop:
			return
		case <-v.negotiated:
			ticks, batch = time.Tick(videoPollInterval), new(receiveBatch)
		case <-ticks:
			if !v.exchangePackets(batch, time.Now()) {
				ticks, batch = nil, nil
			}
		}
	}
}

// exchangePackets reports false if the call has no video at the moment.
func (v *Video) exchangePackets(batch *receiveBatch, now time.Time) bool {
	p := v.ports
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.negotiator.current == nil {
		return false
	}
	destination, ticks := p.rtp.destination, tick(now.Sub(v.began)/codec.FrameDuration)
	p.drainChannel(&p.rtp, batch, ticks)
	p.drainChannel(&p.rtcp, batch, ticks)
	if p.rtp.destination != destination { // the earlier frames went astray
		notify(v.keyRequests)
	}
	v.sendQueuedPackets(now)
	v.sendDueFeedback(now)
	return true
}

// handlePacket is Leg.handlePacket for a decrypted packet.
func (v *Video) handlePacket(c *channel, packet []byte, d *datagram, now tick) bool {
	p := v.ports
	if rtp.IsRTCP(packet) {
		valid := v.handleFeedback(packet, d.arrivedNs)
		if valid && (c == &p.rtcp || p.negotiator.current.rtcpMux) {
			c.latchSource(d.source, now)
		}
		return valid
	}
	var h rtp.Header
	if c != &p.rtp || !h.Parse(packet) {
		return false
	}
	padding := rtp.PaddingLen(packet, &h)
	i := slices.IndexFunc(v.accepted, func(f VideoFormat) bool { return f.payloadType == h.PayloadType })
	if padding < 0 {
		return false
	}
	payload, known := packet[h.HeaderLen:len(packet)-padding], v.reception.Started && h.SSRC == v.reception.SSRC
	if i < 0 { // a keepalive (RFC 6263 §4.6) or a vendor's FEC, whose sequence number must not count as lost
		if len(payload) > 0 && !known {
			return false
		}
		i, payload = 0, nil
	}
	c.latchSource(d.source, now)
	p.engine.counters.received.Add(1)
	if len(payload) == 0 && !known || v.trackSequence(&h, d.arrivedNs) == rtcp.Duplicate || v.receiver == nil || !v.terms.Receive {
		return true
	}
	select {
	case v.receiver <- VideoPacket{
		Codec: v.accepted[i].Codec, Sequence: h.SequenceNumber, Timestamp: h.Timestamp, Marker: h.Marker,
		Payload: slices.Clone(payload), Stream: v.reception.Restarts,
		Repairable: slices.Contains(v.feedback, feedbackNACK), ParameterSets: v.accepted[i].ParameterSets,
	}:
	default:
	}
	return true
}

// trackSequence also follows a short jump back, which rtcp.Reception takes for hundreds of duplicates.
func (v *Video) trackSequence(h *rtp.Header, arrivedNs int64) rtcp.Status {
	r := &v.reception
	stalled := v.staleSinceNs != 0 && time.Duration(arrivedNs-v.staleSinceNs) >= restartTimeout && r.Extend(h.SequenceNumber) <= r.Highest
	if stalled || h.SSRC != r.SSRC {
		*r = rtcp.Reception{SSRC: h.SSRC, Restarts: r.Restarts + 1}
		v.nacks.Reset()
	}
	extended, status := r.Update(h.SequenceNumber, h.Timestamp, VideoClockRate, mono.Time(arrivedNs))
	if v.staleSinceNs = cmp.Or(v.staleSinceNs, arrivedNs); status == rtcp.New {
		v.staleSinceNs = 0
	}
	v.nacks.Received(extended, mono.Time(arrivedNs))
	return status
}
