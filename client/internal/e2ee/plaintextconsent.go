package e2ee

import "errors"

// ErrNoConsent means that the application has not agreed to the current fallback.
var ErrNoConsent = errors.New("client: not sent, because the meeting is not end-to-end encrypted; to send plaintext, call AllowPlaintext or set Config.Plaintext")

// PlaintextConsent is the application's agreement to one fallback. Without Require it agrees to all.
type PlaintextConsent struct {
	session *Session // whose lock guards the other fields

	asks   bool
	needed bool // a fallback is announced, or has not ended yet
	agreed bool
}

func (c *PlaintextConsent) setNeeded(needed bool) { c.needed, c.agreed = needed, c.agreed && needed }

func (c *PlaintextConsent) isAwaited() bool { return c.asks && c.needed && !c.agreed }

// Require makes the session send nothing in a fallback until Agree. Call it before Session.Start.
func (c *PlaintextConsent) Require() { c.asks = true }

// Agree allows plaintext for the current fallback, if there is one.
func (c *PlaintextConsent) Agree() {
	c.session.mu.Lock()
	defer c.session.mu.Unlock()
	if c.isAwaited() && !c.session.closed {
		c.agreed = true
		c.session.publish()
	}
}
