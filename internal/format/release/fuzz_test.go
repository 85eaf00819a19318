package release

import (
	"io/fs"
	"strings"
	"testing"
)

func FuzzSignature(f *testing.F) {
	keys := []string{"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIgPb48sNq4dNWiM2rym8uQYn1CXlScfUxw0I+v/c19f"}
	signature := []byte(`-----BEGIN SSH SIGNATURE-----
U1NIU0lHAAAAAQAAADMAAAALc3NoLWVkMjU1MTkAAAAgiA9vjyw2rh01aIzavKby5BifUJ
eVJx9THDQj6/9zX18AAAAMc290dG8tdXBkYXRlAAAAAAAAAAZzaGE1MTIAAABTAAAAC3Nz
aC1lZDI1NTE5AAAAQBTTCd4d2msw0ds1yroqR9bhWgBn8xFEzE6Vtt2indBWm4QqGfFcLk
VSHsgEZjjlD3Jk7eiQOMjEWClhulEXKAY=
-----END SSH SIGNATURE-----`)
	if err := verifySignature([]byte("feed"), signature, feedNamespace, keys); err != nil {
		f.Fatal(err)
	}
	f.Add([]byte("feed"), signature)
	f.Fuzz(func(t *testing.T, message, signature []byte) {
		if verifySignature(message, signature, feedNamespace, keys) == nil && string(message) != "feed" {
			t.Error("an unsigned message is accepted")
		}
	})
}

func FuzzFeed(f *testing.F) {
	f.Add([]byte(`{"version":"1.2.3+4","published":"2026-01-02T03:04:05Z","expires":"2027-01-02T03:04:05Z",
		"files":[{"name":"a.deb","size":1,"sha256":"` + strings.Repeat("0", 64) + `"}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		feed, err := parseFeed(text)
		for _, file := range feed.Files {
			if err == nil && (strings.ContainsAny(feed.Version+file.Name, "/?#% \n") || file.Size > MaxFileBytes) {
				t.Errorf("accepted %+v", feed)
			}
		}
	})
}

func FuzzManifest(f *testing.F) {
	f.Add(strings.Repeat("0", 64) + "  index.html\n")
	f.Fuzz(func(t *testing.T, text string) {
		m, _ := parseManifest(text)
		for name := range m {
			if !fs.ValidPath(name) {
				t.Errorf("accepted %q", name)
			}
		}
	})
}
