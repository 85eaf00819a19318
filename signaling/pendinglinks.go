package signaling

import "github.com/sotto-edge/sotto/internal/net/ratelimit"

// pendingLinks counts the links that have not joined yet, in total and by source. Service.mu guards it.
type pendingLinks struct {
	total   int
	sources ratelimit.Shares
}

// hasRoom reports whether a new link is within the limit and within its source's share of it.
func (p *pendingLinks) hasRoom(l *Link, limit int) bool {
	return p.total < limit && !p.sources.OverShare(l.from, limit-p.total)
}

func (p *pendingLinks) addLink(l *Link) {
	p.total++
	p.sources.Acquire(l.from)
}

// removeLink may be called more than once.
func (p *pendingLinks) removeLink(l *Link) {
	if !l.known {
		l.known = true
		p.total--
		p.sources.Release(l.from)
	}
}
