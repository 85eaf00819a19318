package component

import (
	"bytes"
	"encoding/xml"
)

// Namespaces.
const (
	NSAccept  = "jabber:component:accept"
	NSPing    = "urn:xmpp:ping"
	NSStanzas = "urn:ietf:params:xml:ns:xmpp-stanzas"
	nsStreams = "http://etherx.jabber.org/streams"
)

// Element is an XML element. A written element without Space inherits its parent's.
type Element struct {
	Space, Name string
	Attributes  []string // names and values in turn
	Text        string
	Children    []Element
}

// NewElement takes the names and values of attributes in turn. Empty ones are not written.
func NewElement(space, name string, attributes ...string) Element {
	return Element{Space: space, Name: name, Attributes: attributes}
}

// WithChildren returns the element with further children.
func (e Element) WithChildren(children ...Element) Element {
	e.Children = append(e.Children[:len(e.Children):len(e.Children)], children...)
	return e
}

// Attr returns the value of an attribute, or "".
func (e Element) Attr(name string) string {
	for i := 0; i+1 < len(e.Attributes); i += 2 {
		if e.Attributes[i] == name {
			return e.Attributes[i+1]
		}
	}
	return ""
}

// FindChild returns the first child with a name, or the zero Element.
func (e Element) FindChild(space, name string) Element {
	for _, child := range e.Children {
		if child.Space == space && child.Name == name {
			return child
		}
	}
	return Element{}
}

// HasChild reports whether a child has a name.
func (e Element) HasChild(space, name string) bool { return e.FindChild(space, name).Name != "" }

// NewReply returns an empty stanza of a type that answers this one.
func (e Element) NewReply(kind string) Element {
	return NewElement("", e.Name, "type", kind, "id", e.Attr("id"), "from", e.Attr("to"), "to", e.Attr("from"))
}

// ParseError returns the condition and the text of a stream error or of a stanza's error child.
func (e Element) ParseError() (condition, text string) {
	for _, child := range e.Children {
		if child.Name == "text" {
			text = child.Text
		} else if condition == "" {
			condition = child.Name
		}
	}
	return condition, text
}

// writeText replaces the characters that XML cannot carry, which would end the stream.
func writeText(out *bytes.Buffer, text string) { _ = xml.EscapeText(out, []byte(text)) } // a buffer does not fail

func writeAttribute(out *bytes.Buffer, name, value string) {
	if value != "" {
		out.WriteString(" " + name + "='")
		writeText(out, value)
		out.WriteByte('\'')
	}
}

func (e Element) writeXML(out *bytes.Buffer) {
	out.WriteString("<" + e.Name)
	writeAttribute(out, "xmlns", e.Space)
	for i := 0; i+1 < len(e.Attributes); i += 2 {
		writeAttribute(out, e.Attributes[i], e.Attributes[i+1])
	}
	out.WriteByte('>')
	writeText(out, e.Text)
	for _, child := range e.Children {
		child.writeXML(out)
	}
	out.WriteString("</" + e.Name + ">")
}
