package gossip

import (
	"bytes"
	"slices"
	"sync"

	"github.com/hashicorp/memberlist"

	"github.com/sotto-edge/sotto/feature/cluster/roster"
)

// keyring mirrors the roster's gossip keys into memberlist.
type keyring struct {
	mu   sync.Mutex
	ring memberlist.Keyring
}

// install ignores errors: the roster has validated the keys.
func (k *keyring) install(f *roster.File) {
	k.mu.Lock()
	defer k.mu.Unlock()
	want := f.State().Keyring.Keys
	if slices.EqualFunc(want, k.ring.GetKeys(), bytes.Equal) {
		return
	}
	_ = k.ring.AddKey(want[0])
	_ = k.ring.UseKey(want[0])
	// RemoveKey shifts the slice that the receiver is reading, unless it removes the last key.
	for _, key := range slices.Backward(k.ring.GetKeys()[1:]) {
		_ = k.ring.RemoveKey(key)
	}
	for _, key := range want[1:] {
		_ = k.ring.AddKey(key)
	}
}
