package autocert

import (
	"context"

	"github.com/caddyserver/certmagic"
)

// fileStorage keeps the ACME state of a single node. Only one process at a time issues
// certificates in a data directory, so it needs no locks and cannot leave stale ones.
type fileStorage struct{ certmagic.Storage }

// Lock implements certmagic.Locker.
func (fileStorage) Lock(context.Context, string) error { return nil }

// Unlock implements certmagic.Locker.
func (fileStorage) Unlock(context.Context, string) error { return nil }
