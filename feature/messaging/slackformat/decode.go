package slackformat

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/url"
	"strings"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/format/textfile"
)

func decodeBody(contentType string, body []byte) (payload object, err error) {
	if len(body) > MaxBodyBytes {
		return nil, fmt.Errorf("%w: the body exceeds %d bytes", ErrInvalidPayload, MaxBodyBytes)
	}
	// Files that Windows tools write start with a byte order mark, and may be in UTF-16.
	body = textfile.Decode(body)
	if isPlainText(contentType, bytes.TrimSpace(body)) {
		return object{"content": linkBreaker.Replace(object{"text": string(body)}.text("text"))}, nil
	}
	document, err := prepareJSON(extractDocument(contentType, bytes.TrimSpace(body)))
	if err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(document))
	decoder.UseNumber()
	err = decoder.Decode(&payload)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return nil, fmt.Errorf("%w: JSON syntax error near byte %d", ErrInvalidPayload, syntax.Offset)
	}
	if _, end := decoder.Token(); err != nil || !errors.Is(end, io.EOF) {
		return nil, fmt.Errorf("%w: send text/plain in UTF-8, or one JSON object, as the body or in the form field \"payload\"", ErrInvalidPayload)
	}
	return payload, nil
}

var (
	documentStart = lazyregexp.New(`^(?:\[\s*)?\{|^(?:\S*&)?payload=`)
	formStart     = lazyregexp.New(`^[\w.%-]+=`)
)

// isPlainText rules out malformed JSON and unknown forms, whose senders need an error, and whose fields
// may hold credentials.
func isPlainText(contentType string, body []byte) bool {
	kind, _, _ := mime.ParseMediaType(contentType)
	isUnlabeled := kind == "" || kind == "application/x-www-form-urlencoded"
	return (kind == "text/plain" || kind == "text/markdown" || isUnlabeled && !formStart().Match(body)) &&
		len(body) > 0 && !documentStart().Match(body) && utf8.Valid(body) && bytes.IndexByte(body, 0) < 0
}

// extractDocument goes by the content, because `curl -d` labels everything as a form and encodes nothing.
func extractDocument(contentType string, body []byte) []byte {
	if bytes.HasPrefix(body, []byte("{")) {
		return body
	}
	if kind, parameters, _ := mime.ParseMediaType(contentType); kind == "multipart/form-data" {
		return readPayloadPart(multipart.NewReader(bytes.NewReader(body), parameters["boundary"]))
	}
	form, err := url.ParseQuery(string(body))
	raw, isFirst := bytes.CutPrefix(body, []byte("payload="))
	if isFirst && bytes.HasPrefix(raw, []byte("{")) && bytes.HasSuffix(raw, []byte("}")) &&
		(err != nil || len(form) > 1 || !bytes.Contains(raw, []byte("%"))) {
		return raw
	}
	return []byte(form.Get("payload"))
}

func readPayloadPart(form *multipart.Reader) []byte {
	for {
		part, err := form.NextPart()
		if err != nil {
			return nil
		}
		if part.FormName() == "payload" {
			document, _ := io.ReadAll(part) // an incomplete document does not decode
			return document
		}
	}
}

// prepareJSON checks the limits before any value is allocated. It also escapes the control characters in
// strings, which a shell script leaves there when it inserts the output of a command.
func prepareJSON(document []byte) ([]byte, error) {
	var (
		depth, values     int
		inString, escaped bool
	)
	out := make([]byte, 0, len(document))
	for _, c := range document {
		switch {
		case escaped:
			escaped = false
		case c == '"':
			inString = !inString
		case inString && c < ' ':
			out = fmt.Appendf(out, `\u%04x`, c)
			continue
		case inString:
			escaped = c == '\\'
		case c == '{' || c == '[':
			depth++
			values++
		case c == '}' || c == ']':
			depth--
		case c == ',':
			values++
		}
		if depth > maxDepth || values > maxValues {
			return nil, fmt.Errorf("%w: more than %d levels of nesting or %d values", ErrInvalidPayload, maxDepth, maxValues)
		}
		out = append(out, c)
	}
	return out, nil
}

// object is a JSON object. A member of an unexpected type reads as absent.
type object map[string]any

var (
	lineEnds       = strings.NewReplacer("\r\n", "\n", "\r", "\n")
	terminalColors = lazyregexp.New(`\x1b\[[\d;]*[mK]`)
)

// text returns a string, a number or a boolean as text.
func (o object) text(name string) string {
	switch value := o[name].(type) {
	case string:
		return strings.Map(dropControl, terminalColors().ReplaceAllString(lineEnds.Replace(value), ""))
	case json.Number, bool:
		return fmt.Sprint(value)
	}
	return ""
}

func (o object) child(name string) object {
	child, _ := o[name].(map[string]any)
	return child
}

// renderEach joins the rendered items of an array.
func (o object) renderEach(name, separator string, render func(object) string) string {
	return joinParts(separator, renderItems(o[name], render)...)
}

func renderItems(array any, render func(object) string) []string {
	items, _ := array.([]any)
	parts := make([]string, len(items))
	for i, item := range items {
		if fields, ok := item.(map[string]any); ok {
			parts[i] = render(fields)
		}
	}
	return parts
}
