package enrollment

import (
	"bytes"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// A parsed bundle round-trips, and decrypts only under its own header.
func FuzzBundle(f *testing.F) {
	key := make([]byte, 32)
	original := bundle{service: datadir.KindKMS, domain: "example.org", id: "abc"}
	if err := original.encrypt(key, map[string][]byte{"seed": []byte("secret")}); err != nil {
		f.Fatal(err)
	}
	f.Add(original.format())
	f.Add("sotto-join-1:identity:localhost:x:")
	f.Fuzz(func(t *testing.T, text string) {
		b, err := parseBundle(text)
		if err != nil {
			return
		}
		if again, err := parseBundle(b.format()); err != nil || again.formatHeader() != b.formatHeader() || !bytes.Equal(again.ciphertext, b.ciphertext) {
			t.Fatalf("%q does not round-trip: %v", text, err)
		}
		if _, err := b.decrypt(key); err == nil && b.formatHeader() != original.formatHeader() {
			t.Fatalf("%q decrypts under another header", text)
		}
	})
}
