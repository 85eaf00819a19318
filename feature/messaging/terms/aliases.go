package terms

import (
	"slices"
	"strings"
)

// mentionTermPrefix precedes the account of a mention. No word has it.
const mentionTermPrefix = "\x02"

func listMentionTerms(text string) (terms []string) {
	if strings.Contains(text, "<@") {
		for _, written := range mention().FindAllString(text, -1) {
			terms = append(terms, mentionTermPrefix+written[2:len(written)-1])
		}
	}
	return terms
}

// AddAliases lets a word or quoted phrase of the query also match the given mentions and emoji. It ignores
// an alias that is not a single mention, emoji or word.
func (q *Query) AddAliases(word string, aliases []string) {
	var terms []string
	for _, alias := range aliases {
		if text := Analyze(alias); len(text.mentions) == 1 {
			terms = append(terms, text.mentions[0])
		} else if len(text.tokens) == 1 && text.tokens[0].run == nil {
			terms = append(terms, text.tokens[0].folded)
		}
	}
	named := parseWords(word)
	for _, words := range slices.Concat(q.alternatives, q.exclusions) {
		for i, c := range words {
			if slices.ContainsFunc(named, func(other clause) bool { return other.written == c.written }) {
				words[i].aliases = append(c.aliases, terms...)
			}
		}
	}
}

// findAliases returns the matching emoji. For a mention, which readers see as a name, it returns the clause.
func (c clause) findAliases(text Text) (matches []string) {
	for _, term := range c.aliases {
		if slices.Contains(text.mentions, term) {
			matches = append(matches, c.written)
		}
		for _, t := range text.tokens {
			if t.folded == term {
				matches = append(matches, text.normalized[t.start:t.end])
			}
		}
	}
	return matches
}
