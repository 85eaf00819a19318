package terms

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/format/spelling"
)

// Limits of an Expression.
const (
	maxOperands = 32
	maxNesting  = 8
)

// Expression is a parsed eDiscovery query (docs/administer/compliance.md#keywords). The zero value matches
// every text.
type Expression struct {
	matches predicate
}

type predicate func(subject) bool

// subject computes the forms of a text when an operand first needs them.
type subject struct {
	analyze func() Text
	fold    func() string
}

// Match reports whether a text satisfies the expression.
func (e Expression) Match(text string) bool {
	return e.matches == nil || e.matches(subject{
		analyze: sync.OnceValue(func() Text { return Analyze(text) }),
		fold:    sync.OnceValue(func() string { return spelling.Fold(removeInnerMarkup(normalizeText(text))) }),
	})
}

var (
	// lexeme is a phrase, a parenthesis or a word. Empty parentheses belong to a word, as in main().
	lexeme = lazyregexp.New(`"[^"]*"?|[()]|[^\s"()](?:\(\)|[^\s"()])*`)
	// foreignOperator matches the operators of other products. Taken as words, they can hide messages.
	foreignOperator = lazyregexp.New(`^(?:NOT|XOR|O?NEAR|AROUND|(?i:near|pre|w)?/\d+|\|\|?|&&|[-!](?:\pL.*)?|.*~\d*|.+\|.+|(?i:from|to|in|subject|before|after):.*)$`)
)

// ParseExpression parses words, phrases, wildcards, AND, OR and parentheses, and refuses other syntax.
// Errors are meant for the author of the query.
func ParseExpression(text string) (Expression, error) {
	if mention().MatchString(text) {
		return Expression{}, errors.New("mentions are not searchable; select a sender or a member instead")
	}
	if strings.TrimSpace(text) == "" {
		return Expression{}, nil
	}
	p := parser{rest: lexeme().FindAllString(normalizeQuery(text), -1)}
	matches, err := p.parseAlternatives(0)
	if err == nil && len(p.rest) > 0 {
		err = errors.New("a closing parenthesis has no opening one")
	}
	return Expression{matches: matches}, err
}

type parser struct {
	rest     []string
	operands int
}

func (p *parser) skipLexeme(want string) bool {
	if len(p.rest) == 0 || p.rest[0] != want {
		return false
	}
	p.rest = p.rest[1:]
	return true
}

func (p *parser) isAtGroupEnd() bool {
	return len(p.rest) == 0 || p.rest[0] == "OR" || p.rest[0] == ")"
}

func (p *parser) parseAlternatives(depth int) (predicate, error) {
	var alternatives []predicate
	for len(alternatives) == 0 || p.skipLexeme("OR") {
		var required []predicate
		for len(required) == 0 || p.skipLexeme("AND") || !p.isAtGroupEnd() {
			operand, err := p.parseOperand(depth)
			if err != nil {
				return nil, err
			}
			required = append(required, operand)
		}
		alternatives = append(alternatives, func(s subject) bool {
			return !slices.ContainsFunc(required, func(matches predicate) bool { return !matches(s) })
		})
	}
	return func(s subject) bool {
		return slices.ContainsFunc(alternatives, func(matches predicate) bool { return matches(s) })
	}, nil
}

func (p *parser) parseOperand(depth int) (predicate, error) {
	if p.isAtGroupEnd() || p.rest[0] == "AND" {
		return nil, errors.New("a keyword is missing beside AND, OR or a parenthesis")
	}
	if p.skipLexeme("(") {
		if depth == maxNesting {
			return nil, fmt.Errorf("parentheses can be nested at most %d deep", maxNesting)
		}
		group, err := p.parseAlternatives(depth + 1)
		if err == nil && !p.skipLexeme(")") {
			err = errors.New("a parenthesis is not closed")
		}
		return group, err
	}
	if p.operands++; p.operands > maxOperands {
		return nil, fmt.Errorf("a query has at most %d keywords and phrases", maxOperands)
	}
	operand := p.rest[0]
	p.rest = p.rest[1:]
	return compileOperand(operand)
}

// compileOperand returns a predicate that, without wildcards, matches everything that search does.
func compileOperand(operand string) (predicate, error) {
	query, folded, quoted := parseWords(operand), spelling.Fold(strings.Trim(operand, `"`)), operand[0] == '"'
	switch {
	case strings.Count(operand, `"`) == 1:
		return nil, errors.New("a quotation mark is not closed")
	case strings.TrimFunc(folded, func(r rune) bool { return r == '*' || r == '?' || unicode.IsSpace(r) }) == "":
		return nil, fmt.Errorf("%s has nothing to search for", operand)
	case quoted:
	case strings.EqualFold(operand, "or"):
		return nil, errors.New(`OR is an operator only in capitals; to search for the word, put it in quotation marks`)
	case operand == "または" || operand == "又は" || strings.TrimRight(operand, ",、") != operand:
		return nil, errors.New("only OR separates alternatives")
	case foreignOperator().MatchString(operand):
		return nil, fmt.Errorf("%s is not a supported operator; to search for it, put it in quotation marks", operand)
	case query.countWords() == 0:
		return nil, fmt.Errorf("%s has no searchable word; to search for punctuation, put it in quotation marks", operand)
	}
	matchWords := func(s subject) bool { return query.findMatches(s.analyze()) != nil }
	// The dictionary's word boundaries can hide a name, as in 支店長野口. They apply only to the suffixes
	// of prefectures, so that 京都 does not match every address in 東京都.
	needsBoundaries := quoted
	if strings.TrimFunc(folded, isJapanese) == "" {
		needsBoundaries = strings.TrimRight(folded, "都府県") != folded
	}
	if !strings.ContainsAny(folded, "*?") && query.countWords() > 0 && needsBoundaries {
		return matchWords, nil
	}
	wildcards := strings.NewReplacer(`\*`, `\S*`, `\?`, `\S`, " ", `[^\pL\pN]+`)
	pattern, err := regexp.Compile(wildcards.Replace(regexp.QuoteMeta(strings.Join(strings.Fields(strings.Trim(folded, "*")), " "))))
	if err != nil {
		return nil, fmt.Errorf("%s is too complex", operand)
	}
	// Matching by words would ignore an inner wildcard, and the punctuation in *@example.org.
	core := strings.TrimRight(strings.Trim(folded, "*"), "?")
	patternOnly := strings.ContainsAny(core, "*?") || strings.Contains(folded, "*") && strings.TrimFunc(core, unicode.IsPunct) != core
	return func(s subject) bool { return pattern.MatchString(s.fold()) || !patternOnly && matchWords(s) }, nil
}
