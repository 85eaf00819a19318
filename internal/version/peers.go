package version

import (
	"errors"
	"fmt"
)

// OldestPeer is the oldest release that a node, a service or a federated installation may run.
const OldestPeer = "1.2.0"

// ErrOutdated is in each error of [RefusePeer].
var ErrOutdated = errors.New("older than version " + OldestPeer + "; upgrade it")

// RefusePeer returns the refusal of a peer, such as "the KMS", that is older than OldestPeer.
func RefusePeer(peer string) error { return fmt.Errorf("%s is %w", peer, ErrOutdated) }

// CheckPeer refuses a peer that has reported a version before OldestPeer.
func CheckPeer(peer, reported string) error {
	if Compare(reported, OldestPeer) < 0 {
		return RefusePeer(peer)
	}
	return nil
}
