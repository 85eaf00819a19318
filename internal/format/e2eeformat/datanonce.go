package e2eeformat

import (
	"crypto/sha256"
	"encoding/binary"
	"strings"
)

// Route is the start of a data message's nonce, by which the server selects the receiver without
// decrypting the message (docs/reference/e2ee-protocol.md#data-messages).
type Route uint32

// Everyone is the route of a message without a recipient.
const Everyone Route = 0

// The labels of the data channels whose messages have routes start with these.
const (
	RoutedReliable = "sotto.reliable.1/routed/"
	RoutedLossy    = "sotto.lossy.1/routed/"
)

// DeriveRoute returns the route to a participant, or Everyone for "".
func DeriveRoute(participant string) Route {
	if participant == "" {
		return Everyone
	}
	digest := sha256.Sum256([]byte(participant))
	return Route(binary.BigEndian.Uint32(digest[:]) | 1<<31)
}

// NewDataNonce returns the nonce of a data message. The sender's leaf and its sequence number make it
// unique in an epoch (NIST SP 800-38D §8.2.1).
func NewDataNonce(route Route, leaf uint32, sequence uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, uint32(route)), uint64(leaf)<<48|sequence)
}

// ReadRoute returns the route of a message on the channel with a label, and whether it has one.
func ReadRoute(label string, message []byte) (_ Route, ok bool) {
	const offset = 4 // after the epoch
	if len(message) < offset+4 || !strings.HasPrefix(label, RoutedReliable) && !strings.HasPrefix(label, RoutedLossy) {
		return Everyone, false
	}
	return Route(binary.BigEndian.Uint32(message[offset:])), true
}
