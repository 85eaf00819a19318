package node

import (
	"context"

	"github.com/sotto-edge/sotto/signaling/entrynode"
)

// WithEntry returns a context for a client request that the node id has proxied to this one.
func WithEntry(ctx context.Context, id ID) context.Context {
	return entrynode.NewContext(ctx, string(id))
}

// Entry returns the node to which the client of a request is connected, or "" if it is this one.
func Entry(ctx context.Context) ID { return ID(entrynode.FromContext(ctx)) }
