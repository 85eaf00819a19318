package rtpleg

import (
	"encoding/binary"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/internal/media/rtp"
)

const (
	// DigitDuration is the length of a key press that SendDigit sends.
	DigitDuration = 120 * time.Millisecond

	digitTicks = int(DigitDuration / codec.FrameDuration)
	// digitPackets includes two repetitions of the final packet (RFC 4733 §2.5.1.4).
	digitPackets = digitTicks + 2
	// digitPauseTicks is the least audio between two key presses.
	digitPauseTicks = 3
	digitVolume     = 10 // -dBm0
)

// dtmfSender holds the key presses that a leg has yet to send.
type dtmfSender struct {
	codes     []byte
	ticks     int    // since codes[0] began
	timestamp uint32 // of that beginning
}

// HasTelephoneEvents reports whether the peer has agreed to RFC 4733.
func (l *Leg) HasTelephoneEvents() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, ok := l.negotiator.current.findEventFormat()
	return ok
}

// SendDigit queues one of "0123456789*#ABCD" as an RFC 4733 event. It reports false if it cannot.
func (l *Leg) SendDigit(digit byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	code := strings.IndexByte(dtmfDigits, digit)
	if _, ok := l.negotiator.current.findEventFormat(); !ok || code < 0 {
		return false
	}
	l.sender.dtmf.codes = append(l.sender.dtmf.codes, byte(code))
	return true
}

// findEventFormat returns the peer's format of telephone events. The agreement may be nil.
func (a *agreement) findEventFormat() (format, bool) {
	if a == nil {
		return format{}, false
	}
	return a.event, a.event != format{}
}

// sendEvent sends the next packet of a key press. It reports false if the tick is free for audio.
func (s *sender) sendEvent(c *channel, buffer []byte, a *agreement) bool {
	d := &s.dtmf
	if len(d.codes) == 0 {
		return false
	}
	f, ok := a.findEventFormat()
	if d.ticks++; d.ticks > digitPackets || !ok {
		if d.ticks == digitPackets+digitPauseTicks {
			d.codes, d.ticks = d.codes[1:], 0
		}
		return false
	}
	flags := byte(digitVolume)
	if d.ticks == 1 {
		d.timestamp = s.timestamp
	} else if d.ticks >= digitTicks {
		flags |= eventEndBit
	}
	packet := append(rtp.AppendHeader(buffer, d.ticks == 1, f.payloadType, s.sequence, d.timestamp, s.ssrc, false), d.codes[0], flags)
	packet = binary.BigEndian.AppendUint16(packet, uint16(min(d.ticks, digitTicks)*f.clockRate/codec.FramesPerSecond))
	if s.sequence++; c.sendPacket(packet, false) {
		s.total++
		s.packets++
		s.octets += uint32(len(packet) - rtp.FixedHeaderLen)
	}
	return true
}
