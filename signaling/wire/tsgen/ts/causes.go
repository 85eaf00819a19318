package ts

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strconv"
	"strings"
)

// cause is one constant of package causes.
type cause struct {
	value, meaning string
	codes          []string
}

// readCauses parses package causes. The parameter is the directory of package wire.
func readCauses(source string) ([]cause, error) {
	file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(source, "../../internal/format/causes/causes.go"), nil, parser.ParseComments)
	if err != nil {
		return nil, fmt.Errorf("ts: read the causes: %w", err)
	}
	var list []cause
	for node := range ast.Preorder(file) {
		spec, ok := node.(*ast.ValueSpec)
		if !ok {
			continue
		}
		literal, isLiteral := spec.Values[0].(*ast.BasicLit)
		codes, meaning, hasCodes := strings.Cut(strings.TrimSpace(spec.Comment.Text()), ": ")
		if !isLiteral || !hasCodes {
			return nil, fmt.Errorf(`ts: the cause %s needs a literal value and the comment "CODES: MEANING"`, spec.Names[0])
		}
		value, err := strconv.Unquote(literal.Value)
		if err != nil {
			return nil, fmt.Errorf("ts: read the cause %s: %w", spec.Names[0], err)
		}
		list = append(list, cause{value: value, meaning: meaning, codes: strings.Split(codes, ", ")})
	}
	return list, nil
}

func (g *generator) writeCauses(list []cause) {
	var values []string
	for _, c := range list {
		values = append(values, strconv.Quote(c.value))
	}
	g.out.WriteString("\n")
	g.union("Cause", "Tells apart refusals that share a code, in signaling and in the HTTP APIs. A server may send others, or none.", values)
	g.out.Truncate(g.out.Len() - 1)
}

// GenerateCauseReference returns docs/reference/causes.md. The parameter is the directory of package wire.
func GenerateCauseReference(source string) ([]byte, error) {
	list, err := readCauses(source)
	if err != nil {
		return nil, err
	}
	page := bytes.NewBufferString(strings.ReplaceAll(`# Causes of refusals

<!-- Generated from internal/format/causes by "go generate ./signaling/wire". Do not edit. -->

An error of signaling or of an HTTP API has a stable 'code'. Where refusals share a code, the field
'cause' tells them apart, and 'subject' may name what the cause concerns. Never match the English
message, which can change.

If the cause is missing or unknown to your program, go by the code.

| Cause | Codes | Meaning |
|---|---|---|
`, "'", "`"))
	for _, c := range list {
		fmt.Fprintf(page, "| `%s` | `%s` | %s |\n", c.value, strings.Join(c.codes, "`, `"), c.meaning)
	}
	return page.Bytes(), nil
}
