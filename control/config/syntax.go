package config

import (
	"errors"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
)

// maxSyntaxErrors is the number of syntax errors after which a file is not read further.
const maxSyntaxErrors = 20

var (
	headerLine     = lazyregexp.New(`^\s*\[\[?\s*[\w.-]+\s*\]`)
	assignmentLine = lazyregexp.New(`^\s*([\w.-]+)\s*=\s*(.*?)\s*(\s#.*)?$`)
	colonLine      = lazyregexp.New(`^\s*[\w.-]+:(\s|$)`)
)

// repairSyntax reports each expression that is not valid TOML and blanks it, so that the faults of
// the other lines are found in the same run. It returns a valid document.
func (r *Report) repairSyntax(text string) string {
	for range maxSyntaxErrors {
		err := toml.Unmarshal([]byte(text), new(map[string]any))
		if err == nil {
			return text
		}
		syntax, ok := errors.AsType[*toml.DecodeError](err)
		if !ok {
			r.Refuse(Problem{What: err.Error()})
			return ""
		}
		lines := strings.Split(text, "\n")
		row, _ := syntax.Position()
		row = max(0, min(row, len(lines))-1)
		first := countValidLines(text, row)
		for first < row && isBlank(lines[first]) {
			first++
		}
		// The keys below a faulty header have no known section.
		isHeader := strings.HasPrefix(strings.TrimSpace(lines[first]), "[")
		end := first + 1
		for end < len(lines) && !headerLine().MatchString(lines[end]) && (isHeader || !assignmentLine().MatchString(lines[end])) &&
			(isHeader || end <= row || strings.Contains(lines[first], "[")) {
			end++
		}
		if row >= end || isBlank(lines[row]) { // an unclosed list is noticed only at the next expression
			row = first
		}
		r.Refuse(Problem{Line: row + 1, What: explainSyntax(lines[row], strings.TrimPrefix(syntax.Error(), "toml: "))})
		clear(lines[first:end])
		text = strings.Join(lines, "\n")
	}
	r.Refuse(Problem{Line: r.Problems[len(r.Problems)-1].Line, What: "too many syntax errors; is this a TOML file?"})
	return ""
}

// countValidLines returns the number of lines up to the last expression that ends before a row.
// Rows count from 0.
func countValidLines(text string, row int) (count int) {
	var p unstable.Parser
	p.Reset([]byte(text))
	lines := newLineIndex(text)
	for p.NextExpression() {
		span := p.Expression().Raw
		if key := p.Expression().Key(); p.Expression().Kind != unstable.KeyValue && key.Next() {
			span = key.Node().Raw
		}
		last := lines.find(span.Offset + span.Length)
		if last > row {
			break
		}
		count = last
	}
	return count
}

func isBlank(line string) bool {
	line = strings.TrimSpace(line)
	return line == "" || line[0] == '#'
}

// explainSyntax adds the likely remedy to the parser's message. It never repeats a value, which may
// be a secret.
func explainSyntax(line, message string) string {
	if hint := tomledit.ExplainCharacter(line); hint != "" {
		return hint
	}
	line = strings.TrimSpace(line)
	var key, value string
	if m := assignmentLine().FindStringSubmatch(line); m != nil {
		key, value = m[1], m[2]
	}
	_, isBool := parseBool(value)
	switch {
	case strings.Contains(message, "already"):
		return message + "; a section or key may appear only once"
	case strings.HasPrefix(line, ";") || strings.HasPrefix(line, "//"):
		return "a comment starts with #"
	case strings.HasPrefix(line, "```"):
		return "remove this Markdown code fence"
	case strings.HasPrefix(line, "{") && !strings.Contains(line, "="), colonLine().MatchString(line):
		return "the file must be TOML, not YAML or JSON: write key = value below a [section] line"
	case key == "":
		return message
	case value == "":
		return key + ` has no value; write "" for an empty string, or remove the line`
	case isBool:
		return "write true or false, in lower case; a word such as \"off\" needs quotes"
	case strings.Contains(message, "escape"):
		return message + `; write \\ for a backslash, or use single quotes`
	case value[0] == '[':
		return message + `; write a list as ["a", "b"]`
	case value[0] == '"' || value[0] == '\'':
		return message + `; write one quoted string, or a list as ["a", "b"]`
	case strings.Trim(value, "0123456789,. '") == "" && strings.Count(value, ".") < 3:
		return "write a number with digits only, without separators or leading zeros"
	case value[0] != '{':
		return "text, and a number with a unit, need quotes: " + key + ` = "…"`
	}
	return message
}
