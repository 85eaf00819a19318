package localclient

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"
)

const (
	identityPath = "/api/v1/identity"
	// identityPinHeader gives the embedded web client the pins, or "none", in the response for
	// identityPath. The appliance cannot set it, because it is not among the responseHeaders.
	identityPinHeader = "Sotto-Identity-Pins"
)

var domainPattern = regexp.MustCompile(`^[a-z0-9._-]{1,253}$`)

// ParseIdentityPin returns the canonical form of DOMAIN/FINGERPRINT, which names an identity service
// and the SHA-256 of one of its trust roots. A root that is a CA could certify other domains too.
func ParseIdentityPin(text string) (string, error) {
	domain, fingerprint, _ := strings.Cut(strings.ToLower(strings.TrimSpace(text)), "/")
	sum, err := hex.DecodeString(strings.ReplaceAll(fingerprint, ":", ""))
	if err != nil || len(sum) != sha256.Size || !domainPattern.MatchString(domain) {
		return "", fmt.Errorf("%q is not an identity pin: want the service's domain, a slash, and a SHA-256 fingerprint in hexadecimal", text)
	}
	return domain + "/" + strings.ReplaceAll(fmt.Sprintf("% X", sum), " ", ":"), nil
}
