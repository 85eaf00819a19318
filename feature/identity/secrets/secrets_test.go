package secrets

import (
	"errors"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

func TestSecretWrapper(t *testing.T) {
	seed := token.NewSeed()
	wrapped := NewWrapper(seed).Wrap("totp", "u_1", []byte("the secret"))
	if got, err := NewWrapper(seed).Unwrap("totp", "u_1", wrapped); err != nil || string(got) != "the secret" {
		t.Fatalf("another instance unwraps %q, %v", got, err)
	}
	for name, c := range map[string]struct {
		seed                  token.Seed
		purpose, row, wrapped string
	}{
		"another seed":    {token.NewSeed(), "totp", "u_1", wrapped},
		"another purpose": {seed, "ldap", "u_1", wrapped},
		"another row":     {seed, "totp", "u_2", wrapped},
		"truncated":       {seed, "totp", "u_1", wrapped[:11]},
		"no version":      {seed, "totp", "u_1", strings.TrimPrefix(wrapped, wrappedPrefix)},
	} {
		if _, err := NewWrapper(c.seed).Unwrap(c.purpose, c.row, c.wrapped); !errors.Is(err, errUnwrap) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
