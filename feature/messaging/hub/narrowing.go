package hub

import (
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

const (
	// maxForwardedRecipients is the number above which another node is sent only its connected accounts.
	maxForwardedRecipients = 1000
	// presenceLag bounds the delay of a node's presence. After a longer one, it sends a snapshot.
	presenceLag = 3 * postTimeout
)

// narrowRecipients keeps each event of a large space from carrying the member list to another node.
// connected is the presence that the node has reported, or nil.
func (p *peer) narrowRecipients(d delivery, connected map[string]presence) delivery {
	if len(d.Recipients) <= maxForwardedRecipients || connected == nil {
		return d
	}
	all := d.Recipients
	d.Recipients, p.narrowedAt = nil, time.Now()
	for _, account := range all {
		if _, ok := connected[account]; ok {
			d.Recipients = append(d.Recipients, account)
		}
	}
	return d
}

// resyncArrivals tells the accounts that a batch reports as newly connected to catch up, if
// narrowRecipients may have omitted them while the report was on its way.
func (p *peer) resyncArrivals(b batch, connected map[string]presence) {
	if p.narrowedAt.IsZero() || !b.Resync && time.Since(p.narrowedAt) > presenceLag {
		return
	}
	var arrivals []string
	for account, state := range b.Presence {
		if _, known := connected[account]; !known && state != wire.Offline {
			arrivals = append(arrivals, account)
		}
	}
	if len(arrivals) > 0 {
		p.enqueue(delivery{Recipients: arrivals, Frame: encode(wire.Event{Type: wire.TypeResync})})
	}
}
