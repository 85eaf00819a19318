package config

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

// Document returns c as an annotated TOML file.
func Document(c Config) string {
	var b strings.Builder
	comment(&b, "Sotto configuration. Every key is shown with its default and may be omitted. `sotto config check FILE` validates a file. The environment variable SOTTO_SECTION_KEY, such as SOTTO_SERVER_URL, overrides a key.")
	for s := range sections(c) {
		b.WriteByte('\n')
		comment(&b, s.doc)
		if s.live {
			comment(&b, "This section is reloaded on SIGHUP.")
		}
		b.WriteString("[" + s.name + "]\n")
		for e := range s.entries() {
			b.WriteByte('\n')
			_, key, _ := strings.Cut(e.key, ".")
			if isSecret(e.tag) {
				e.doc += " To read it from a file, set " + key + "_file instead."
			}
			if e.tag.Get("console") != "" {
				e.doc += " If it is omitted, the console can set it."
			}
			comment(&b, e.doc)
			if e.key == connectorKey && e.value.Bool() == deriveConnector(c.Static) {
				b.WriteString("#" + key + " = true\n") // a value would stay when recording is turned on
				continue
			}
			b.WriteString(key + " = " + literal(e.value, e.tag, false) + "\n")
		}
	}
	return b.String()
}

// Effective returns the configuration as a TOML file with its secrets masked. A comment gives the
// source of each value.
func (r *Report) Effective() string {
	var b strings.Builder
	for s := range sections(r.Config) {
		fmt.Fprintf(&b, "[%s]\n", s.name)
		for e := range s.entries() {
			from, source := r.origins[e.key], "default"
			if from.variable != "" {
				source = from.variable
			} else if from.stored {
				source = "console"
			} else if from.line > 0 {
				source = fmt.Sprintf("%s:%d", r.File, from.line)
			}
			if from.secretFile != "" {
				source += ", read from " + from.secretFile
			}
			fmt.Fprintf(&b, "%s = %s # %s\n", e.tag.Get("toml"), literal(e.value, e.tag, true), source)
		}
		b.WriteByte('\n')
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// literal writes the value of a field as TOML. It panics on a kind that no key may have.
func literal(v reflect.Value, tag reflect.StructTag, mask bool) string {
	var items []string
	switch v.Kind() {
	case reflect.String:
		if mask && isSecret(tag) && v.String() != "" {
			return `"********"`
		}
		return basicString(v.String())
	case reflect.Int:
		return strconv.FormatInt(v.Int(), 10)
	case reflect.Float64:
		text := strconv.FormatFloat(v.Float(), 'g', -1, 64)
		if !strings.ContainsAny(text, ".e") {
			text += ".0"
		}
		return text
	case reflect.Bool:
		return strconv.FormatBool(v.Bool())
	case reflect.Slice:
		for i := range v.Len() {
			items = append(items, literal(v.Index(i), tag, mask))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case reflect.Struct:
		for _, f := range listFields(v.Type()) {
			items = append(items, f.Tag.Get("toml")+" = "+literal(v.FieldByIndex(f.Index), f.Tag, mask))
		}
		return "{ " + strings.Join(items, ", ") + " }"
	}
	panic("config: no literal for " + v.Kind().String())
}

// basicString quotes as TOML does, which knows fewer escapes than Go.
func basicString(s string) string {
	var b strings.Builder
	b.WriteByte('"')
	for _, r := range s {
		switch {
		case r == '"' || r == '\\':
			b.WriteByte('\\')
			b.WriteRune(r)
		case r < 0x20 || r == 0x7f:
			fmt.Fprintf(&b, `\u%04X`, r)
		default:
			b.WriteRune(r)
		}
	}
	b.WriteByte('"')
	return b.String()
}

// comment writes text as comment lines of at most 80 columns.
func comment(b *strings.Builder, text string) {
	width := 0
	for _, word := range strings.Fields(text) {
		if width > 0 && width+1+len(word) > 80 {
			b.WriteByte('\n')
			width = 0
		}
		if width == 0 {
			b.WriteByte('#')
			width = 1
		}
		b.WriteString(" " + word)
		width += 1 + len(word)
	}
	b.WriteByte('\n')
}
