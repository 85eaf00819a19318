package ical

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// The limits of Parse.
const (
	MaxObjectBytes = 1 << 20
	maxNesting     = 8
	maxLines       = 20_000
)

// Component is a parsed component (RFC 5545 §3.6). It keeps the bytes of its content lines, so that
// Encode changes only what was edited.
type Component struct {
	Name       string // in upper case
	begin, end string
	entries    []entry
}

// entry is a property, or else a nested component.
type entry struct {
	Property
	child *Component
}

// Property is a content line (RFC 5545 §3.1). The zero value stands for an absent one.
type Property struct {
	Name   string // in upper case
	Value  string // unfolded, but still escaped
	header string // the name and the parameters
	raw    string
}

// Parse reads one iCalendar object. It tolerates a byte order mark, empty lines and LF line endings.
// Its errors do not quote the data.
func Parse(data []byte) (*Component, error) {
	if len(data) > MaxObjectBytes {
		return nil, fmt.Errorf("ical: the object exceeds %d bytes", MaxObjectBytes)
	}
	var open []*Component
	for rest, number := string(data), 1; rest != ""; number++ {
		raw := cutContentLine(rest)
		rest = rest[len(raw):]
		p, err := parseProperty(raw)
		name := strings.ToUpper(strings.TrimSpace(p.Value))
		switch {
		case err != nil:
			return nil, fmt.Errorf("ical: content line %d: %w", number, err)
		case number > maxLines:
			return nil, fmt.Errorf("ical: more than %d content lines", maxLines)
		case len(open) == 0 && (p.Name != "BEGIN" || name != "VCALENDAR"):
			return nil, errors.New("ical: the object does not start with BEGIN:VCALENDAR")
		case p.Name == "BEGIN" && len(open) == maxNesting:
			return nil, fmt.Errorf("ical: components are nested more than %d deep", maxNesting)
		case p.Name == "BEGIN":
			open = append(open, &Component{Name: name, begin: raw})
			continue
		}
		current := open[len(open)-1]
		if p.Name != "END" {
			current.entries = append(current.entries, entry{Property: p})
			continue
		}
		if name != current.Name {
			return nil, fmt.Errorf("ical: content line %d: END does not match BEGIN", number)
		}
		if current.end, open = raw, open[:len(open)-1]; len(open) > 0 {
			parent := open[len(open)-1]
			parent.entries = append(parent.entries, entry{child: current})
		} else if rest != "" {
			return nil, errors.New("ical: data follows END:VCALENDAR")
		} else {
			return current, nil
		}
	}
	return nil, errors.New("ical: END:VCALENDAR is missing")
}

// ScanProperties returns the properties of a name from all components, also of an object that Parse
// refuses. A malformed content line that starts with the name gives the zero Property.
func ScanProperties(text, name string) (list []Property) {
	for text != "" {
		raw := cutContentLine(text)
		text = text[len(raw):]
		if p, err := parseProperty(raw); p.Name == name || err != nil && strings.HasPrefix(strings.ToUpper(Unfold(raw)), name) {
			list = append(list, p)
		}
	}
	return list
}

const leadingSpace = "\ufeff\r\n\t "

// cutContentLine returns the first content line, with its continuations and the adjacent empty lines.
func cutContentLine(text string) string {
	for i := len(text) - len(strings.TrimLeft(text, leadingSpace)); i+1 < len(text); i++ {
		if text[i] == '\n' && strings.IndexByte(" \t\r\n", text[i+1]) < 0 {
			return text[:i+1]
		}
	}
	return text
}

// Unfold joins folded lines, and separates the others with LF.
func Unfold(text string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		if line[0] == ' ' || line[0] == '\t' {
			line = line[1:]
		} else if out.Len() > 0 {
			out.WriteByte('\n')
		}
		out.WriteString(strings.TrimRight(line, "\r\n"))
	}
	return out.String()
}

func parseProperty(raw string) (Property, error) {
	line := strings.ReplaceAll(Unfold(strings.TrimLeft(raw, leadingSpace)), "\n", "")
	if !utf8.ValidString(line) { // only now, because some programs fold within a character
		return Property{}, errors.New("not UTF-8")
	}
	if strings.Contains(line, "\r") {
		return Property{}, errors.New("CR without LF")
	}
	header, value, found := cutUnquoted(line, ':')
	name, _, _ := strings.Cut(header, ";")
	if !found || name == "" || strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return Property{}, errors.New("want NAME:VALUE")
	}
	return Property{Name: strings.ToUpper(name), Value: value, header: header, raw: raw}, nil
}

