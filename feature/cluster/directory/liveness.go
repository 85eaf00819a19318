package directory

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	heartbeatInterval = time.Second
	// deadAfterPolls is how many consecutive polls must find a heartbeat unchanged. Counting polls
	// needs no common clock, and a database outage kills no node.
	deadAfterPolls = 3
)

var (
	writeBeat  = Domain.Query(`INSERT INTO node_heartbeat (node, beat) VALUES (?, ?) ON CONFLICT (node) DO UPDATE SET beat = excluded.beat`)
	readBeats  = Domain.Query(`SELECT node, beat FROM node_heartbeat`)
	readBeat   = Domain.Query(`SELECT beat FROM node_heartbeat WHERE node = ?`)
	deleteBeat = Domain.Query(`DELETE FROM node_heartbeat WHERE node = ? AND beat = ?`)
)

// liveness distinguishes a dead node from one that is only unreachable, by the heartbeats that all
// nodes write to the database.
type liveness struct {
	self node.ID
	db   Database
	// piggyback is Config.ExchangeHeartbeats.
	piggyback func(ctx context.Context, beat int64) (map[node.ID]int64, error)

	mu    sync.Mutex
	polls int // consecutive successful ones
	beats map[node.ID]heartbeat
}

type heartbeat struct {
	node      node.ID
	value     int64
	unchanged int       // consecutive polls
	changedAt time.Time // zero until a change has been seen
}

// exchangeRows writes this node's heartbeat and reads those of the others.
func (l *liveness) exchangeRows(ctx context.Context) (all []heartbeat, err error) {
	if l.piggyback != nil && l.db.Available() {
		bounded, cancel := context.WithTimeout(ctx, heartbeatInterval)
		defer cancel()
		if beats, err := l.piggyback(bounded, store.Micros(time.Now())); err == nil {
			for id, value := range beats {
				all = append(all, heartbeat{node: id, value: value})
			}
			return all, nil
		}
	}
	err = l.db.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(writeBeat, string(l.self), store.Micros(time.Now()))
		return err
	})
	if err == nil {
		err = l.db.View(ctx, func(tx *store.Tx) (err error) {
			all, err = store.All(tx, readBeats, nil, func(r store.Row) (h heartbeat, err error) {
				err = r.Scan(&h.node, &h.value)
				return h, err
			})
			return err
		})
	}
	return all, err
}

// exchange is one poll.
func (l *liveness) exchange(ctx context.Context) {
	started := time.Now()
	all, err := l.exchangeRows(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil || time.Since(started) > heartbeatInterval { // the other nodes may have been held up too
		l.polls = 0
	}
	if err != nil {
		return
	}
	beats := make(map[node.ID]heartbeat, len(all))
	for _, h := range all {
		switch old, known := l.beats[h.node]; {
		case known && old.value == h.value:
			h.unchanged, h.changedAt = min(old.unchanged+1, l.polls), old.changedAt
		case known:
			h.changedAt = time.Now()
		}
		beats[h.node] = h
	}
	l.polls, l.beats = l.polls+1, beats
}

// findDead returns the last heartbeat of a node, 0 if it has none, and whether the node is dead.
func (l *liveness) findDead(id node.ID) (last int64, dead bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	h, known := l.beats[id]
	return h.value, l.polls > deadAfterPolls && (!known || h.unchanged >= deadAfterPolls)
}

func (l *liveness) dead(id node.ID) bool {
	_, dead := l.findDead(id)
	return dead
}

// confirmDead reports whether a node is dead and has not come back since the last poll.
func (l *liveness) confirmDead(tx *store.Tx, id node.ID) (bool, error) {
	last, dead := l.findDead(id)
	if !dead {
		return false, nil
	}
	var current int64
	if err := tx.One(readBeat, []any{string(id)}, &current); err != nil && !errors.Is(err, store.ErrNone) {
		return false, err
	}
	return current == last, nil
}

// beatsSince reports whether a node is running and has been seen to after the given time.
func (l *liveness) beatsSince(id node.ID, t time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	h := l.beats[id]
	return h.changedAt.After(t) && h.unchanged < deadAfterPolls
}

// settled reports whether every running node has had the chance to report its meetings since this
// node or the database started.
func (l *liveness) settled(connected func(node.ID) bool) bool {
	l.mu.Lock()
	polls, beats := l.polls, l.beats
	l.mu.Unlock()
	for id := range beats {
		if id != l.self && !connected(id) {
			return polls > deadAfterPolls
		}
	}
	return polls > 0
}

// forget deletes the heartbeats of nodes that are gone. A node without one counts as dead.
func (l *liveness) forget(ctx context.Context, gone func(node.ID) bool) {
	l.mu.Lock()
	beats := l.beats
	l.mu.Unlock()
	for id, h := range beats {
		if id != l.self && gone(id) {
			_ = l.db.Update(ctx, func(tx *store.Tx) error { // the next sweep tries again
				_, err := tx.Exec(deleteBeat, string(id), h.value)
				return err
			})
		}
	}
}
