// Package terms analyzes texts and queries for search and eDiscovery
// (docs/reference/messaging-services.md#terms).
//
// Call [Analyze] on a text, and [ParseQuery] or [ParseExpression] on a query. The Japanese dictionary
// is loaded at the first Japanese text, so only the content process may use this package.
//
// Guarantee: if a [Query] matches a [Text], the text's terms satisfy the query's [Condition].
package terms

import (
	"iter"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/format/spelling"
)

// Version identifies the rules of analysis. An index of a lower version lacks terms, and must be rebuilt.
//
// Version 0 ends a word at a format character, and folds it with spelling.FoldText. Texts and conditions also
// have its terms, so that during an upgrade each version can search the index of the other.
//
// Version 1 uses Unicode 15.0, and takes the characters of later versions for punctuation.
const Version = 2

// Text is an analyzed text.
type Text struct {
	normalized string // NFKC
	tokens     []token
	joined     []joinedForm
	mentions   []string // their terms
	respelled  bool     // version 0 has other words
}

// span is a range of bytes of a normalized text.
type span struct{ start, end int }

// token is a word, an emoji, or a run of a script that does not put spaces around its words.
type token struct {
	span
	word
	run *run // nil: not a run
}

var (
	mention           = lazyregexp.New(`<@[^<>\s]+>`)
	markdownDelimiter = lazyregexp.New("(?:[*`]|~~)+")
	markdownLink      = lazyregexp.New(`\[((?:[^\[\]]|\[[^\[\]]*\])+)\]\(((?:https?://|mailto:)(?:[^\s()]|\([^\s()]*\))+)\)`)
)

// moveLinkTargets puts the hidden targets of links after the text, so that phrases match what readers see.
func moveLinkTargets(text string) string {
	if !strings.Contains(text, "](") {
		return text
	}
	lines := []string{markdownLink().ReplaceAllString(text, "$1")}
	for _, link := range markdownLink().FindAllStringSubmatch(text, -1) {
		lines = append(lines, link[2])
	}
	return strings.Join(lines, "\n")
}

func normalizeText(text string) string {
	if strings.Contains(text, "<@") {
		text = mention().ReplaceAllString(text, " ")
	}
	// NFKC would make the trademark sign a part of the preceding word.
	return moveLinkTargets(norm.NFKC.String(strings.ReplaceAll(strings.ToValidUTF8(text, " "), "™", " ")))
}

// removeInnerMarkup removes the Markdown delimiters that would split a run, as in 口**止め**料.
func removeInnerMarkup(text string) string {
	if !strings.ContainsAny(text, "*~`") {
		return text
	}
	var kept strings.Builder
	from := 0
	for _, at := range markdownDelimiter().FindAllStringIndex(text, -1) {
		before, _ := utf8.DecodeLastRuneInString(text[:at[0]])
		after, _ := utf8.DecodeRuneInString(text[at[1]:])
		if (isJapanese(before) || isUnsegmented(before)) && (isJapanese(after) || isUnsegmented(after)) {
			kept.WriteString(text[from:at[0]])
			from = at[1]
		}
	}
	return kept.String() + text[from:]
}

// Analyze splits a text into tokens. A mention is a term, but no token.
func Analyze(text string) Text {
	analyzed := splitTokens(removeInnerMarkup(normalizeText(text)), Version)
	analyzed.mentions = listMentionTerms(text)
	return analyzed
}

func splitTokens(text string, version int) Text {
	respelled := false
	tokens := make([]token, 0, strings.Count(text, " ")+1)
	for at := 0; at < len(text); {
		var t token
		rest := text[at:]
		r, size := utf8.DecodeRuneInString(rest)
		switch {
		case r == longVowel || unicode.IsMark(r):
		case isJapanese(r):
			size = measurePrefix(rest, func(r rune) bool { return isJapanese(r) || spelling.IsIgnorable(r) })
			t.run = analyzeJapanese(rest[:size])
		case isUnsegmented(r):
			size = measurePrefix(rest, func(r rune) bool { return isUnsegmented(r) || spelling.IsIgnorable(r) })
			t.run = &run{characters: splitCharacters(rest[:size])}
		case isWordRune(r) && version == 0:
			size = measureWord(rest, isApostrophe)
			t.word = analyzeWord(rest[:size], spelling.FoldText)
		case isWordRune(r):
			size = measureWord(rest, func(r rune) bool { return isApostrophe(r) || spelling.IsTransparent(r) })
			surface := rest[:size]
			t.word = analyzeWord(surface, spelling.Fold)
			t.addVariants(surface)
			respelled = respelled || !spelling.IsASCII(surface) && (t.folded != spelling.FoldText(surface) || strings.ContainsFunc(surface, spelling.IsTransparent))
		case unicode.Is(unicode.So, r):
			size = measureEmoji(rest)
			t.folded = spelling.FoldText(rest[:size])
			t.stem = t.folded
		}
		if t.span = (span{at, at + size}); t.run != nil || t.folded != "" {
			tokens = append(tokens, t)
		}
		at += size
	}
	return Text{normalized: text, tokens: tokens, joined: listJoinedForms(text, tokens), respelled: respelled}
}

// ListTerms yields the terms under which the text is indexed, each with the position of its token. A
// pair may repeat.
func (t Text) ListTerms() iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for _, term := range t.mentions {
			if !yield(term, 0) {
				return
			}
		}
		for _, form := range t.joined {
			if !yield(form.folded, form.position) {
				return
			}
		}
		var terms []string
		for position, token := range t.tokens {
			if token.run != nil {
				terms = token.run.appendTerms(terms[:0])
			} else {
				terms = token.appendTerms(terms[:0])
			}
			for _, term := range terms {
				if !yield(term, position) {
					return
				}
			}
		}
		if t.respelled {
			splitTokens(t.normalized, 0).ListTerms()(yield)
		}
	}
}

// measurePrefix returns the number of leading bytes whose runes belong.
func measurePrefix(text string, belongs func(rune) bool) int {
	return len(text) - len(strings.TrimLeftFunc(text, belongs))
}

func isRegionalIndicator(r rune) bool { return r >= 0x1f1e6 && r <= 0x1f1ff }

// measureEmoji returns the length of a flag, or of a symbol with its modifiers, its tags and the
// symbols that are joined to it (UTS #51).
func measureEmoji(text string) int {
	const joiner = '\u200d'
	previous, first := utf8.DecodeRuneInString(text)
	for i, r := range text[first:] {
		switch {
		case i == 0 && isRegionalIndicator(previous) && isRegionalIndicator(r):
		case spelling.IsIgnorable(r) || r >= 0xe0020 && r <= 0xe007f:
		case previous == joiner && unicode.IsSymbol(r):
		default:
			return first + i
		}
		previous = r
	}
	return len(text)
}
