package component

import (
	"bytes"
	"errors"
	"strings"
	"testing"
)

func TestLimits(t *testing.T) {
	nest := func(depth int) string { return strings.Repeat("<a>", depth) + strings.Repeat("</a>", depth) }
	for content, want := range map[string]error{
		nest(MaxDepth - 1): nil, nest(MaxDepth): ErrLimit, nest(30_000): ErrLimit,
		strings.Repeat("<a/>", MaxElements-1): nil, strings.Repeat("<a/>", MaxElements): ErrLimit,
		strings.Repeat("x", MaxStanzaBytes): ErrLimit, strings.Repeat("x", maxSkippedBytes): errEndless,
		"<error xmlns='" + nsStreams + "'/>": nil,
		"<!DOCTYPE a>":                       errMalformed, "&secret;": errMalformed, "<a>": errMalformed,
	} {
		p := newParser(strings.NewReader("<message id='1'>" + content + "</message> <iq/>"))
		stanza, err := p.readStanza()
		if !errors.Is(err, want) || stanza.Attr("id") != "1" {
			t.Errorf("%.20s (%d bytes): got %v, want %v", content, len(content), err, want)
		}
		if next, err := p.readStanza(); errors.Is(want, ErrLimit) && (err != nil || next.Name != "iq") {
			t.Errorf("after %.20s: got %v, %v", content, next, err)
		}
	}
}

// Any input parses without a panic, and any text stays inside its element.
func FuzzStanza(f *testing.F) {
	f.Add("<message to='a@b' xml:lang='ja'><body>&lt;<![CDATA[x]]></body><x:y xmlns:x='z'/></message>")
	f.Add("\x00\xff\uffff']]>")
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = newParser(strings.NewReader(text)).readStanza()
		text = text[:min(len(text), 1000)]
		var out bytes.Buffer
		Element{Name: "body", Attributes: []string{"id", text}, Text: text}.writeXML(&out)
		got, err := newParser(&out).readStanza()
		if err != nil || len(got.Children) > 0 || got.Text != got.Attr("id") || got.Text != text && !strings.Contains(got.Text, "\ufffd") {
			t.Errorf("%q became %+v, %v", text, got, err)
		}
	})
}
