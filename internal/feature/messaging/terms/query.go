package terms

import (
	"slices"
	"strings"
	"unicode"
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

// Query is a parsed search query. A text must match all its clauses.
type Query struct{ clauses []clause }

// clause is a sequence of adjacent tokens.
type clause struct {
	elements []element
	keywords []keyword // of a Japanese run; a text that has them all also matches
	joined   []string  // spellings without hyphens and apostrophes, which also match
	written  string
	aliases  []string // terms that also match
}

type element struct {
	token
	mode
}

type mode struct {
	exact  bool // it is quoted
	prefix bool // an asterisk follows
}

var quotationMarks = strings.NewReplacer("“", `"`, "”", `"`, "„", `"`)

// ParseQuery parses words and quoted phrases. Every text is a valid query: a phrase that is not
// closed extends to the end.
func ParseQuery(text string) (q Query) {
	for i, part := range strings.Split(quotationMarks.Replace(normalizeText(text)), `"`) {
		q.clauses = append(q.clauses, parseClauses(Analyze(part), i%2 == 1)...)
	}
	// Particles between other words, as in APIの仕様, are not required.
	if content := slices.DeleteFunc(slices.Clone(q.clauses), clause.isFunctional); len(content) > 0 {
		q.clauses = content
	}
	return q
}

func parseClauses(text Text, quoted bool) (clauses []clause) {
	for i, t := range text.tokens {
		e := element{t, mode{exact: quoted, prefix: strings.HasPrefix(text.normalized[t.end:], "*")}}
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

// CountWords returns the number of searchable words. A query without any matches nothing.
func (q Query) CountWords() (n int) {
	for _, c := range q.clauses {
		n += max(len(c.elements), len(c.keywords))
	}
	return n
}

// BuildCondition returns the condition of a query that has words.
func (q Query) BuildCondition() Condition {
	return combineConditions(HasAll, q.clauses, func(c clause) Condition {
		if len(c.aliases) == 0 {
			return c.buildCondition()
		}
		aliases := combineConditions(HasAny, c.aliases, func(term string) Condition { return Condition{Term: term} })
		return Condition{Operator: HasAny, Operands: []Condition{c.buildCondition(), aliases}}
	})
}

func (c clause) buildCondition() Condition {
	whole := combineConditions(HasSequence, c.elements, func(e element) Condition {
		if e.run != nil {
			return e.run.characters.buildCondition()
		}
		return e.buildCondition(e.mode)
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

// Match returns the parts of a text that match the query, in Unicode NFKC, or nil if it does not match.
func (q Query) Match(text Text) (matches []string) {
	for _, c := range q.clauses {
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
	slices.Sort(matches)
	return slices.Compact(matches)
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
	switch {
	case e.run == nil && t.run == nil && e.matchWord(t.word, e.mode):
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
