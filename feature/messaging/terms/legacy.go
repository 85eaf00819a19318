package terms

import (
	"strings"
	"unicode/utf8"

	"github.com/ikawaha/kagome/v2/tokenizer"
)

// ListLegacyTerms returns the terms of a query in the index of version 0.4.0: stems, Japanese base
// forms and pairs of katakana.
func ListLegacyTerms(query string) (terms []string) {
	query = normalizeText(query)
	for _, word := range splitRuns(query, func(r rune) bool { return isWordRune(r) || isUnsegmented(r) || strings.ContainsRune(apostrophes, r) }) {
		if word = strings.Trim(word, apostrophes); word != "" {
			terms = append(terms, stemWord(word))
		}
	}
	for _, word := range splitRuns(query, isKatakana) {
		if strings.Trim(word, string(longVowel)) == "" {
			continue
		}
		if utf8.RuneCountInString(word) >= minLoanwordLength {
			word = strings.TrimSuffix(word, string(longVowel))
		}
		runes := []rune(word)
		for i := range max(len(runes)-1, 1) {
			terms = append(terms, string(runes[i:min(i+2, len(runes))]))
		}
	}
	for _, run := range splitRuns(query, isJapanese) {
		for _, token := range loadTokenizer().Analyze(run, tokenizer.Search) {
			base, known := token.BaseForm()
			if !known || base == "*" {
				base = token.Surface
			}
			if strings.TrimFunc(token.Surface, isKatakana) != "" && !isFunctionWord(token.POS(), base) {
				terms = append(terms, base)
			}
		}
	}
	return terms
}
