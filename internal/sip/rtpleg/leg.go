package rtpleg

import "errors"

// Leg is the RTP session of one call. It is safe for concurrent use.
type Leg struct{}

// Offer returns an SDP offer. Pass the peer's answer to Accept.
func (l *Leg) Offer() ([]byte, error) { return nil, errors.ErrUnsupported }

// Answer applies an SDP offer and returns the answer. Media starts at once.
func (l *Leg) Answer(offer []byte) ([]byte, error) { return nil, errors.ErrUnsupported }

// Accept applies the answer to the last Offer. It may be called again for the same offer, as when a
// 200 response follows early media.
func (l *Leg) Accept(answer []byte) error { return errors.ErrUnsupported }

// SampleRate returns 8000 or 16000, or 0 until the first Answer or Accept has succeeded.
func (l *Leg) SampleRate() int { return 0 }

// SetProcessor replaces the processor. When it returns, the previous one is no longer called. With
// nil, the leg sends silence.
func (l *Leg) SetProcessor(p Processor) {}

// Events returns the channel of the leg's events. It is never closed.
func (l *Leg) Events() <-chan Event { return nil }

// Stats returns the call's statistics. It may be called after Close.
func (l *Leg) Stats() Stats { return Stats{} }

// State returns the value for Config.Resume.
func (l *Leg) State() State { return State{} }

// Close stops the media and releases the ports. When it returns, the processor is no longer called.
func (l *Leg) Close() {}
