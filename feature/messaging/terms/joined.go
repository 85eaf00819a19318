package terms

import (
	"slices"
	"strings"
)

const (
	// maxJoinedWords admits international telephone numbers, and keeps UUIDs out of the index.
	maxJoinedWords = 4
	// minJoinedNumber is the length from which digits are joined to digits, so that 12 does not find 1-2.
	minJoinedNumber = 7
)

// joiners are the hyphens, and what UAX #29 allows inside a word although people also separate words
// with it: the zero-width non-joiner, middle dots, and the geresh and gershayim with their substitutes.
var joiners = []string{"-", "\u2010", "\u2212", "\u05be", "\u200c", "\u00b7", "\u2027", "\u05f3", "\u05f4", "\u2018", `"`}

// joinedForm is the spelling of words without their hyphens and apostrophes, such as wifi and didnt.
type joinedForm struct {
	span
	position int // of the first word
	folded   string
}

func listJoinedForms(text string, tokens []token) (forms []joinedForm) {
	first := 0
	for i, t := range tokens {
		if i+1 < len(tokens) && t.run == nil && tokens[i+1].run == nil && slices.Contains(joiners, text[t.end:tokens[i+1].start]) {
			continue
		}
		joined, whole := joinWords(tokens[first:i+1]), span{tokens[first].start, t.end}
		if folded := strings.ReplaceAll(joined, "'", ""); folded != "" && folded != t.folded {
			forms = append(forms, joinedForm{whole, first, folded})
		}
		if i > first {
			for _, bare := range listBareForms(joined) {
				forms = append(forms, joinedForm{whole, first, bare})
			}
		}
		first = i + 1
	}
	return forms
}

// joinWords returns "" if the words have no joined form.
func joinWords(words []token) string {
	if len(words) > maxJoinedWords {
		return ""
	}
	joined, joinsDigits := words[0].folded, false
	for _, w := range words[1:] {
		joinsDigits = joinsDigits || isDigit(joined[len(joined)-1]) && isDigit(w.folded[0])
		joined += w.folded
	}
	// I'd and she'll would become unrelated words.
	if joinsDigits && len(joined) < minJoinedNumber || strings.HasSuffix(joined, "'d") || strings.HasSuffix(joined, "'ll") {
		return ""
	}
	return joined
}

// listJoinedSpellings returns the joined form of an unquoted clause of a query, and its plural.
func (c clause) listJoinedSpellings(query Text) []string {
	first, last := c.elements[0], c.elements[len(c.elements)-1]
	for _, form := range query.joined {
		if form.span == (span{first.start, last.end}) {
			return []string{form.folded, form.folded + "s"}
		}
	}
	if len(c.elements) == 1 && first.run == nil {
		return []string{first.folded, first.folded + "s"}
	}
	return nil
}

// hasJoinedForm reports whether the joined spellings differ from the clause as it is written.
func (c clause) hasJoinedForm() bool { return c.joined != nil && c.joined[0] != c.elements[0].folded }

func (c clause) findJoined(text Text) (found []span) {
	for _, form := range text.joined {
		if slices.Contains(c.joined, form.folded) {
			found = append(found, form.span)
		}
	}
	if c.hasJoinedForm() {
		for _, t := range text.tokens {
			if slices.Contains(c.joined, t.folded) {
				found = append(found, t.span)
			}
		}
	}
	return found
}
