package terms_test

import (
	"testing"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/sotto-edge/sotto/feature/messaging/terms"
)

// A character that Unicode has not assigned has no term, so an index cannot serve the queries of a later
// Unicode version.
func TestVersionFollowsUnicode(t *testing.T) {
	want := map[int]string{1: "15.0.0", 2: "17.0.0"}[terms.Version]
	if [2]string{unicode.Version, norm.Version} != [2]string{want, want} {
		t.Errorf("Unicode is %s, and %s for normalization, but version %d has %q: raise terms.Version", unicode.Version, norm.Version, terms.Version, want)
	}
	const emoji, kanji = "\U0001fae9", "\U0002ebf0" // of Unicode 16.0 and 15.1
	if got, want := listDistinctTerms("so "+emoji+" 山"+kanji), "so 山"+kanji+" "+emoji+" "+kanji; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
