package store

import "strings"

// MatchSubstring returns a pattern for LIKE … ESCAPE '\' that matches the texts that contain part.
func MatchSubstring(part string) string {
	return "%" + strings.NewReplacer(`\`, `\\`, "%", `\%`, "_", `\_`, "\x00", "").Replace(strings.ToValidUTF8(part, "")) + "%"
}
