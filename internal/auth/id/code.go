package id

import (
	"crypto/rand"
	"math/big"
	"strings"
)

// A code is a short name of a room, to be read aloud and typed: ten digits, of which the last is a check digit. Digits sound alike in no
// language, and every keyboard has them. It proves nothing: who has one asks for the room that it stands for.
const codeDigits = 10

// NewCode returns a random code, as in "482-913-0564".
func NewCode() string {
	n, err := rand.Int(rand.Reader, big.NewInt(1e9))
	if err != nil {
		panic("id: " + err.Error()) // never: crypto/rand does not fail
	}
	digits := n.String()
	digits = strings.Repeat("0", codeDigits-1-len(digits)) + digits
	return groupCode(digits + string(rune('0'+damm(digits))))
}

// ParseCode returns the proper spelling of a code. Spaces, hyphens and full-width digits are forgiven; a wrong digit, or two neighbours in
// the wrong order, are found without asking anybody.
func ParseCode(s string) (string, bool) {
	if len(s) > 8*codeDigits {
		return "", false
	}
	var digits strings.Builder
	for _, r := range s {
		switch {
		case r >= '0' && r <= '9':
			digits.WriteRune(r)
		case r >= '０' && r <= '９':
			digits.WriteRune(r - '０' + '0')
		case !strings.ContainsRune(" -‐–ー−　\t\n", r):
			return "", false
		}
	}
	if digits.Len() != codeDigits || damm(digits.String()) != 0 {
		return "", false
	}
	return groupCode(digits.String()), true
}

func groupCode(s string) string { return s[:3] + "-" + s[3:6] + "-" + s[6:] }

// damm returns the check digit of digits; 0 if the last one is theirs. H. M. Damm, Total anti-symmetrische Quasigruppen, 2004.
func damm(digits string) int {
	table := [10]string{
		"0317598642", "7092154863", "4206871359", "1750983426", "6123045978",
		"3674209581", "5869720134", "8945362017", "9438617205", "2581436790",
	}
	interim := 0
	for _, d := range digits {
		interim = int(table[interim][d-'0'] - '0')
	}
	return interim
}
