package component

import (
	"encoding/xml"
	"errors"
	"io"
)

// Limits of a stanza.
const (
	MaxStanzaBytes = 256 << 10
	MaxDepth       = 16
	MaxElements    = 1000
	// maxAttributeBytes keeps a reply, which repeats attributes, below the server's limit.
	maxAttributeBytes = 4 << 10
	// maxSkippedBytes ends the stream. A server that accepts 512 KiB can escape that to six times as much.
	maxSkippedBytes = 8 << 20
)

// ErrLimit comes with a stanza that exceeds a limit, and has only its attributes. The stream continues.
var ErrLimit = errors.New("the stanza exceeds a limit")

var (
	errMalformed = errors.New("the server has sent malformed or restricted XML") // without the cause, which may quote plaintext
	errEnded     = errors.New("the server has closed the connection")
	errEndless   = errors.New("the server has sent a stanza of over 8 MiB")
)

// parser reads an XML stream (RFC 6120 §4).
type parser struct {
	input    io.LimitedReader
	decoder  *xml.Decoder
	start    int64 // offset of the stanza
	elements int
	exceeded bool
}

func newParser(r io.Reader) *parser {
	p := &parser{input: io.LimitedReader{R: r}}
	p.decoder = xml.NewDecoder(&p.input)
	return p
}

func (p *parser) readToken() (xml.Token, error) {
	token, err := p.decoder.Token()
	syntax, isSyntax := errors.AsType[*xml.SyntaxError](err)
	_, isDirective := token.(xml.Directive) // RFC 6120 §11.1
	switch {
	case err != nil && p.input.N <= 0:
		return nil, errEndless
	case errors.Is(err, io.EOF), isSyntax && syntax.Msg == "unexpected EOF":
		return nil, errEnded
	case isSyntax, isDirective:
		return nil, errMalformed
	}
	p.exceeded = p.exceeded || p.decoder.InputOffset()-p.start > MaxStanzaBytes
	return token, err
}

// readStart returns the next start tag: that of the stream, or of a stanza.
func (p *parser) readStart() (Element, error) {
	for {
		p.input.N, p.start, p.elements, p.exceeded = maxSkippedBytes, p.decoder.InputOffset(), 0, false
		token, err := p.readToken()
		if err != nil {
			return Element{}, err
		}
		switch token := token.(type) {
		case xml.StartElement:
			return p.convertStart(token), nil
		case xml.EndElement:
			return Element{}, errEnded
		}
	}
}

func (p *parser) convertStart(start xml.StartElement) Element {
	e := Element{Space: start.Name.Space, Name: start.Name.Local}
	if e.Space == "jabber:client" || e.Space == "jabber:server" {
		e.Space = NSAccept
	}
	for _, a := range start.Attr {
		if a.Name.Space == "" && a.Name.Local != "xmlns" && len(a.Value) <= maxAttributeBytes {
			e.Attributes = append(e.Attributes, a.Name.Local, a.Value)
		}
	}
	p.elements++
	return e
}

func (p *parser) readStanza() (Element, error) {
	stanza, err := p.readStart()
	if err == nil {
		err = p.readContent(&stanza, 1)
	}
	if err == nil && p.exceeded {
		return NewElement(stanza.Space, stanza.Name, stanza.Attributes...), ErrLimit
	}
	return stanza, err
}

func (p *parser) readContent(e *Element, depth int) error {
	var text []byte
	for skipped := 0; ; {
		token, err := p.readToken()
		if err != nil {
			return err
		}
		switch token := token.(type) {
		case xml.CharData:
			if !p.exceeded {
				text = append(text, token...)
			}
		case xml.StartElement:
			if p.exceeded = p.exceeded || depth >= MaxDepth || p.elements >= MaxElements; p.exceeded {
				skipped++
				continue
			}
			child := p.convertStart(token)
			if err := p.readContent(&child, depth+1); err != nil {
				return err
			}
			e.Children = append(e.Children, child)
		case xml.EndElement:
			if skipped--; skipped < 0 {
				e.Text = string(text)
				return nil
			}
		}
	}
}
