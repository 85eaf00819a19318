package keyring

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestSplitDetail(t *testing.T) {
	for _, detail := range []string{"", strings.Repeat("a", maxDetailPart), strings.Repeat("合併", 1000), "a" + strings.Repeat("𠮷", 600)} {
		parts := splitDetail(detail)
		if len(parts) == 0 || strings.Join(parts, "") != detail {
			t.Errorf("%d bytes: the %d parts differ from the detail", len(detail), len(parts))
		}
		for _, part := range parts {
			if len(part) > maxDetailPart || !utf8.ValidString(part) {
				t.Errorf("a part of %d bytes is too long or splits a character", len(part))
			}
		}
	}
}
