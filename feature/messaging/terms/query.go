package terms

import (
	"slices"
	"strings"
	"unicode"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// Operator is the kind of a Condition.
type Operator int

// The operators.
const (
	HasTerm     Operator = iota
	HasPrefix            // a term begins with Term
	HasAll               // of the operands
	HasAny               // of the operands
	HasSequence          // the operands are at consecutive positions
)

// Condition is what an index can check about a text. It is necessary for a match, but not sufficient.
type Condition struct {
	Operator Operator
	Term     string
	Operands []Condition // at least one
}

// conjunction is the words and phrases that a text must all have.
type conjunction []clause

// clause is a sequence of adjacent tokens.
type clause struct {
	elements []element
	keywords []keyword // of a Japanese run; a text that has them all also matches
	joined   []string  // spellings without hyphens and apostrophes, which also match
	written  string
	aliases  []string    // terms that also match
	earlier  conjunction // the clause in version 0, if that may differ
}

type element struct {
	token
	mode
	substitutes []word
}

type mode struct {
	exact  bool // it is quoted
	prefix bool // an asterisk follows
}

var quotationMarks = strings.NewReplacer("“", `"`, "”", `"`, "„", `"`)

// hebrewAcronym matches a quotation mark that stands for a gershayim, before the last letter of a word.
var hebrewAcronym = lazyregexp.New(`(\p{Hebrew})"(\p{Hebrew}(?:ים|ות|ית)?(?:\P{Hebrew}|$))`)

func normalizeQuery(text string) string {
	return hebrewAcronym().ReplaceAllString(quotationMarks.Replace(normalizeText(text)), "${1}\u05f4${2}")
}

// parseWords parses words and quoted phrases, without operators.
func parseWords(text string) (q conjunction) {
	for i, part := range strings.Split(normalizeQuery(text), `"`) {
		q = append(q, parseClauses(Analyze(part), i%2 == 1)...)
	}
	// Particles between other words, as in APIの仕様, are not required.
	if content := slices.DeleteFunc(slices.Clone(q), clause.isFunctional); len(content) > 0 {
		return content
	}
	return q
}

func parseClauses(text Text, quoted bool) (clauses []clause) {
	for i, t := range text.tokens {
		e := element{token: t, mode: mode{exact: quoted, prefix: strings.HasPrefix(text.normalized[t.end:], "*")}}
		if !quoted {
			e.substitutes = text.listSubstitutes(i)
		}
		if i > 0 && (quoted || text.isJoined(i)) {
			last := &clauses[len(clauses)-1]
			last.elements = append(last.elements, e)
			continue
		}
		if i > 0 && text.isKoreanParticle(i) {
			continue
		}
		c := clause{elements: []element{e}}
		if t.run != nil && !quoted {
			t.run.characters = t.run.characters.trimKoreanParticle()
			c.keywords = t.run.listKeywords()
		}
		clauses = append(clauses, c)
	}
	for i, c := range clauses {
		clauses[i].written = text.normalized[c.elements[0].start:c.elements[len(c.elements)-1].end]
		if !quoted {
			clauses[i].joined = c.listJoinedSpellings(text)
		}
		if written := clauses[i].written; text.respelled {
			if c.elements[len(c.elements)-1].prefix {
				written += "*"
			}
			clauses[i].earlier = parseClauses(splitTokens(written, 0), quoted)
		}
	}
	return clauses
}

// isKoreanParticle reports whether a token is a particle attached to a word of another script, as in
// API는. After a number, the ambiguous ones are units.
func (t Text) isKoreanParticle(i int) bool {
	previous, current := t.tokens[i-1], t.tokens[i]
	if previous.run != nil || current.run == nil || previous.end != current.start {
		return false
	}
	written := t.normalized[current.start:current.end]
	return slices.Contains(strings.Fields(koreanParticles), written) ||
		!isNumber(previous.folded) && slices.Contains(strings.Fields(ambiguousKoreanParticles), written)
}

// isJoined reports whether punctuation joins a word to the previous one, as in 10.1.2.3 and OPS-1234.
func (t Text) isJoined(i int) bool {
	gap := t.normalized[t.tokens[i-1].end:t.tokens[i].start]
	return t.tokens[i-1].run == nil && t.tokens[i].run == nil && gap != "" &&
		!strings.ContainsFunc(gap, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(",;、。", r) })
}