func cutUnquoted(text string, separator byte) (before, after string, found bool) {
	quoted := false
	for i := range len(text) {
		if text[i] == '"' {
			quoted = !quoted
		} else if text[i] == separator && !quoted {
			return text[:i], text[i+1:], true
		}
	}
	return text, "", false
}

// GetParameter returns the value of a parameter without its quotes, or "".
func (p Property) GetParameter(name string) string {
	for rest := p.header; rest != ""; {
		var parameter string
		parameter, rest, _ = cutUnquoted(rest, ';')
		if key, value, _ := strings.Cut(parameter, "="); strings.EqualFold(key, name) {
			return strings.Trim(value, `"`)
		}
	}
	return ""
}

// GetText returns the unescaped value (RFC 5545 §3.3.11) of the first property of a name, without
// surrounding space.
func (c *Component) GetText(name string) string {
	value := c.GetProperty(name).Value
	if strings.Contains(value, `\`) {
		value = strings.NewReplacer(`\\`, `\`, `\;`, ";", `\,`, ",", `\n`, "\n", `\N`, "\n").Replace(value)
	}
	return strings.TrimSpace(value)
}

// SetText replaces the value of the first property of a name and keeps its parameters, or adds one.
func (c *Component) SetText(name, text string) {
	if c.findProperty(name) < 0 {
		c.entries = slices.Insert(c.entries, 0, entry{Property: Property{Name: name, header: name}})
	}
	p := &c.entries[c.findProperty(name)].Property
	p.Value = escape(text)
	p.raw = c.matchLineEndings(string(fold(nil, p.header+":"+p.Value)))
}

func (c *Component) matchLineEndings(raw string) string {
	if strings.Contains(c.begin, "\r") {
		return raw
	}
	return strings.ReplaceAll(raw, "\r", "")
}

func (c *Component) findProperty(name string) int {
	return slices.IndexFunc(c.entries, func(e entry) bool { return e.Name == name })
}

// GetProperty returns the first property of a name.
func (c *Component) GetProperty(name string) Property {
	if i := c.findProperty(name); i >= 0 {
		return c.entries[i].Property
	}
	return Property{}
}

func (c *Component) listProperties(name string) (list []Property) {
	for _, e := range c.entries {
		if e.Name == name {
			list = append(list, e.Property)
		}
	}
	return list
}

// CopyProperties replaces the properties of the names with those of another component, which may have none.
func (c *Component) CopyProperties(from *Component, names ...string) {
	for _, name := range names {
		at := max(c.findProperty(name), 0)
		c.entries = slices.DeleteFunc(c.entries, func(e entry) bool { return e.Name == name })
		for i, p := range from.listProperties(name) {
			p.raw = c.matchLineEndings(p.raw)
			c.entries = slices.Insert(c.entries, at+i, entry{Property: p})
		}
	}
}

// ListChildren returns the nested components of a name.
func (c *Component) ListChildren(name string) (list []*Component) {
	for _, e := range c.entries {
		if e.child != nil && e.child.Name == name {
			list = append(list, e.child)
		}
	}
	return list
}

// PrependChild adds a component before the other nested ones.
func (c *Component) PrependChild(child *Component) {
	at := slices.IndexFunc(c.entries, func(e entry) bool { return e.child != nil })
	if at < 0 {
		at = len(c.entries)
	}
	c.entries = slices.Insert(c.entries, at, entry{child: child})
}

// RemoveChildren removes the nested components that match.
func (c *Component) RemoveChildren(matches func(*Component) bool) {
	c.entries = slices.DeleteFunc(c.entries, func(e entry) bool { return e.child != nil && matches(e.child) })
}

// Encode returns the component in iCalendar format.
func (c *Component) Encode() []byte {
	out := bytes.NewBufferString(c.begin)
	for _, e := range c.entries {
		if out.WriteString(e.raw); e.child != nil {
			out.Write(e.child.Encode())
		}
	}
	out.WriteString(c.end)
	return out.Bytes()
}
