package membership

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
)

// MaxDigested is the number of members up to which a space has a digest unasked. That of a larger one is
// computed on request, because most clients only page its list.
const MaxDigested = 1000

// ComputeDigest identifies a list of members with their roles, in any order. A client compares its copy
// with those of the KMS and the appliance by it.
func ComputeDigest(members []Member) string {
	lines := make([]string, len(members))
	for i, m := range members {
		role := " participant\n"
		if m.Moderator {
			role = " moderator\n"
		}
		lines[i] = m.Account + role
	}
	slices.Sort(lines)
	sum := sha256.Sum256([]byte(strings.Join(lines, "")))
	return hex.EncodeToString(sum[:16])
}
