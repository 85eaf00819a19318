package version

import (
	"errors"
	"fmt"
)

// ErrOutdated is in each error of [RefusePeer].
var ErrOutdated = errors.New("older than version " + OldestSupported + "; upgrade it")

// RefusePeer returns the refusal of a peer, such as "the KMS", that is older than OldestSupported.
func RefusePeer(peer string) error { return fmt.Errorf("%s is %w", peer, ErrOutdated) }

// CheckPeer refuses a peer that has reported a version before OldestSupported.
func CheckPeer(peer, reported string) error {
	if !IsSupported(reported) {
		return RefusePeer(peer)
	}
	return nil
}
