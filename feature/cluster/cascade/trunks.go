package cascade

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/trunk"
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

	// After an in-place upgrade of the other node, its old process may answer for a moment longer.
	upgradeRetryInterval = 50 * time.Millisecond
	upgradeRetryTimeout  = 3 * time.Second
)

// trunkOffer is the only message of the trunk protocol. The dialing node sends its own first, and
// the accepting node answers once it has installed the connection's key.
type trunkOffer struct {
	MediaPort uint16
	MediaAddr netip.Addr `json:",omitzero"` // if the port is bound to one address
	Process   uint64
}

// trunkKeys maintains the keys of the trunks. The node that pulls tracks opens a link, both sides
// export a key from its TLS session, and the link is closed again.
type trunkKeys struct {
	media *Media

	mu      sync.Mutex
	sources map[node.ID]*trunkSource // maintain runs for each
	keys    map[keyOwner][]installedKey
}

type keyOwner struct {
	node   node.ID
	dialed bool
}

type installedKey struct {
	id uint32
	at time.Time
}

// trunkSource is a node from which tracks are pulled. The lock of trunkKeys guards its fields.
type trunkSource struct {
	changed   chan struct{} // capacity 1
	neededAt  time.Time
	process   uint64 // as last announced
	changedAt time.Time
}

// require keeps a key for pulling from a member's node while a conference has tracks of that node.
func (k *trunkKeys) require(m *sfu.Member) {
	k.mu.Lock()
	defer k.mu.Unlock()
	id := node.ID(m.Node)
	s := k.sources[id]
	if s == nil {
		s = &trunkSource{changed: make(chan struct{}, 1)}
		k.sources[id] = s
		k.media.spawn(func(ctx context.Context) { k.maintain(ctx, id, s) })
	}
	if s.neededAt = time.Now(); s.process != m.Process {
		s.process, s.changedAt = m.Process, s.neededAt
		notify(s.changed)
	}
}

func (k *trunkKeys) maintain(ctx context.Context, id node.ID, s *trunkSource) {
	var keyed trunkOffer
	var keyedAt time.Time
	log, down := k.media.log.With("node", id), false
	for {
		needed, unanswered := k.media.cascade.TrunkState(string(id))
		idle, replaced := k.reviewSource(id, needed, keyed.Process)
		if idle {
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
		if replaced || unanswered >= unansweredTimeout || time.Since(keyedAt) >= keyRotation {
			if offer, err := k.fetchKey(ctx, id); err == nil {
				keyed, keyedAt = offer, time.Now()
			} else {
				log.Debug("cascade: fetching a trunk key failed", "err", err)
			}
		}
		interval := trunkPollInterval
		if replaced {
			interval = upgradeRetryInterval
		}
		select {
		case <-s.changed:
		case <-time.After(interval):
		case <-ctx.Done():
			return
		}
	}
}

// reviewSource forgets a source that has long been idle, and reports whether it has just announced
// a process other than the one that issued the current key.
func (k *trunkKeys) reviewSource(id node.ID, needed bool, issuer uint64) (idle, replaced bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	s := k.sources[id]
	if needed {
		s.neededAt = time.Now()
	}
	if idle = time.Since(s.neededAt) > trunkIdleTimeout; idle {
		delete(k.sources, id)
	}
	return idle, s.process != issuer && time.Since(s.changedAt) < upgradeRetryTimeout
}

func (k *trunkKeys) fetchKey(ctx context.Context, id node.ID) (offer trunkOffer, err error) {
	conn, err := k.media.dial(ctx, id, trunkProtocol)
	if err != nil {
		return offer, err
	}
	defer conn.Close()
	if err := k.sendOffer(conn); err != nil {
		return offer, err
	}
	if err := readHandshake(conn, &offer); err != nil {
		return offer, err
	}
	return offer, k.installKey(conn, true, offer)
}

// serve gives another node a key for pulling from this one.
func (k *trunkKeys) serve(_ context.Context, conn *link.Conn) error {
	var offer trunkOffer
	if err := readHandshake(conn, &offer); err != nil {
		return err
	}
	if err := k.installKey(conn, false, offer); err != nil {
		return err
	}
	return k.sendOffer(conn)
}

func (k *trunkKeys) sendOffer(conn *link.Conn) error {
	local := k.media.Node.LocalAddr()
	offer := trunkOffer{MediaPort: local.Port(), Process: k.media.cascade.Process()}
	if !local.Addr().IsUnspecified() {
		offer.MediaAddr = local.Addr()
	}
	return writeHandshake(conn, offer)
}

func (k *trunkKeys) installKey(conn *link.Conn, dialed bool, offer trunkOffer) error {
	remote, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if err != nil {
		return err
	}
	addr := netip.AddrPortFrom(cmp.Or(offer.MediaAddr, remote.Addr()).Unmap(), offer.MediaPort)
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
	for run.Sleep(ctx, time.Minute) {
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
