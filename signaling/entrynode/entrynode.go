// Package entrynode passes the node of a cluster to which a client is connected from the proxy to signaling.
package entrynode

import "context"

type key struct{}

// NewContext returns a context for a client's request that another node has proxied to this one.
func NewContext(ctx context.Context, node string) context.Context {
	return context.WithValue(ctx, key{}, node)
}

// FromContext returns the node to which the client of a request is connected, or "" if it is this one.
func FromContext(ctx context.Context) string {
	node, _ := ctx.Value(key{}).(string)
	return node
}
