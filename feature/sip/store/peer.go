package store

import (
	"context"
	"crypto/cipher"
	"encoding/json"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	db "github.com/sotto-edge/sotto/internal/storage/store"
)

// peerPrefix is followed by a Lease.Owner in the names of shared values.
const peerPrefix = "peers/"

// Peer is a gateway that shares the database.
type Peer struct {
	Owner string
	URIs  []string // of its SIP listener, to try in order
}

// PeerTable lets the gateways of a database find and authenticate each other.
type PeerTable struct {
	db    *connection
	aead  cipher.AEAD
	owner string

	former string
	site   atomic.Pointer[[]Peer]
}

// Self returns the Peer.Owner of this process.
func (t *PeerTable) Self() string { return t.owner }

// Publish stores the URIs of this gateway, and deletes those of gateways without a lease.
func (t *PeerTable) Publish(ctx context.Context, uris []string) error {
	text, _ := json.Marshal(uris) // cannot fail
	return t.db.Update(ctx, func(tx *db.Tx) error {
		orphans, err := listOrphans(tx, peerPrefix, t.owner)
		if err != nil {
			return err
		}
		for _, owner := range orphans {
			if _, err := sharedstate.Delete(tx, peerPrefix+owner); err != nil {
				return err
			}
		}
		return sharedstate.Put(tx, peerPrefix+t.owner, t.Seal(peerPrefix+t.owner, text), time.Time{})
	})
}

// Read returns what the owners have published, in their order. An owner may have published nothing.
func (t *PeerTable) Read(ctx context.Context, owners []string) ([]Peer, error) {
	peers := make([]Peer, len(owners))
	err := t.db.View(ctx, func(tx *db.Tx) error {
		for i, owner := range owners {
			var sealed []byte
			if _, err := sharedstate.Get(tx, peerPrefix+owner, time.Time{}, &sealed); err != nil {
				return err
			}
			peers[i].Owner = owner
			if text, err := t.Open(peerPrefix+owner, sealed); err == nil {
				_ = json.Unmarshal(text, &peers[i].URIs) // written by Publish
			}
		}
		return nil
	})
	if err == nil {
		t.rememberSite(peers)
	}
	return peers, err
}

// Seal encrypts a message for the gateways of this database, and binds it to a label.
func (t *PeerTable) Seal(label string, message []byte) []byte {
	return t.aead.Seal(nil, nil, message, labelPeerMessage(label))
}

// Open reverses Seal.
func (t *PeerTable) Open(label string, sealed []byte) ([]byte, error) {
	return t.aead.Open(nil, nil, sealed, labelPeerMessage(label))
}

func labelPeerMessage(label string) []byte { return []byte("peer\x00" + label) }
