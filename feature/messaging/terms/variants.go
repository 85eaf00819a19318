package terms

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/format/spelling"
)

// minBareLength is the number of characters that must remain without a proclitic or leading zeros.
const minBareLength = 3

var (
	contractions = []string{"s", "t", "d", "m", "ll", "re", "ve"}
	// proclitics are the conjunctions, prepositions and articles that Arabic and Hebrew attach to a
	// word, in the order in which they combine.
	proclitics = strings.Fields("و ف لل ب ك ل ال ו כש ש ב כ ל מ ה")
	// leadingArticle matches an elided word of French, Italian or Catalan, or the Arabic article.
	leadingArticle = lazyregexp.New(`^(?:(?:[cdjlmnst]|\w*qu|(?:a|da|de|ne|su|que)ll|un|quest)'(.{2,})|ال(.{3,}))$`)
	digraphs       = strings.NewReplacer("ä", "ae", "ö", "oe", "ü", "ue", "å", "aa", "ø", "oe")
)

// listBareForms returns a folded word without what may be attached to it, as in l'équipe and İzmir'de.
func listBareForms(folded string) (forms []string) {
	if head, tail, found := strings.Cut(folded, "'"); found {
		if utf8.RuneCountInString(head) > 1 && tail != "t" { // "can't" is not "can"
			forms = append(forms, head)
		}
		if strings.Contains(tail, "'") { // d'aujourd'hui
			forms = append(forms, tail)
		}
		for piece := range strings.SplitSeq(tail, "'") {
			if piece != "" && !slices.Contains(contractions, piece) {
				forms = append(forms, piece)
			}
		}
		return forms
	}
	if spelling.IsASCII(folded) {
		return nil
	}
	for _, proclitic := range proclitics {
		// A proclitic of two letters is rarely the beginning of the word itself, so less may remain.
		if rest, found := strings.CutPrefix(folded, proclitic); found && utf8.RuneCountInString(folded) > minBareLength {
			forms, folded = append(forms, rest), rest
		}
	}
	return forms
}

// listDigraphForms returns mueller for Müller.
func listDigraphForms(surface string) []string {
	if spelling.IsASCII(surface) || !strings.ContainsAny(surface, "äöüåøÄÖÜÅØ") {
		return nil
	}
	return []string{spelling.Fold(digraphs.Replace(strings.ToLower(surface)))}
}

// addVariants adds the further spellings by which a word of a text is found.
func (w *word) addVariants(surface string) {
	for _, form := range append(listBareForms(w.folded), listDigraphForms(surface)...) {
		w.variants = append(w.variants, newWord(form))
	}
	addUnpadded := func(part string) {
		if digits := strings.TrimLeft(part, "0"); digits != part && len(digits) >= minBareLength && isNumber(digits) {
			w.parts = append(w.parts, digits)
		}
	}
	for _, part := range w.parts {
		addUnpadded(part)
	}
	addUnpadded(w.folded)
}

// listSubstitutes returns the words that a token of an unquoted query also searches for.
func (t Text) listSubstitutes(i int) (words []word) {
	w := t.tokens[i]
	forms := listDigraphForms(t.normalized[w.start:w.end])
	if found := leadingArticle().FindStringSubmatch(w.folded); found != nil {
		forms = append(forms, found[1]+found[2])
	}
	major, isVersion := strings.CutPrefix(w.folded, "v") // v2.4, but not v2
	if rest := t.normalized[w.end:]; isVersion && major != "" && isNumber(major) && len(rest) > 1 && rest[0] == '.' && isDigit(rest[1]) {
		forms = append(forms, major)
	}
	for _, form := range forms {
		words = append(words, newWord(form))
	}
	return words
}
