// Package tomledit changes single keys of a TOML document. Start with [Parse].
//
// An edit keeps the comments and the layout, unless the key is in an inline table. The document is
// then formatted anew. In both cases all other keys keep their values.
package tomledit

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"

	"github.com/sotto-edge/sotto/internal/format/textfile"
)

// Document is a TOML document. Its keys have the form TABLE.NAME.
type Document struct {
	text   []byte
	tables map[string]any
}

// Parse parses a document in UTF-8, or in UTF-16 with a byte order mark. Edits make it UTF-8.
func Parse(text []byte) (*Document, error) {
	d := &Document{text: textfile.Decode(text), tables: map[string]any{}}
	if err := toml.Unmarshal(d.text, &d.tables); err != nil {
		if syntax, ok := errors.AsType[*toml.DecodeError](err); ok {
			line, _ := syntax.Position()
			lines := strings.Split(string(d.text), "\n")
			if hint := ExplainCharacter(lines[max(0, min(line, len(lines))-1)]); hint != "" {
				err = errors.New(hint)
			}
			err = fmt.Errorf("line %d: %w", line, err)
		}
		return nil, err
	}
	return d, nil
}

// Bytes returns the text of the document.
func (d *Document) Bytes() []byte { return d.text }

// Get returns the value of a key, or nil.
func (d *Document) Get(key string) any {
	table, name, _ := strings.Cut(key, ".")
	values, _ := d.tables[table].(map[string]any)
	return values[name]
}

// All yields the keys and their values in sorted order. The caller may set the current key.
func (d *Document) All() iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		for _, table := range slices.Sorted(maps.Keys(d.tables)) {
			values, _ := d.tables[table].(map[string]any)
			for _, name := range slices.Sorted(maps.Keys(values)) {
				if !yield(table+"."+name, values[name]) {
					return
				}
			}
		}
	}
}

// Set sets a key to a string or to a result of Get. A nil value removes the key.
func (d *Document) Set(key string, value any) (err error) {
	if reflect.DeepEqual(d.Get(key), value) {
		return nil
	}
	table, name, _ := strings.Cut(key, ".")
	values, isTable := d.tables[table].(map[string]any)
	switch {
	case name == "" || !isTable && d.tables[table] != nil:
		return fmt.Errorf("%q is not a key of a table", key)
	case !isTable:
		values = map[string]any{}
		d.tables[table] = values
	}
	var assignment []byte
	if delete(values, name); value != nil {
		values[name] = value
		assignment, err = toml.Marshal(map[string]any{name: value})
	}
	text := d.spliceAssignment(table, name, bytes.TrimSpace(assignment))
	if edited, err := Parse(text); err == nil && reflect.DeepEqual(maps.Collect(edited.All()), maps.Collect(d.All())) {
		d.text = text
		return nil
	}
	text, formatErr := toml.Marshal(d.tables)
	d.text = text
	return errors.Join(err, formatErr)
}

// spliceAssignment returns the text with a key's assignment replaced, or added to its table.
func (d *Document) spliceAssignment(table, name string, assignment []byte) []byte {
	var p unstable.Parser
	var header []string
	end, prefix := -1, "" // of the table's last expression; of its keys, if they are dotted
	for p.Reset(d.text); p.NextExpression(); {
		e := p.Expression()
		var path []string
		var span unstable.Range
		for parts := e.Key(); parts.Next(); {
			path, span = append(path, string(parts.Node().Data)), parts.Node().Raw
		}
		if e.Kind == unstable.KeyValue {
			path, span = slices.Concat(header, path), e.Raw
		} else {
			header = path
		}
		if path[0] != table || len(header) > 1 {
			continue
		}
		if end = int(span.Offset + span.Length); header == nil && len(assignment) > 0 {
			prefix = table + "."
		}
		if slices.Equal(path, []string{table, name}) {
			return slices.Concat(d.text[:span.Offset], []byte(prefix), assignment, d.text[end:])
		}
	}
	if end < 0 {
		return fmt.Appendf(slices.Clone(d.text), "\n[%s]\n%s\n", table, assignment)
	}
	line, rest, _ := bytes.Cut(d.text[end:], []byte("\n"))
	return fmt.Appendf(slices.Clone(d.text[:end]), "%s\n%s%s\n%s", line, prefix, assignment, rest)
}
