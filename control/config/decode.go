package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"
)

// decoder stores the values of a document and of the environment in a Report. Unlike the decoder of
// go-toml, it continues after a fault and records where each key was set.
type decoder struct {
	report   *Report
	lines    lineIndex
	variable string // being decoded; empty: the file is
	// assigned holds the line of each assignment by the field's address, which tells the entries of an
	// array of tables apart.
	assigned     map[any]assignment
	arrayHeaders map[string]bool // as written
	sandboxed    bool            // the document must not make this process read files

	staged map[string][]byte // secret files that take the place of those on disk
}

type assignment struct {
	line int
	name string // as written
}

// target is the table or key that a path leads to. The zero value is the root table.
type target struct {
	key      string // in lower case, with its section
	name     string // the last part, as written
	value    reflect.Value
	tag      reflect.StructTag
	fromFile bool // the path ends in the _file form of a secret
}

func newDecoder(r *Report) *decoder {
	return &decoder{report: r, assigned: map[any]assignment{}, arrayHeaders: map[string]bool{}}
}

// lineIndex holds the offsets of a text's line feeds.
type lineIndex []uint32

func newLineIndex(text string) (index lineIndex) {
	for i := range len(text) {
		if text[i] == '\n' {
			index = append(index, uint32(i))
		}
	}
	return index
}

// find returns the line of an offset, counted from 1.
func (index lineIndex) find(offset uint32) int {
	before, _ := slices.BinarySearch(index, offset)
	return before + 1
}

func (d *decoder) refuse(line int, key, what string) {
	if d.variable != "" {
		line, what = 0, what+" (set by "+d.variable+")"
	}
	d.report.Problems = append(d.report.Problems, Problem{Line: line, Key: key, What: what})
}

// decodeDocument decodes a valid TOML document.
func (d *decoder) decodeDocument(text string) {
	var p unstable.Parser
	p.Reset([]byte(text))
	d.lines = newLineIndex(text)
	table, known := target{}, true
	for p.NextExpression() {
		switch node := p.Expression(); {
		case node.Kind != unstable.KeyValue:
			table, known = d.openTable(node)
		case known:
			d.decodeKeyValue(table, node)
		}
	}
}

// openTable returns the table of a [header] or [[header]].
func (d *decoder) openTable(node *unstable.Node) (target, bool) {
	t, line, ok := d.resolve(target{}, node)
	switch isArray := node.Kind == unstable.ArrayTable; {
	case !ok:
	case isTableList(t.value.Type()):
		d.recordOrigin(t, origin{line: line})
		if isArray {
			d.appendTable(t, line, strings.Join(readKey(node), "."))
		}
		return t, true
	case t.value.Kind() != reflect.Struct:
		d.refuse(line, t.key, "this is a key, not a section: want "+describeType(t))
	case isArray:
		d.refuse(line, t.key, "write the section with single brackets: ["+t.key+"]")
		return t, true
	default:
		d.recordOrigin(t, origin{line: line})
		return t, true
	}
	return t, false
}

// appendTable opens an entry of an array of tables. The first header of each spelling starts a new
// list.
func (d *decoder) appendTable(list target, line int, header string) {
	field := list.value.Addr().Interface()
	if !d.arrayHeaders[header] {
		if earlier, ok := d.assigned[field]; ok {
			d.warnOverride(list.key, assignment{line, header}, earlier)
		}
		d.arrayHeaders[header] = true
		list.value.SetLen(0)
	}
	d.assigned[field] = assignment{line, header}
	list.value.Set(reflect.Append(list.value, reflect.Zero(list.value.Type().Elem())))
}

func (d *decoder) warnOverride(key string, later, earlier assignment) {
	d.report.Warn(Problem{Line: later.line, Key: key, What: fmt.Sprintf(
		"%s on line %d overrides %s on line %d, because both name the same key; remove or rename one", later.name, later.line, earlier.name, earlier.line)})
}

func readKey(node *unstable.Node) (names []string) {
	for it := node.Key(); it.Next(); {
		names = append(names, string(it.Node().Data))
	}
	return names
}

// resolve follows the dotted key of a node from a table, and reports an unknown key.
func (d *decoder) resolve(from target, node *unstable.Node) (t target, line int, ok bool) {
	names, first := readKey(node), node.Key()
	first.Next()
	t, line = from, d.lines.find(first.Node().Raw.Offset)
	for _, name := range names {
		if t, ok = d.findChild(t, name); !ok {
			key := strings.TrimPrefix(from.key+"."+strings.Join(names, "."), ".")
			d.refuse(line, key, "unknown key"+suggestForLine(strings.ToLower(key)))
			break
		}
	}
	return t, line, ok
}

