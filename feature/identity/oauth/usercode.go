package oauth

import (
	"crypto/sha256"
	"encoding/binary"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// userCodeAlphabet has no vowels, so a code spells no word (RFC 8628 §6.1).
const userCodeAlphabet = "BCDFGHJKLMNPQRSTVWXZ"

// DeriveUserCode returns the user code of a device code, such as WDJB-MJHT. One stored record can
// thus be found by either code.
func DeriveUserCode(deviceCode string) string {
	digest := sha256.Sum256([]byte("sotto oauth 1 user code " + deviceCode))
	n, code := binary.BigEndian.Uint64(digest[:]), make([]byte, 8)
	for i := range code {
		code[i] = userCodeAlphabet[n%uint64(len(userCodeAlphabet))]
		n /= uint64(len(userCodeAlphabet))
	}
	return string(code[:4]) + "-" + string(code[4:])
}

// NormalizeUserCode converts a typed code to the form of DeriveUserCode, whatever its case, width
// and separators. It returns the empty string if the text cannot be a code.
func NormalizeUserCode(typed string) string {
	code := strings.Map(func(r rune) rune {
		if r < 'A' || r > 'Z' {
			return -1
		}
		return r
	}, strings.ToUpper(norm.NFKC.String(typed)))
	if len(code) != 8 {
		return ""
	}
	return code[:4] + "-" + code[4:]
}
