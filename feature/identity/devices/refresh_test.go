package devices

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

// Only a refresh token that this service has issued is accepted.
func FuzzParseRefresh(f *testing.F) {
	s := &Sessions{seed: token.NewSeed()}
	good := s.formatRefreshToken("d_1", 7)
	f.Add(good)
	f.Add("sf1.d_1.7.")
	f.Add("..")
	f.Fuzz(func(t *testing.T, text string) {
		if device, generation, ok := s.ParseRefreshToken(text); ok && text != good {
			t.Errorf("%q is accepted: %s %d", text, device, generation)
		}
	})
}
