package terms

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/internal/format/spelling"
)

// run is text whose words are not delimited by spaces. It is indexed by pairs of characters, and
// matched by substrings. Its spans are relative to its own start.
type run struct {
	characters characters
	morphemes  []morpheme // only of Japanese
}

type character struct {
	span
	folded     rune
	standard   rune // as the Japanese dictionary spells it
	inner      bool // it continues a word of the dictionary
	properNoun bool // that word is a name
	okurigana  bool // another spelling may omit it
}

type characters []character

// isUnsegmented reports whether a rune is of a script without spaces, or of Korean, which attaches
// particles and forms compounds without them.
func isUnsegmented(r rune) bool {
	return r >= 0xe00 && unicode.In(r, unicode.Hangul, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar) && !unicode.IsPunct(r)
}

func splitCharacters(text string) characters {
	split := make(characters, 0, len(text)/3)
	for i, r := range text {
		if folded := spelling.FoldRune(r); folded >= 0 {
			split = append(split, character{span: span{i, i + utf8.RuneLen(r)}, folded: folded})
		}
	}
	return split
}

// String returns the folded text.
func (c characters) String() string {
	var text strings.Builder
	for _, character := range c {
		text.WriteRune(character.folded)
	}
	return text.String()
}

// koreanParticles are those that rarely end a noun.
const koreanParticles = "에서는 에서 에게 에는 으로 까지 부터 은 는 을 를 에"

// ambiguousKoreanParticles also end many nouns.
const ambiguousKoreanParticles = "이 가 의 와 과 도 로 만"

// trimKoreanParticle removes the particle from a query word that keeps two syllables without it.
func (c characters) trimKoreanParticle() characters {
	for particle := range strings.FieldsSeq(koreanParticles) {
		if kept := len(c) - utf8.RuneCountInString(particle); kept >= 2 && c[kept:].String() == particle {
			return c[:kept]
		}
	}
	return c
}

// buildPair returns the term of a character. A kanji is paired with the next kanji, and any other
// character with its successor, so that okurigana and long vowel marks do not change the pairs.
func (c characters) buildPair(i int) (term string, paired bool) {
	first, kanji := c[i].folded, isKanji(c[i].folded)
	for _, next := range c[i+1:] {
		if next.folded != longVowel && isKanji(next.folded) == kanji {
			return string([]rune{first, next.folded}), true
		}
		if isKanji(next.folded) {
			break
		}
	}
	return string(first), false
}

func (r *run) appendTerms(terms []string) []string {
	for i, c := range r.characters {
		if c.folded != longVowel {
			pair, _ := r.characters.buildPair(i)
			terms = append(terms, pair)
		}
	}
	for _, m := range r.morphemes {
		if m.base != "" {
			terms = append(terms, m.base)
		}
	}
	return terms
}

func (c characters) buildCondition() Condition {
	all := Condition{Operator: HasAll}
	for i, character := range c {
		if character.folded == longVowel || character.okurigana {
			continue
		}
		if term, paired := c.buildPair(i); paired {
			all.Operands = append(all.Operands, Condition{Term: term})
		} else {
			all.Operands = append(all.Operands, Condition{Operator: HasPrefix, Term: term})
		}
	}
	return all
}

// findIn returns the occurrences of the query c in a text.
func (c characters) findIn(text characters, exact bool) (found []span) {
	for start := range text {
		if text[start].folded != c[0].folded {
			continue
		}
		length, rest := len(c), text[start:]
		if !slices.EqualFunc(c, rest[:min(length, len(rest))], func(a, b character) bool { return a.folded == b.folded }) {
			if length = 0; !exact {
				length = matchSpellingVariant(c, rest)
			}
		}
		if length > 0 && (!straddlesWords(rest, length) || completesPreviousWord(text[:start])) {
			found = append(found, span{rest[0].start, rest[length-1].end})
		}
	}
	return found
}
