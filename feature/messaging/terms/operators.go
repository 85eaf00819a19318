package terms

import (
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// Query is a parsed search query. A text must match one of its alternatives, and none of its exclusions.
type Query struct {
	alternatives, exclusions []conjunction
	matchesAll               bool // in place of alternatives
}

var (
	// queryField is text up to a space outside quotation marks.
	queryField = lazyregexp.New(`(?:"[^"]*"?|[^\s"])+`)
	// exclusion does not match -5 and --force.
	exclusion = lazyregexp.New(`^-[\pL\p{So}"@:]`)
)

// ParseQuery parses words, quoted phrases, -exclusions, AND and OR. Every text is a valid query: a phrase
// that is not closed extends to the end, and an AND or OR that lacks an operand is a word.
func ParseQuery(text string) (q Query) {
	var fields []string
	all := queryField().FindAllString(normalizeQuery(text), -1)
	for i, field := range all {
		if field == "AND" && i > 0 && i < len(all)-1 {
			continue // a space means the same
		}
		if !exclusion().MatchString(field) {
			fields = append(fields, field)
		} else if words := parseWords(field); len(words) > 0 {
			q.exclusions = append(q.exclusions, words)
		}
	}
	start := 0
	for i := range len(fields) + 1 {
		if i == len(fields) || fields[i] == "OR" && i > start && i < len(fields)-1 {
			if words := parseWords(strings.Join(fields[start:i], " ")); len(words) > 0 {
				q.alternatives = append(q.alternatives, words)
			}
			start = i + 1
		}
	}
	q.matchesAll = len(q.alternatives) == 0 && (len(q.exclusions) > 0 || slices.Equal(fields, []string{"*"}))
	return q
}

// IsEmpty reports whether the query has nothing to search for, and so matches no text.
func (q Query) IsEmpty() bool { return len(q.alternatives) == 0 && !q.matchesAll }

// CountWords returns the number of searchable words, including the excluded ones.
func (q Query) CountWords() (n int) {
	for _, words := range slices.Concat(q.alternatives, q.exclusions) {
		n += words.countWords()
	}
	return n
}

// BuildCondition returns the condition of the query, or false if it requires no term. Exclusions are
// not part of it, because an index cannot prove a match.
func (q Query) BuildCondition() (Condition, bool) {
	return combineConditions(HasAny, q.alternatives, conjunction.buildCondition), len(q.alternatives) > 0
}

// Match returns the parts of a text that match the query, in Unicode NFKC, or nil if it does not match.
func (q Query) Match(text Text) (matches []string) {
	if slices.ContainsFunc(q.exclusions, func(words conjunction) bool { return words.findMatches(text) != nil }) {
		return nil
	}
	if q.matchesAll {
		return []string{}
	}
	for _, words := range q.alternatives {
		matches = append(matches, words.findMatches(text)...)
	}
	slices.Sort(matches)
	return slices.Compact(matches)
}
