package terms

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/format/spelling"
)

const (
	apostrophes = "'’"
	// minPrefixLength is the number of characters from which a query word also matches as a prefix.
	minPrefixLength = 3
	minHashLength   = 7
	// maxParts keeps random strings, which change case all the time, from filling the index.
	maxParts = 10
)

// word is a word of a script with spaces, a number, an identifier or an emoji.
type word struct {
	folded, stem string
	parts        []string // of getUserById: get, user, by, id
	suffixes     []string // of getUserById: userbyid, byid, id
	variants     []word   // of l'équipe: equipe
}

var groupedNumber = lazyregexp.New(`^[1-9]\d{0,2}(,\d{3})+\b`)

func isWordRune(r rune) bool {
	return (unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.IsMark(r)) && !isJapanese(r) && !isUnsegmented(r)
}

func isApostrophe(r rune) bool { return strings.ContainsRune(apostrophes, r) }

func isDigit(b byte) bool { return b >= '0' && b <= '9' }

func isNumber(folded string) bool { return strings.Trim(folded, "0123456789") == "" }

func isHash(folded string) bool {
	return len(folded) >= minHashLength && strings.Trim(folded, "0123456789abcdef") == "" && !isNumber(folded)
}

// measureWord returns the length of the first word, which includes inner runes, thousands
// separators, and the signs of names such as C++ and F#.
func measureWord(text string, isInner func(rune) bool) int {
	if isDigit(text[0]) {
		if number := groupedNumber().FindString(text); number != "" {
			return len(number)
		}
	}
	size := measurePrefix(text, func(r rune) bool { return isWordRune(r) || isInner(r) })
	size = len(strings.TrimRightFunc(text[:size], isInner))
	if size == 1 && !isDigit(text[0]) {
		for _, sign := range []string{"++", "#"} {
			if strings.HasPrefix(text[size:], sign) {
				return size + len(sign)
			}
		}
	}
	return size
}

func newWord(folded string) word {
	if spelling.IsASCII(folded) {
		return word{folded: folded, stem: cmp.Or(stemWord(folded), folded)}
	}
	return word{folded: folded, stem: folded}
}

func analyzeWord(surface string, fold func(string) string) word {
	if strings.Contains(surface, ",") { // a number, or a list of numbers
		digits := strings.ReplaceAll(surface, ",", "")
		return word{folded: digits, stem: digits, parts: strings.Split(surface, ",")}
	}
	w := newWord(fold(surface))
	boundaries := findPartBoundaries(surface)
	if len(boundaries) == 0 || len(boundaries) >= maxParts || len(boundaries) > 1 && isHash(w.folded) {
		return w
	}
	start := 0
	for _, end := range boundaries {
		w.parts, w.suffixes = append(w.parts, fold(surface[start:end])), append(w.suffixes, fold(surface[end:]))
		start = end
	}
	w.parts = append(w.parts, fold(surface[start:]))
	return w
}

// findPartBoundaries returns the offsets at which an identifier changes to upper case, ends an
// acronym, or changes between letters and digits.
func findPartBoundaries(surface string) (offsets []int) {
	var previous rune
	for i, r := range surface {
		rest := surface[i+utf8.RuneLen(r):]
		switch {
		case i == 0:
		case unicode.IsDigit(r) != unicode.IsDigit(previous),
			unicode.IsUpper(r) && (!unicode.IsUpper(previous) || rest != "s" && measurePrefix(rest, unicode.IsLower) > 0):
			offsets = append(offsets, i)
		}
		previous = r
	}
	return offsets
}

func (w word) appendTerms(terms []string) []string {
	if terms = append(terms, w.folded); w.stem != w.folded {
		terms = append(terms, w.stem)
	}
	for _, variant := range w.variants {
		terms = variant.appendTerms(terms)
	}
	return append(append(terms, w.parts...), w.suffixes...)
}

// impliesPrefix reports whether a query word matches as a prefix without an asterisk.
func (w word) impliesPrefix() bool {
	if isNumber(w.folded) {
		return len(w.folded) >= minHashLength
	}
	first, _ := utf8.DecodeRuneInString(w.folded)
	return isWordRune(first) && utf8.RuneCountInString(w.folded) >= minPrefixLength
}

// matchWord reports whether a word of a text matches the query word w.
func (w word) matchWord(text word, how mode) bool {
	if w.folded == text.folded || slices.ContainsFunc(text.variants, func(variant word) bool { return w.matchWord(variant, how) }) {
		return true
	}
	if !how.exact && (w.stem == text.stem || slices.Contains(text.parts, w.folded) || slices.Contains(text.parts, w.stem)) {
		return true
	}
	isContinuation := func(form string) bool {
		rest, found := strings.CutPrefix(form, w.folded)
		if !found || how.prefix {
			return found
		}
		splitsNumber := rest != "" && isDigit(rest[0]) && isDigit(w.folded[len(w.folded)-1])
		return !how.exact && w.impliesPrefix() && (!splitsNumber || isHash(form))
	}
	return isContinuation(text.folded) || slices.ContainsFunc(text.suffixes, isContinuation)
}

func (w word) buildCondition(how mode) Condition {
	spelled := Condition{Term: w.folded}
	if how.prefix || !how.exact && w.impliesPrefix() {
		spelled.Operator = HasPrefix
	}
	if how.exact || w.stem == w.folded {
		return spelled
	}
	return Condition{Operator: HasAny, Operands: []Condition{spelled, {Term: w.stem}}}
}
