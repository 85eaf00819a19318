// Package gatewaymark lets a KMS recognize the sessions that the API gateway opens as a user's device.
//
// The gateway sets messaging.Config.Gateway. The mark is its own statement: a modified
// gateway could omit it, as any device of the user could pass on what it reads.
package gatewaymark

import (
	"strings"
)

const prefix = "gateway-"

// NameClient returns the client ID with which the gateway acts as a device at the KMS.
func NameClient(device string) string { return prefix + device }

// IsMarked reports whether a client ID is the gateway's.
func IsMarked(client string) bool { return strings.HasPrefix(client, prefix) }
