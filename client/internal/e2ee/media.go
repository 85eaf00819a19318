package e2ee

import (
	"errors"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Single bad frames are only dropped. An alarm needs a pattern that packet loss, a change of keys
// or a rebound slot does not produce.
const (
	patternWindow      = 10 * time.Second
	forgedInWindow     = 3
	replayedInWindow   = 10
	swappedAfter       = 3 * time.Second
	undecryptableAfter = 30 * time.Second
	// repeatGrace follows the start of a stream or a repeated key frame, where the node's key frame
	// cache repeats frames.
	repeatGrace = 2 * time.Second
)

var sources = [...]wire.Source{
	frame.Microphone: wire.Microphone, frame.Camera: wire.Camera, frame.Screen: wire.Screen, frame.ScreenAudio: wire.ScreenAudio,
}

// An Encryptor protects the frames of one track. One goroutine uses it at a time.
type Encryptor struct {
	session *Session
	sender  *frame.Sender
}

// NewEncryptor returns an Encryptor, or nil for an unknown source.
func NewEncryptor(s *Session, source wire.Source) *Encryptor {
	for number, name := range sources {
		if name == source {
			return &Encryptor{s, frame.NewSender(&s.ring, frame.Source(number))}
		}
	}
	return nil
}

// Encrypt returns the frame to send, or nil while the client may send nothing.
func (e *Encryptor) Encrypt(codec frame.Codec, data []byte) ([]byte, error) {
	mode := e.session.media.Load()
	switch {
	case mode.sendsPlaintext:
		return data, nil
	case mode.sendEpoch == 0:
		return nil, nil
	}
	out, err := e.sender.Encrypt(uint64(mode.sendEpoch), codec, 0, data)
	if errors.Is(err, frame.ErrUnknownKey) { // erased since the mode was read
		return nil, nil
	}
	return out, err
}

// AwaitsConsent reports whether Encrypt drops frames until PlaintextConsent.Agree.
func (e *Encryptor) AwaitsConsent() bool { return e.session.media.Load().awaitsConsent }

// Origin is the sender of a frame.
type Origin struct {
	Participant string
	Source      wire.Source
}

// A Decryptor checks the frames of one stream. One goroutine uses it at a time.
type Decryptor struct {
	session *Session
	claimed Origin // by the node; its Source may be unknown
	online  func() bool

	forged, replayed          []time.Time
	repeatsExcusedUntil       time.Time
	swappedSince, failedSince time.Time
	lastArrival               time.Time
}

// NewDecryptor returns a Decryptor for a stream that the node attributes to claimed. It raises no
// alarm unless online reports that signaling is connected, since slots and keys may be out of date.
func NewDecryptor(s *Session, claimed Origin, online func() bool) *Decryptor {
	return &Decryptor{session: s, claimed: claimed, online: online}
}

// An Input is a received frame.
type Input struct {
	Codec     frame.Codec
	Data      []byte
	KeyFrame  bool
	Redundant bool // a RED block, whose failure is no evidence
	Arrived   time.Time
}

// Decrypt returns nil for a frame that must be dropped. A plaintext frame has the claimed origin.
func (d *Decryptor) Decrypt(in Input) (data []byte, origin Origin, encrypted bool) {
	data, from, err := d.session.ring.Decrypt(in.Codec, in.Data)
	switch {
	case err == nil:
		origin, encrypted = Origin{from.Participant, sources[from.Source]}, true
	case !errors.Is(err, frame.ErrRepeated) && d.session.media.Load().acceptsPlaintext(in.Arrived):
		data, origin, err = in.Data, d.claimed, nil
	}
	if in.Redundant {
		return data, origin, encrypted
	}
	if alarm := d.observe(in, origin, err); alarm != nil && d.online() {
		d.session.mu.Lock()
		defer d.session.mu.Unlock()
		if alarm.Kind != AlarmUndecryptable || d.isSenderConnected() {
			d.session.raiseAlarm(alarm)
		}
	}
	return data, origin, encrypted
}

// isSenderConnected is false for a participant without signaling, who cannot follow a change of keys.
func (d *Decryptor) isSenderConnected() (connected bool) {
	d.session.owner.ViewRoster(func(roster []wire.Participant, _ bool) {
		connected = !slices.ContainsFunc(roster, func(p wire.Participant) bool { return p.ID == d.claimed.Participant && !p.Connected })
	})
	return connected
}

// observe returns the alarm that is due after a frame, if any.
func (d *Decryptor) observe(in Input, origin Origin, err error) *Alarm {
	now := in.Arrived
	if d.lastArrival.IsZero() || in.KeyFrame && errors.Is(err, frame.ErrRepeated) {
		d.repeatsExcusedUntil = now.Add(repeatGrace)
	}
	if now.Sub(d.lastArrival) > swappedAfter { // a pause is no evidence of a lasting fault
		d.swappedSince, d.failedSince = time.Time{}, time.Time{}
	}
	d.lastArrival = now
	swapped := err == nil && (origin.Participant != d.claimed.Participant || d.claimed.Source != "" && origin.Source != d.claimed.Source)
	swappedFor, failedFor := updateRun(&d.swappedSince, swapped, now), updateRun(&d.failedSince, err != nil, now)
	switch {
	case errors.Is(err, frame.ErrForged) && addToPattern(&d.forged, forgedInWindow, now):
		return &Alarm{AlarmTampered, d.claimed.Participant, "media frames fail authentication"}
	case errors.Is(err, frame.ErrRepeated) && now.After(d.repeatsExcusedUntil) && addToPattern(&d.replayed, replayedInWindow, now):
		return &Alarm{AlarmReplayed, d.claimed.Participant, "media frames arrive a second time"}
	case swappedFor >= swappedAfter:
		return &Alarm{AlarmSwapped, d.claimed.Participant, "the stream carries the media of another participant or source"}
	case failedFor >= undecryptableAfter:
		return &Alarm{AlarmUndecryptable, d.claimed.Participant, "media frames cannot be decrypted"}
	}
	return nil
}

// updateRun returns for how long a condition has held without interruption.
func updateRun(since *time.Time, holds bool, now time.Time) time.Duration {
	if !holds {
		*since = time.Time{}
		return 0
	}
	if since.IsZero() {
		*since = now
	}
	return now.Sub(*since)
}

// addToPattern records an occurrence and reports whether the last n fall within patternWindow.
func addToPattern(times *[]time.Time, n int, now time.Time) bool {
	*times = append(*times, now)
	*times = (*times)[max(0, len(*times)-n):]
	return len(*times) == n && now.Sub((*times)[0]) <= patternWindow
}
