package srtp

import "github.com/sotto-edge/sotto/internal/prefetch"

// ListMemory adds to a list the memory that c reads for every RTP packet. c may be nil.
func ListMemory(l *prefetch.List, c *Context) {
	if c == nil {
		return
	}
	prefetch.Add(l, c)
	prefetch.AddPointee(l, c.t)
	if g, ok := c.t.(*gcm); ok {
		prefetch.Add(l, g.rtp)
		prefetch.AddPointee(l, g.rtp.aead)
	}
}