func (c clause) isFunctional() bool {
	e := c.elements[0]
	return !e.exact && e.run != nil && len(e.run.morphemes) == 0 && unicode.Is(unicode.Hiragana, e.run.characters[0].folded)
}

func (q conjunction) countWords() (n int) {
	for _, c := range q {
		n += max(len(c.elements), len(c.keywords))
	}
	return n
}

func (q conjunction) buildCondition() Condition {
	return combineConditions(HasAll, q, func(c clause) Condition {
		either := Condition{Operator: HasAny, Operands: []Condition{c.buildCondition()}}
		for _, term := range c.aliases {
			either.Operands = append(either.Operands, Condition{Term: term})
		}
		if len(c.earlier) > 0 {
			either.Operands = append(either.Operands, c.earlier.buildCondition())
		}
		return either
	})
}

func (c clause) buildCondition() Condition {
	whole := combineConditions(HasSequence, c.elements, func(e element) Condition {
		if e.run != nil {
			return e.run.characters.buildCondition()
		}
		return combineConditions(HasAny, append([]word{e.word}, e.substitutes...), func(w word) Condition { return w.buildCondition(e.mode) })
	})
	// The condition of a prefix already covers the joined spellings of a plain word.
	if c.hasJoinedForm() || c.joined != nil && !c.elements[0].impliesPrefix() {
		joined := combineConditions(HasAny, c.joined, func(term string) Condition { return Condition{Term: term} })
		return Condition{Operator: HasAny, Operands: []Condition{whole, joined}}
	}
	if len(c.keywords) == 0 {
		return whole
	}
	return Condition{Operator: HasAny, Operands: []Condition{whole, combineConditions(HasAll, c.keywords, keyword.buildCondition)}}
}

func combineConditions[T any](operator Operator, items []T, build func(T) Condition) Condition {
	if len(items) == 1 {
		return build(items[0])
	}
	combined := Condition{Operator: operator}
	for _, item := range items {
		combined.Operands = append(combined.Operands, build(item))
	}
	return combined
}

// findMatches returns nil unless a text matches all clauses.
func (q conjunction) findMatches(text Text) (matches []string) {
	for _, c := range q {
		found, aliases := c.findJoined(text), c.findAliases(text)
		matches = append(matches, aliases...)
		for i := range len(text.tokens) - len(c.elements) + 1 {
			found = append(found, c.matchAt(text, i)...)
		}
		if len(found) == 0 {
			if found = c.findKeywords(text); len(found)+len(aliases) == 0 {
				return nil
			}
		}
		for _, s := range found {
			matches = append(matches, text.normalized[s.start:s.end])
		}
	}
	return matches
}

// matchAt matches the elements against the tokens from a position on.
func (c clause) matchAt(text Text, position int) (found []span) {
	for i, e := range c.elements {
		spans := e.findIn(text.tokens[position+i], i > 0, i < len(c.elements)-1)
		if len(spans) == 0 {
			return nil
		}
		// A phrase is one match, unless clients would render what is between its words as Markdown.
		if last := len(found) - 1; i > 0 && slices.Contains([]string{"", " ", ".", "-", "_", "/", ":", "@"}, text.normalized[found[last].end:spans[0].start]) {
			found[last].end = spans[0].end
		} else {
			found = append(found, spans...)
		}
	}
	return found
}

// findIn returns the matches in a token. In a phrase, those in a run must reach the neighboring elements.
func (e element) findIn(t token, fromStart, toEnd bool) (found []span) {
	isMatch := func(w word) bool { return w.matchWord(t.word, e.mode) }
	switch {
	case e.run == nil && t.run == nil && (isMatch(e.word) || slices.ContainsFunc(e.substitutes, isMatch)):
		return []span{t.span}
	case e.run == nil || t.run == nil:
		return nil
	}
	text := t.run.characters
	for _, s := range e.run.characters.findIn(text, e.exact) {
		if (!fromStart || s.start == 0) && (!toEnd || e.prefix || s.end == text[len(text)-1].end) {
			found = append(found, span{t.start + s.start, t.start + s.end})
		}
	}
	return found
}

func (c clause) findKeywords(text Text) (found []span) {
	for _, k := range c.keywords {
		before := len(found)
		for _, t := range text.tokens {
			if t.run == nil {
				continue
			}
			for _, s := range k.findIn(t.run) {
				found = append(found, span{t.start + s.start, t.start + s.end})
			}
		}
		if len(found) == before {
			return nil
		}
	}
	return found
}
