package scim

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// The limits of one filter or path.
const (
	maxExpressionBytes = 8192
	maxNesting         = 32
	maxComparisons     = 100
)

// path is attribute[filter].sub (RFC 7644 §3.5.2), with names in lower case. An attribute of an
// extension keeps its URN, and so is not a supported attribute.
type path struct {
	attribute, sub string
	filter         *Filter
}

// parser reads the grammar of RFC 7644 §3.4.2.2. It also accepts a comparison after brackets, as in
// Entra ID's emails[type eq "work"].value eq "…". The first error discards the remaining input.
type parser struct {
	text, rest         string
	parent             string // the attribute whose brackets are open
	depth, comparisons int
	failure            string
}

func newParser(text string) *parser {
	p := &parser{text: text, rest: text}
	if len(text) > maxExpressionBytes {
		p.fail("the expression exceeds %d bytes", maxExpressionBytes)
	}
	return p
}

// parseFilter returns nil for an empty filter.
func parseFilter(text string) (*Filter, error) {
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}
	p := newParser(text)
	f := p.readDisjunction()
	return f, p.finish("invalidFilter")
}

func parsePath(text string) (path, error) {
	p := newParser(text)
	target := p.readPath()
	return target, p.finish("invalidPath")
}

func (p *parser) fail(format string, args ...any) {
	if p.failure == "" {
		p.failure = fmt.Sprintf("at byte %d: ", len(p.text)-len(p.rest)) + fmt.Sprintf(format, args...)
	}
	p.rest = ""
}

func (p *parser) finish(scimType string) error {
	if p.skipSpace(); p.rest != "" {
		p.fail("unexpected text after the expression")
	}
	if p.failure != "" {
		return invalid(scimType, p.failure)
	}
	return nil
}

func (p *parser) skipSpace() { p.rest = strings.TrimLeft(p.rest, " \t\r\n") }

func (p *parser) acceptSymbol(symbol string) (found bool) {
	p.skipSpace()
	p.rest, found = strings.CutPrefix(p.rest, symbol)
	return found
}

func (p *parser) readWord() string { return strings.ToLower(p.readExactWord()) }

func (p *parser) readExactWord() string {
	p.skipSpace()
	word := p.rest
	if end := strings.IndexAny(word, " \t\r\n[]()\""); end >= 0 {
		word = word[:end]
	}
	p.rest = p.rest[len(word):]
	return word
}

// acceptKeyword reads one of the keywords, or returns "" and reads nothing.
func (p *parser) acceptKeyword(keywords ...string) string {
	before := p.rest
	if word := p.readWord(); slices.Contains(keywords, word) {
		return word
	}
	p.rest = before
	return ""
}

func (p *parser) readDisjunction() *Filter { return p.readOperands(opOr, p.readConjunction) }
func (p *parser) readConjunction() *Filter { return p.readOperands(opAnd, p.readFactor) }

func (p *parser) readOperands(op string, readOperand func() *Filter) *Filter {
	operands := []*Filter{readOperand()}
	for p.acceptKeyword(op) != "" {
		operands = append(operands, readOperand())
	}
	if len(operands) == 1 {
		return operands[0]
	}
	return &Filter{op: op, operands: operands}
}

// readNested reads a filter and its closing parenthesis or bracket.
func (p *parser) readNested(closing string) *Filter {
	if p.depth++; p.depth > maxNesting {
		p.fail("more than %d levels of nesting", maxNesting)
	}
	f := p.readDisjunction()
	if p.depth--; !p.acceptSymbol(closing) {
		p.fail("expected %q", closing)
	}
	return f
}

