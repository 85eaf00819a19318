package gateway

import (
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/feature/messaging/content"
)

func TestRepeatedTokenDoesNotLockOutItsAddress(t *testing.T) {
	p, source := newSessionPool(content.Env{}, ""), netip.MustParsePrefix("198.18.0.7/32")
	expectAllowed := func(why string, hash tokenHash, want bool) {
		t.Helper()
		if _, _, err := p.reserve(hash, source); (err == nil) != want {
			t.Errorf("%s: %v", why, err)
		}
	}
	for range maxFailures {
		p.countFailure(tokenHash{}, source)
	}
	expectAllowed("the repeated token", tokenHash{}, false)
	expectAllowed("another token", tokenHash{1: 1}, true)
	for i := range maxFailures {
		p.countFailure(tokenHash{byte(i)}, source)
	}
	expectAllowed("after many different tokens", tokenHash{1: 2}, false)
}
