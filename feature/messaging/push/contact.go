package push

import "strings"

// DeriveContact returns a contact for an operator who has set none, because Apple refuses a token
// without one. It prefers a qualified name of the certificate to the URL, which may name localhost.
func DeriveContact(certificateNames []string, url string) string {
	for _, name := range certificateNames {
		if name = strings.TrimPrefix(name, "*."); strings.Contains(name, ".") {
			return "https://" + name
		}
	}
	return url
}
