package mailformat

import (
	"html"
	"strings"
)

const htmlSpace = " \t\r\n\f"

// tag is a start or end tag. Tags are scanned here because golang.org/x/net/html would build its table of
// entities in every process of the appliance, also with mail turned off.
type tag struct {
	name       string // in lower case; empty for a comment or a declaration
	isEnd      bool
	attributes map[string]string
}

// cutTag returns the text before the next tag, the tag, and what follows it. It skips the content of
// elements that have no visible text.
func cutTag(source string) (text string, t tag, rest string) {
	start := 0
	for ; start+1 < len(source); start++ {
		if next := source[start+1]; source[start] == '<' && (isLetter(next) || next == '/' || next == '!' || next == '?') {
			break
		}
	}
	if start+1 >= len(source) {
		return html.UnescapeString(source), t, ""
	}
	text, rest = html.UnescapeString(source[:start]), source[start+1:]
	switch {
	case strings.HasPrefix(rest, "!--"):
		_, rest, _ = strings.Cut(rest, "-->")
	case rest[0] == '!', rest[0] == '?':
		_, rest, _ = strings.Cut(rest, ">")
	default:
		t, rest = scanTag(rest)
	}
	if !t.isEnd && (t.name == "script" || t.name == "style" || t.name == "title") && !strings.HasSuffix(source[:len(source)-len(rest)], "/>") {
		rest = skipRawText(rest, t.name)
	}
	return text, t, rest
}

// scanTag starts after the less-than sign.
func scanTag(source string) (t tag, rest string) {
	rest, t.isEnd = strings.CutPrefix(source, "/")
	t.name, rest = cutBeforeAny(rest, htmlSpace+"/>")
	t.name = strings.ToLower(t.name)
	for {
		if rest = strings.TrimLeft(rest, htmlSpace+"/"); rest == "" || rest[0] == '>' {
			return t, strings.TrimPrefix(rest, ">")
		}
		var name, value string
		name, rest = cutBeforeAny(rest, htmlSpace+"/>=")
		if after, hasValue := strings.CutPrefix(strings.TrimLeft(rest, htmlSpace), "="); hasValue {
			if after = strings.TrimLeft(after, htmlSpace); strings.HasPrefix(after, `"`) || strings.HasPrefix(after, "'") {
				value, rest, _ = strings.Cut(after[1:], after[:1])
			} else {
				value, rest = cutBeforeAny(after, htmlSpace+">")
			}
		}
		if t.attributes == nil {
			t.attributes = map[string]string{}
		}
		t.attributes[strings.ToLower(name)] = strings.TrimSpace(value)
	}
}

func cutBeforeAny(text, characters string) (before, rest string) {
	if i := strings.IndexAny(text, characters); i >= 0 {
		return text[:i], text[i:]
	}
	return text, ""
}

// skipRawText returns what follows the end tag of an element.
func skipRawText(source, name string) string {
	for source != "" {
		if _, source, _ = strings.Cut(source, "</"); strings.EqualFold(source[:min(len(source), len(name))], name) {
			_, source, _ = strings.Cut(source, ">")
			break
		}
	}
	return source
}
