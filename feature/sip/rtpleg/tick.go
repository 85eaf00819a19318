package rtpleg

import (
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

const (
	// maxDatagramsPerTick bounds the time that a flooded port takes from other calls.
	maxDatagramsPerTick = 64
	// rtcpPollTicks is the interval at which the RTCP port is read, and dtlsPollTicks that during its
	// handshake. Reports can wait, because the kernel records their arrival.
	rtcpPollTicks = 25
	dtlsPollTicks = 5
)

// runTick moves one frame in each direction.
func (l *Leg) runTick(w *worker, now tick) {
	samples := l.receiveFrame(w, now)
	if samples == 0 {
		return
	}
	out := w.out[:samples]
	clear(out)
	l.processorMu.Lock()
	if l.processor != nil {
		l.processor.ProcessFrame(w.in[:samples], out)
	}
	var shared *codec.SharedStream
	if l.sharing != nil {
		shared = l.sharing.SharedStream()
	}
	l.processorMu.Unlock()
	l.sendFrame(w, out, shared, now)
}

// receiveFrame writes the caller's audio to w.in and returns its length, or 0 if the leg has no media.
func (l *Leg) receiveFrame(w *worker, now tick) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.negotiator.current
	if l.closed || a == nil {
		return 0
	}
	l.idleTicks++
	l.drainChannel(&l.rtp, &w.batch, now)
	phase := now + tick(l.bound.Port()/2) // the port spreads the legs over the ticks
	if phase%rtcpPollTicks == 0 || phase%dtlsPollTicks == 0 && l.rtcp.association != nil && l.rtcp.srtp == nil {
		l.drainChannel(&l.rtcp, &w.batch, now)
	}
	expectsMedia := a.direction.receive && !a.isHeld()
	if timeout := l.cfg.MediaTimeout; expectsMedia && timeout > 0 && time.Duration(l.idleTicks)*codec.FrameDuration >= timeout {
		l.idleTicks = 0
		l.emitEvent(Event{Kind: EventTimeout})
	} else if expectsMedia && timeout > 0 && l.idleTicks == tick(timeout/2/codec.FrameDuration) && (l.hadMedia || l.cfg.Resume != nil) {
		l.emitEvent(Event{Kind: EventIdle})
	} else if period := tick(timeout / codec.FrameDuration); !expectsMedia && period > 0 && l.idleTicks > 0 && l.idleTicks%period == 0 {
		l.emitEvent(Event{Kind: EventIdleOnHold})
	}
	in := w.in[:l.sampleRate/codec.FramesPerSecond]
	l.receiver.readFrame(in, now)
	if !expectsMedia && !l.passesOnHold { // keeps music on hold out of the meeting
		clear(in)
	}
	return len(in)
}

// PassAudioOnHold says whether the processor gets the audio of a sendonly peer, such as an announcement.
func (l *Leg) PassAudioOnHold(pass bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.passesOnHold = pass
}

// RestartTimeout starts Config.MediaTimeout again, as a packet would.
func (l *Leg) RestartTimeout() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.idleTicks = 0
}

// IsNearTimeout reports whether nothing has arrived for two thirds of Config.MediaTimeout, even if
// the call is on hold.
func (l *Leg) IsNearTimeout() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.cfg.MediaTimeout > 0 && time.Duration(l.idleTicks)*codec.FrameDuration >= l.cfg.MediaTimeout*2/3
}

func (l *Leg) drainChannel(c *channel, batch *receiveBatch, now tick) {
	for total, more := 0, true; more && total < maxDatagramsPerTick; {
		var datagrams []datagram
		datagrams, more = c.socket.receive(batch)
		total += len(datagrams)
		for i := range datagrams {
			if !l.handleDatagram(c, &datagrams[i], now) {
				l.rejected++
				l.engine.counters.rejected.Add(1)
			}
		}
	}
}

// handleDatagram demultiplexes a datagram (RFC 7983 §7). It returns false to count it as rejected.
func (l *Leg) handleDatagram(c *channel, d *datagram, now tick) bool {
	if parked := l.forks.findOwner(c, d); parked != nil {
		parked.maintainKeys(d.data)
		return false
	}
	if !c.acceptsSource(d.source, &l.cfg, now) {
		return false
	}
	switch udp.Classify(d.data) {
	case udp.KindSTUN: // a NAT keepalive
		if l.carried != nil && c.symmetric && !c.source.IsValid() { // an endpoint without a camera may send nothing else
			c.destination = d.source
		}
		return true
	case udp.KindDTLS:
		if c.association == nil || d.source != c.signaled && c.association.awaitsSignaledPeer() {
			return false
		}
		if c.srtp == nil { // afterwards only authenticated packets move the latch
			c.latchSource(d.source, now)
		}
		_, err := c.association.Write(d.data, nil)
		return err == nil
	case udp.KindRTP:
		if !l.handlePacket(c, d, now) {
			return false
		}
		l.idleTicks, l.hadMedia = 0, true
		return true
	}
	return false
}

func (l *Leg) handlePacket(c *channel, d *datagram, now tick) bool {
	packet, isRTCP, a := d.data, rtp.IsRTCP(d.data), l.negotiator.current
	if c.encrypted {
		if c.srtp == nil || len(packet) < rtp.FixedHeaderLen {
			return false
		}
		var err error
		if packet, err = c.srtp.unprotect(packet, isRTCP); err != nil {
			return false
		}
	}
	if l.carried != nil {
		return l.carried.handlePacket(c, packet, d, now)
	}
	if isRTCP {
		if !l.reporter.handleReport(packet, l.sender.ssrc, d.arrivedNs) {
			return false
		}
		if c == &l.rtcp || a.rtcpMux {
			c.latchSource(d.source, now)
		}
		return true
	}
	var h rtp.Header
	if c != &l.rtp || !h.Parse(packet) {
		return false
	}
	f, known := findFormat(a.formats, h.PayloadType)
	padding := rtp.PaddingLen(packet, &h)
	if padding < 0 || !known && h.PayloadType != comfortNoisePayloadType && h.HeaderLen+padding < len(packet) {
		return false
	}
	c.latchSource(d.source, now)
	l.engine.counters.received.Add(1)
	p := receivedPacket{header: h, format: f, payload: packet[h.HeaderLen : len(packet)-padding], arrivedNs: d.arrivedNs}
	if digit := l.receiver.handlePacket(&p, l.sampleRate, now); digit != 0 {
		l.emitEvent(Event{Kind: EventDigit, Digit: digit})
	}
	return true
}

func (l *Leg) sendFrame(w *worker, pcm []int16, shared *codec.SharedStream, now tick) {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.negotiator.current
	if l.closed || a == nil {
		return
	}
	l.sender.advanceClock(now, a.audio.clockRate)
	if a.direction.send && l.rtp.canSend() && !l.sender.sendEvent(&l.rtp, w.packet[:0], a) {
		for part := range defaultPacketMs / a.packetMs {
			if l.sender.sendAudio(&l.rtp, w, a, part, pcm, shared) {
				l.engine.counters.sent.Add(1)
			} else {
				l.engine.counters.sendErrors.Add(1)
			}
		}
	}
	if l.reporter.isReportDue(now) {
		l.sendReport(false)
	}
}
