package keyring

import "github.com/sotto-edge/sotto/kms/wire"

// Cached reports whether a caller would get a key from memory during a database outage.
func (k *Keyring) Cached(who wire.Caller, uri wire.URI) bool {
	_, ok := k.cache.Get(k.ticket(who, uri), k.now())
	return ok
}
