package issuer

import (
	"context"
	"time"
)

// A sign-in with the key of an open device replaces that device. The status list records this under
// prefixed device IDs, so a verifier that does not know them sees a sign-out.
const (
	ReplacedPrefix  = "replaced:"   // the device has a successor
	SignedOutPrefix = "signed-out:" // the last of its successors was signed out
)

// replacementTimeout limits the wait for the status list, after which a device counts as signed out.
const replacementTimeout = time.Second

// IsKeySignedOut reports whether a device has ended, and no later sign-in with its key continues it.
// It may wait briefly, because the revocation feed runs ahead of the status list.
func (s *Statuses) IsKeySignedOut(ctx context.Context, device string) bool {
	ended := s.Device(device) != DeviceActive
	if ended && !s.isListed(device) {
		ctx, cancel := context.WithTimeout(ctx, replacementTimeout)
		defer cancel()
		_ = s.CatchUp(ctx)
	}
	return ended && !s.isListed(ReplacedPrefix+device) || s.isListed(SignedOutPrefix+device)
}

func (s *Statuses) isListed(device string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	_, listed := s.devices[device]
	return listed
}
