package handshake

import (
	"slices"

	"github.com/sotto-edge/sotto/sfu/transport"
)

// Transfer moves the associations of sessions to another Pool and reports whether it did. It moves
// none if one is still in its handshake. Records that are posted but not yet sent are lost. Only one
// Transfer may run at a time.
func (p *Pool) Transfer(ids []transport.SessionID, to *Pool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	to.mu.Lock()
	defer to.mu.Unlock()
	if to.closed || slices.ContainsFunc(ids, func(id transport.SessionID) bool { return p.associations[id] != nil }) {
		return false
	}
	for _, id := range ids {
		if k := p.parked[id]; k != nil {
			to.parked[id] = k
			delete(p.parked, id)
		}
		if c := p.data[id]; c != nil {
			if to.data == nil {
				to.data = make(map[transport.SessionID]*dataConn)
			}
			to.data[id] = c
			delete(p.data, id)
			c.pool.Store(to)
		}
	}
	return true
}

// lockPool locks and returns the Pool that has the connection.
func (c *dataConn) lockPool() *Pool {
	for {
		p := c.pool.Load()
		if p.mu.Lock(); c.pool.Load() == p {
			return p
		}
		p.mu.Unlock()
	}
}