// findChild returns a key of a table. Names match in any case, and a hyphen matches an underscore.
func (d *decoder) findChild(table target, written string) (target, bool) {
	name := strings.ReplaceAll(strings.ToLower(written), "-", "_")
	v := table.value
	if !v.IsValid() {
		v = reflect.ValueOf(&d.report.Config).Elem()
	}
	if isTableList(v.Type()) { // the last entry is the open one
		if v.Len() == 0 {
			v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
		}
		v = v.Index(v.Len() - 1)
	}
	var found target
	if v.Kind() != reflect.Struct {
		return found, false
	}
	for _, f := range listFields(v.Type()) {
		key := f.Tag.Get("toml")
		if key == name || !found.value.IsValid() && isSecret(f.Tag) && key+"_file" == name {
			found = target{strings.TrimPrefix(table.key+"."+key, "."), written, v.FieldByIndex(f.Index), f.Tag, key != name}
		}
	}
	return found, found.value.IsValid()
}

func (d *decoder) decodeKeyValue(table target, node *unstable.Node) {
	t, line, ok := d.resolve(table, node)
	if !ok {
		return
	}
	if t.value.Kind() != reflect.Struct && d.variable == "" {
		field := t.value.Addr().Interface()
		if earlier, ok := d.assigned[field]; ok && t.fromFile != (len(earlier.name) > len(t.tag.Get("toml"))) {
			d.refuse(line, t.key, fmt.Sprintf("%s and %s on line %d are both set; remove one", t.name, earlier.name, earlier.line))
		} else if ok {
			d.warnOverride(t.key, assignment{line, t.name}, earlier)
		}
		d.assigned[field] = assignment{line, t.name}
	}
	value, from := node.Value(), origin{line: line}
	switch {
	case !t.fromFile:
		d.decodeValue(t, line, value)
	case value.Kind != unstable.String:
		d.refuse(line, t.key+"_file", "want the path of a file, in quotes")
	case d.sandboxed:
		from.secretFile = string(value.Data)
		d.report.Warn(Problem{Line: line, Key: t.key + "_file", What: "the file was not read, so its secret was not checked"})
	default:
		from.secretFile = string(value.Data)
		if err := d.setFromFile(t, from.secretFile); err != nil {
			d.refuse(line, t.key+"_file", err.Error())
		}
	}
	d.recordOrigin(t, from)
}

func (d *decoder) recordOrigin(t target, o origin) {
	if d.variable == "" {
		d.report.origins[t.key] = o
		if list, _ := splitLast(t.key); list != "" && d.report.origins[list] == (origin{}) {
			d.report.origins[list] = origin{line: o.line}
		}
	}
}

// decodeValue stores a TOML value. A single value is accepted for a list.
func (d *decoder) decodeValue(t target, line int, node *unstable.Node) {
	var err error
	switch kind := t.value.Kind(); {
	case kind == reflect.Struct && node.Kind == unstable.InlineTable:
		for it := node.Children(); it.Next(); {
			d.decodeKeyValue(t, it.Node())
		}
	case kind == reflect.Slice && node.Kind == unstable.Array:
		t.value.Set(reflect.MakeSlice(t.value.Type(), 0, 0))
		for it := node.Children(); it.Next(); {
			d.appendValue(t, line, it.Node())
		}
	case kind == reflect.Slice && node.Kind == unstable.String:
		err = setText(t, string(node.Data))
	case kind == reflect.Slice:
		t.value.Set(reflect.MakeSlice(t.value.Type(), 0, 0))
		d.appendValue(t, line, node)
	default:
		err = setScalar(t, node.Kind, string(node.Data))
	}
	if err != nil {
		d.refuse(line, t.key, err.Error())
	}
}

func (d *decoder) appendValue(list target, line int, node *unstable.Node) {
	item := list
	item.value = reflect.New(list.value.Type().Elem()).Elem()
	before := len(d.report.Problems)
	d.decodeValue(item, line, node)
	if len(d.report.Problems) == before || node.Kind == unstable.InlineTable && item.value.Kind() == reflect.Struct {
		list.value.Set(reflect.Append(list.value, item.value))
	}
}

func isTableList(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct
}