func (p *parser) readFactor() *Filter {
	if p.acceptKeyword(opNot) != "" {
		if !p.acceptSymbol("(") {
			p.fail(`expected "(" after not`)
		}
		return &Filter{op: opNot, operands: []*Filter{p.readNested(")")}}
	}
	if p.acceptSymbol("(") {
		return p.readNested(")")
	}
	target := p.readPath()
	op := p.acceptKeyword("eq", "ne", "co", "sw", "ew", "gt", "ge", "lt", "le", "pr")
	if target.filter == nil {
		return p.readComparison(target, op)
	}
	selection := target.filter
	if op != "" || target.sub != "" {
		selection = &Filter{op: opAnd, operands: []*Filter{selection, p.readComparison(target, op)}}
	}
	return &Filter{op: opAny, attribute: target.attribute, operands: []*Filter{selection}}
}

func (p *parser) readPath() (target path) {
	name := p.readWord()
	if name == "" {
		p.fail("expected an attribute")
	}
	if p.parent != "" {
		return path{attribute: p.parent, sub: name}
	}
	for _, schema := range []string{userSchema, groupSchema} {
		name = strings.TrimPrefix(name, strings.ToLower(schema)+":")
	}
	if target.attribute = name; !strings.Contains(name, ":") {
		target.attribute, target.sub, _ = strings.Cut(name, ".")
	}
	if target.attribute == "" {
		p.fail("expected an attribute")
	}
	if p.acceptSymbol("[") {
		p.parent = target.attribute
		target.filter = p.readNested("]")
		if p.parent = ""; p.acceptSymbol(".") {
			if target.sub = p.readWord(); target.sub == "" {
				p.fail("expected a sub-attribute")
			}
		}
	}
	return target
}

// readComparison reads what follows an operator, and checks that it suits the attribute's type.
func (p *parser) readComparison(target path, op string) *Filter {
	f := &Filter{op: op, attribute: target.attribute, sub: target.sub}
	if p.comparisons++; p.comparisons > maxComparisons {
		p.fail("more than %d comparisons", maxComparisons)
	}
	isEquality := op == "eq" || op == "ne"
	switch {
	case op == "":
		p.fail("expected eq, ne, co, sw, ew, gt, ge, lt, le or pr")
	case op == "pr":
		return f
	case isEquality && p.acceptKeyword("null") != "": // the same as unassigned (RFC 7643 §2.5)
		if f.op = "pr"; op == "eq" {
			return &Filter{op: opNot, operands: []*Filter{f}}
		}
		return f
	}
	f.value = p.readValue()
	switch name := f.formatName(); name {
	case "active", "emails.primary":
		if !isEquality {
			p.fail("%s does not apply to the boolean %s", op, name)
		}
		f.value = strings.ToLower(f.value)
	case "meta.created", "meta.lastmodified":
		if op != "co" && op != "sw" && op != "ew" {
			f.instant = p.parseTime(f.value)
		}
	}
	return f
}

// readValue returns a JSON string, number or boolean as text. It also takes a bare word as a string,
// which RFC 7644 §3.4.2.2 forbids but the tutorial of Entra ID shows.
func (p *parser) readValue() (value string) {
	if p.skipSpace(); !strings.HasPrefix(p.rest, `"`) {
		value = p.readExactWord()
		if value == "" || strings.EqualFold(value, "null") || value[0] == '{' || value[0] == '\'' || strings.ContainsRune(value, 0) || !utf8.ValidString(value) {
			p.fail("expected a string in double quotes, a number, true or false")
		}
		return value
	}
	decoder := json.NewDecoder(strings.NewReader(p.rest))
	if decoder.Decode(&value) != nil || strings.ContainsRune(value, 0) {
		p.fail("expected a JSON string without NUL")
		return ""
	}
	p.rest = p.rest[decoder.InputOffset():]
	return value
}

// parseTime reads an xsd:dateTime. One without a time zone is in UTC.
func (p *parser) parseTime(text string) *time.Time {
	for _, zone := range []string{"", "Z"} {
		if instant, err := time.Parse(time.RFC3339, text+zone); err == nil {
			return &instant
		}
	}
	p.fail(`expected a time such as "2030-01-31T09:00:00Z"`)
	return nil
}
