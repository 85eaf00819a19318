// Package tickets shares the keys of TLS session tickets (RFC 8446 §4.6.1) between nodes, so that the
// clients of a lost node resume their sessions on any other.
//
// Each process encrypts with a random key of its own. Keys exist only in memory and only for a day,
// so a disk or a backup decrypts no ticket.
package tickets

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/cadence"
)

const (
	rotationInterval = 12 * time.Hour
	keyLifetime      = 2 * rotationInterval
	// maxKeys bounds the cost of a ticket that no key decrypts.
	maxKeys = 128
	// reviewInterval is the time between checks for processes that lack this one's key.
	reviewInterval = 2 * time.Second
)

// Key encrypts session tickets.
type Key = [32]byte

type datedKey struct {
	key   Key
	added time.Time
}

// Keys holds this process's ticket key and those of the others. The zero value is ready.
type Keys struct {
	codec tls.Config

	mu     sync.Mutex
	own    datedKey
	others []datedKey // newest first, including this process's previous key
}

// Configure makes a server use the keys.
func (k *Keys) Configure(server *tls.Config) {
	k.refresh()
	server.WrapSession, server.UnwrapSession = k.codec.EncryptTicket, k.codec.DecryptTicket
}

// Add accepts the tickets of another process.
func (k *Keys) Add(key Key) {
	k.mu.Lock()
	if !slices.ContainsFunc(k.others, func(d datedKey) bool { return d.key == key }) {
		k.others = slices.Insert(k.others, 0, datedKey{key, time.Now()})
	}
	k.mu.Unlock()
	k.refresh()
}

// refresh rotates and expires keys, and returns this process's.
func (k *Keys) refresh() Key {
	k.mu.Lock()
	defer k.mu.Unlock()
	if time.Since(k.own.added) >= rotationInterval {
		k.others = slices.Insert(k.others, 0, k.own)
		k.own.added = time.Now()
		rand.Read(k.own.key[:])
	}
	k.others = slices.DeleteFunc(k.others[:min(len(k.others), maxKeys)], func(d datedKey) bool { return time.Since(d.added) >= keyLifetime })
	keys := []Key{k.own.key}
	for _, d := range k.others {
		keys = append(keys, d.key)
	}
	k.codec.SetSessionTicketKeys(keys)
	return k.own.key
}

// Distribute sends each of this process's keys once to each process of peers, until the context ends.
func (k *Keys) Distribute(ctx context.Context, peers func() []node.Info, send func(context.Context, node.ID, Key) error) {
	type delivery struct {
		incarnation uint64
		key         Key
	}
	for delivered := map[node.ID]delivery{}; cadence.Await(ctx, reviewInterval); {
		key := k.refresh()
		for _, peer := range peers() {
			if due := (delivery{peer.Incarnation, key}); delivered[peer.ID] != due {
				attempt, cancel := context.WithTimeout(ctx, reviewInterval)
				if send(attempt, peer.ID, key) == nil {
					delivered[peer.ID] = due
				}
				cancel()
			}
		}
	}
}
