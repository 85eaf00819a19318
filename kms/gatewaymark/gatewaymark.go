// Package gatewaymark lets a KMS recognize the sessions that the API gateway opens as a user's device.
//
// The gateway connects with a context from [MarkContext]. The mark is its own statement: a modified
// gateway could omit it, as any device of the user could pass on what it reads.
package gatewaymark

import (
	"context"
	"strings"
)

const prefix = "gateway-"

type contextKey struct{}

// MarkContext returns a context with which messaging.Connect marks its KMS session.
func MarkContext(ctx context.Context) context.Context {
	return context.WithValue(ctx, contextKey{}, true)
}

// NameClient returns the client ID of a device at the KMS.
func NameClient(ctx context.Context, device string) string {
	if ctx.Value(contextKey{}) != nil {
		return prefix + device
	}
	return device
}

// IsMarked reports whether a client ID is the gateway's.
func IsMarked(client string) bool { return strings.HasPrefix(client, prefix) }
