package cascade

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/control/cluster/link"
	"github.com/sotto-edge/sotto/internal/control/cluster/node"
	"github.com/sotto-edge/sotto/internal/sfu/trunk"
)

const (
	// keyLabel is the label of the TLS exporter (RFC 8446 §7.5). It must never change.
	keyLabel = "EXPORTER-sotto-trunk-1"

	keyRotation = 10 * time.Minute
	keyLifetime = 3 * keyRotation
	keysPerNode = 3 // in each direction; older ones are removed

	// unansweredTimeout is how long pulls go unanswered before a new key is fetched. The other node
	// may have restarted and lost the current one.
	unansweredTimeout = time.Second
	trunkPollInterval = 500 * time.Millisecond
	trunkIdleTimeout  = time.Minute
)

// trunkOffer is the only message of the trunk protocol. The accepting node sends it once it has
// installed the connection's key.
type trunkOffer struct{ MediaPort uint16 }

// trunkKeys maintains the keys of the trunks. The node that pulls tracks opens a link, both sides
// export a key from its TLS session, and the link is closed again.
type trunkKeys struct {
	media *Media

	mu       sync.Mutex
	neededAt map[node.ID]time.Time // nodes for which maintain runs
	keys     map[keyOwner][]installedKey
}

type keyOwner struct {
	node   node.ID
	dialed bool
}

type installedKey struct {
	id uint32
	at time.Time
}

// require keeps a key for pulling from a node for as long as a conference has tracks of that node.
func (k *trunkKeys) require(id node.ID) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if _, running := k.neededAt[id]; !running {
		k.media.spawn(func(ctx context.Context) { k.maintain(ctx, id) })
	}
	k.neededAt[id] = time.Now()
}

func (k *trunkKeys) maintain(ctx context.Context, id node.ID) {
	var keyedAt time.Time
	log, down := k.media.log.With("node", id), false
	for {
		needed, unanswered := k.media.cascade.TrunkState(string(id))
		if k.releaseIfIdle(id, needed) {
			return
		}
		if unanswered >= unansweredTimeout && !down {
			down = true
			k.media.counters.trunkOutages.Add(1)
			log.Warn("cascade: trunk does not answer; check UDP between the nodes' media ports")
		} else if down && unanswered == 0 && time.Since(keyedAt) > 2*unansweredTimeout {
			down = false
			log.Info("cascade: trunk outage ended")
		}
		if unanswered >= unansweredTimeout || time.Since(keyedAt) >= keyRotation {
			if err := k.fetchKey(ctx, id); err == nil {
				keyedAt = time.Now()
			} else {
				log.Debug("cascade: fetching a trunk key failed", "err", err)
			}
		}
		if !wait(ctx, trunkPollInterval) {
			return
		}
	}
}

func (k *trunkKeys) releaseIfIdle(id node.ID, needed bool) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if needed {
		k.neededAt[id] = time.Now()
	}
	idle := time.Since(k.neededAt[id]) > trunkIdleTimeout
	if idle {
		delete(k.neededAt, id)
	}
	return idle
}

func (k *trunkKeys) fetchKey(ctx context.Context, id node.ID) error {
	conn, err := k.media.dial(ctx, id, trunkProtocol)
	if err != nil {
		return err
	}
	defer conn.Close()
	var offer trunkOffer
	if err := readHandshake(conn, &offer); err != nil {
		return err
	}
	remote, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if err != nil {
		return err
	}
	return k.installKey(conn, true, netip.AddrPortFrom(remote.Addr().Unmap(), offer.MediaPort))
}

// serve gives another node a key for pulling from this one.
func (k *trunkKeys) serve(_ context.Context, conn *link.Conn) error {
	if err := k.installKey(conn, false, netip.AddrPort{}); err != nil {
		return err
	}
	return writeHandshake(conn, trunkOffer{MediaPort: k.media.Node.LocalAddr().Port()})
}

func (k *trunkKeys) installKey(conn *link.Conn, dialed bool, addr netip.AddrPort) error {
	state := conn.ConnectionState()
	secret, err := state.ExportKeyingMaterial(keyLabel, nil, trunk.SecretSize)
	if err != nil {
		return fmt.Errorf("export the trunk key: %w", err)
	}
	key, source := trunk.NewKey([trunk.SecretSize]byte(secret), dialed), ""
	clear(secret)
	if dialed {
		source = string(conn.Peer())
	}
	if err := k.media.cascade.AddKey(key, source, addr); err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	owner := keyOwner{conn.Peer(), dialed}
	keys := append(k.keys[owner], installedKey{key.ID(), time.Now()})
	if len(keys) > keysPerNode {
		k.media.cascade.RemoveKey(keys[0].id)
		keys = keys[1:]
	}
	k.keys[owner] = keys
	return nil
}

// expireKeys removes old keys until ctx ends, so that a node that was removed from the cluster
// loses its trunks.
func (k *trunkKeys) expireKeys(ctx context.Context) {
	for wait(ctx, time.Minute) {
		k.mu.Lock()
		for owner, keys := range k.keys {
			k.keys[owner] = slices.DeleteFunc(keys, func(key installedKey) bool {
				expired := time.Since(key.at) > keyLifetime
				if expired {
					k.media.cascade.RemoveKey(key.id)
				}
				return expired
			})
		}
		k.mu.Unlock()
	}
}
