package token

import (
	"crypto/sha256"
	"sync"
)

// maxVerified bounds a verifiedSet to about a megabyte.
const maxVerified = 16_384

// verifiedSet remembers the tokens whose signature a Verifier has accepted. A client presents the
// same token with every request, and the signature is a sixth of a request's cost.
type verifiedSet struct {
	mu     sync.Mutex
	hashes map[[sha256.Size]byte]struct{}
}

// check returns true for a remembered token, and otherwise the result of verify.
func (s *verifiedSet) check(token string, verify func() bool) bool {
	hash := sha256.Sum256([]byte(token))
	s.mu.Lock()
	_, known := s.hashes[hash]
	s.mu.Unlock()
	if known || !verify() {
		return known
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hashes == nil || len(s.hashes) >= maxVerified {
		s.hashes = map[[sha256.Size]byte]struct{}{}
	}
	s.hashes[hash] = struct{}{}
	return true
}
