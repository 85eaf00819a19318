package directory

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// checkPartition reports whether a room's row names a node that is running but disconnected. No
// takeover is to be expected then. If there is no row, the meetings that such nodes last announced in
// the room have ended, and are forgotten.
func (d *Directory) checkPartition(ctx context.Context, room string) bool {
	var separated []node.ID
	for _, n := range d.cfg.Members.List() {
		if since, silent := d.table.findSilence(n.ID); silent && d.liveness.beatsSince(n.ID, since.Add(takeoverGrace)) {
			separated = append(separated, n.ID)
		}
	}
	if len(separated) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, recheckInterval)
	defer cancel()
	var r row
	err := d.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		r, err = readRow(tx, room)
		return err
	})
	if errors.Is(err, ErrNoMeeting) {
		d.table.forgetClaims(room, separated)
	}
	return err == nil && slices.Contains(separated, r.node)
}

// findSilence reports whether another node is disconnected, and when it was last heard.
func (t *table) findSilence(id node.ID) (since time.Time, silent bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p, ok := t.peers[id]; ok {
		return p.disconnectedAt.Add(-p.silence), !p.connected
	}
	return t.createdAt, id != t.self
}

// forgetClaims removes the claims to a room of those nodes that are still disconnected.
func (t *table) forgetClaims(room string, nodes []node.ID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.claims[room] = slices.DeleteFunc(t.claims[room], func(c claim) bool {
		return slices.Contains(nodes, c.node) && !t.peers[c.node].connected
	})
}
