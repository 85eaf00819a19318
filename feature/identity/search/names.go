package search

import (
	"math"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/format/spelling"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// The ranks of a match, best first. The web client has the same in lib/namesearch.ts.
const (
	rankAddress = iota
	rankName    // as typed
	rankFolded  // all of its words, in any order and spelling
	rankWords
	rankPrefixes
	rankSubstrings
	rankNone
)

// firstUnspaced begins the scripts in which a name is written with and without spaces: Han, kana and Hangul.
const firstUnspaced = 0x2e80

// joiners are the apostrophes, hyphens and dots that people type in a name or leave out.
const joiners = "'\u2018\u2019\u02bb\u02bc\u2010\u2013.-"

// joinerPattern spares those that are part of a number.
var joinerPattern = lazyregexp.New(`[` + joiners + `]+(\D|$)`)

// MatchName and MatchAccount select the rows that may match a Query, and take one and two arguments of its Pattern.
// SQL cannot fold, so every name that is not ASCII passes. The index id_account_search covers MatchAccount.
const (
	MatchName    = `(replace(replace(replace(lower(name), '''', ''), '-', ''), '.', '') LIKE ? ESCAPE '\' OR length(lower(name)) <> octet_length(lower(name)))`
	MatchAccount = `(email LIKE ? ESCAPE '\' OR length(email) <> octet_length(email) OR ` + MatchName + `)`
)

// Query is a search for names. Each of its words must occur in the name or the address.
type Query struct {
	// Pattern is the argument of MatchName and MatchAccount.
	Pattern string

	phrase
	joined, split phrase // without joiners, and with spaces in their place; empty for an address
}

// phrase is one spelling of a query.
type phrase struct {
	typed string
	words []string // folded, and longest first
	whole string
}

// ParseQuery accepts any text. One without words matches every name.
func ParseQuery(text string) Query {
	q := Query{Pattern: "%", phrase: parsePhrase(text)}
	if !strings.Contains(q.typed, "@") {
		q.joined, q.split = parsePhrase(replaceJoiners(text, "")), parsePhrase(replaceJoiners(text, " "))
	}
	// Every spelling contains the parts between the joiners.
	if parts := strings.FieldsFunc(strings.Join(q.words, "-"), func(r rune) bool { return strings.ContainsRune(joiners, r) }); len(parts) > 0 {
		q.Pattern = ToSubstringPattern(slices.MinFunc(parts, compareLongestFirst))
	}
	return q
}

func parsePhrase(text string) phrase {
	p := phrase{typed: strings.ToLower(norm.NFKC.String(strings.TrimSpace(text))), words: splitWords(text)}
	p.whole = joinWords(p.words)
	slices.SortStableFunc(p.words, compareLongestFirst)
	return p
}

func compareLongestFirst(a, b string) int { return len(b) - len(a) }

func replaceJoiners(text, gap string) string {
	return joinerPattern().ReplaceAllString(norm.NFKC.String(text), gap+"$1")
}

// Address returns the text as an account's address would be stored.
func (q Query) Address() string { return q.typed }

func splitWords(text string) []string {
	return strings.FieldsFunc(spelling.Fold(norm.NFKC.String(text)), func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`,、・()"`, r) })
}

func joinWords(words []string) (text string) {
	for _, word := range words {
		last, size := utf8.DecodeLastRuneInString(text)
		if first, _ := utf8.DecodeRuneInString(word); size > 0 && min(last, first) < firstUnspaced {
			text += " "
		}
		text += word
	}
	return text
}

// rank also finds O'Neil as "oneil" and "o neil", and Jean Pierre as "Jean-Pierre". An address must match as typed.
func (q Query) rank(name, email string) int {
	typed, hasJoiners := q.rankSpelling(name, email), q.joined.typed != q.typed
	if len(q.joined.words) == 0 || !hasJoiners && !strings.ContainsAny(norm.NFKC.String(name), joiners) {
		return typed
	}
	split := q.split.rankSpelling(replaceJoiners(name, " "), "")
	// The query may begin an address, as in "t-sato". Its parts must then be whole words, and come last.
	if hasJoiners && split <= rankWords {
		split = rankSubstrings
	} else if hasJoiners {
		split = rankNone
	}
	return min(typed, max(rankFolded, min(q.joined.rankSpelling(replaceJoiners(name, ""), ""), split)))
}

func (q phrase) rankSpelling(name, email string) int {
	if len(q.words) == 0 {
		return rankSubstrings
	}
	words, address := splitWords(name), spelling.Fold(email)
	whole := joinWords(words)
	if slices.ContainsFunc(q.words, func(w string) bool { return !strings.Contains(whole, w) && !matchesAddress(address, w) }) {
		return rankNone
	}
	hasWords := q.pairWords(words, func(a, b string) bool { return a == b })
	switch {
	case q.typed == email:
		return rankAddress
	case strings.EqualFold(q.typed, name):
		return rankName
	case whole == q.whole || hasWords && len(words) == len(q.words):
		return rankFolded
	case hasWords:
		return rankWords
	case strings.HasPrefix(whole, q.whole) || strings.HasPrefix(address, q.whole) || q.pairWords(words, strings.HasPrefix):
		return rankPrefixes
	}
	return rankSubstrings
}

// matchesAddress does not find a whole address inside a longer one, which is someone else's.
func matchesAddress(address, word string) bool {
	if user, domain, _ := strings.Cut(word, "@"); user != "" && strings.Contains(domain, ".") {
		return strings.HasPrefix(address, word)
	}
	return strings.Contains(address, word)
}

// pairWords reports whether each word of the query has a word of its own.
func (q phrase) pairWords(words []string, matches func(word, wanted string) bool) bool {
	words = slices.Clone(words)
	for _, wanted := range q.words {
		i := slices.IndexFunc(words, func(word string) bool { return matches(word, wanted) })
		if i < 0 {
			return false
		}
		words = slices.Delete(words, i, i+1)
	}
	return true
}

// Source describes the rows of an SQL query whose last parameter is its LIMIT.
type Source[T any] struct {
	SQL  store.Query
	Scan func(store.Row) (T, error)
	// Describe returns the name, and the address if there is one.
	Describe func(T) (name, email string)
}

// List returns the first matches in the order of the SQL query.
func (s Source[T]) List(tx *store.Tx, q Query, limit int, args ...any) (found []T, _ error) {
	err := s.visitMatches(tx, q, limit, args, func(row T, _ int) bool {
		found = append(found, row)
		return len(found) < limit
	})
	return found, err
}

// ListBest returns the best matches, and those of one rank in the order of the SQL query.
func (s Source[T]) ListBest(tx *store.Tx, q Query, limit int, args ...any) ([]T, error) {
	var byRank [rankNone][]T
	err := s.visitMatches(tx, q, limit, args, func(row T, rank int) bool {
		if len(byRank[rank]) < limit {
			byRank[rank] = append(byRank[rank], row)
		}
		return true
	})
	found := slices.Concat(byRank[:]...)
	return found[:min(len(found), limit)], err
}

func (s Source[T]) visitMatches(tx *store.Tx, q Query, limit int, args []any, visit func(row T, rank int) bool) error {
	if len(q.words) > 0 {
		limit = math.MaxInt32
	}
	return store.Each(tx, s.SQL, append(args, limit), func(row store.Row) (bool, error) {
		v, err := s.Scan(row)
		if err != nil {
			return false, err
		}
		rank := q.rank(s.Describe(v))
		return rank == rankNone || visit(v, rank), nil
	})
}
