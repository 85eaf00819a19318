package passkey

import (
	"encoding/base64"
	"fmt"
	"slices"
	"testing"
)

func TestExtensionOutputsMayBeUnsorted(t *testing.T) {
	const userPresentWithExtensions = 0x81
	extensions := []byte{0xa2, 0x61, 'b', 0xf5, 0x61, 'a', 0xf5} // {"b": true, "a": true}
	encode := base64.RawURLEncoding.EncodeToString
	response := fmt.Sprintf(`{"id":"aWQ","rawId":"aWQ","type":"public-key","response":{"clientDataJSON":%q,"authenticatorData":%q,"signature":"AA"}}`,
		encode([]byte(`{"type":"webauthn.get","challenge":"AA","origin":"https://example.org"}`)),
		encode(slices.Concat(make([]byte, 32), []byte{userPresentWithExtensions, 0, 0, 0, 1}, extensions)))
	if id, err := ReadCredentialID([]byte(response)); err != nil || string(id) != "id" {
		t.Errorf("got %q, %v", id, err)
	}
}
