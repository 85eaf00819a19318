package srtp

import "github.com/sotto-edge/sotto/internal/system/prefetch"

// ListMemory adds to a list the memory that c reads for every RTP packet. c may be nil.
func ListMemory(l *prefetch.List, c *Context) {
	if c == nil {
		return
	}
	if c.role == Sender {
		prefetch.AddFields(l, &c.role, &c.stopped)
	} else {
		prefetch.Add(l, c)
	}
	if g, ok := c.t.(*gcm); ok {
		prefetch.AddFields(l, &g.rtp.aead, &g.rtp.nonce)
		prefetch.AddPointee(l, g.rtp.aead)
	} else {
		prefetch.AddPointee(l, c.t)
	}
}
