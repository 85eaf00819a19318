// Package slackformat renders the body of an incoming webhook as the text of a message.
//
// [Parse] reads the formats of Slack, Discord, Alertmanager, Grafana and Apprise
// (docs/reference/webhook-format.md).
// It ignores unknown fields and block types, and values of the wrong type.
// The result never mentions an account.
package slackformat

import (
	"encoding/hex"
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// MaxBodyBytes is the size of the largest body.
const MaxBodyBytes = 1 << 20

const (
	maxDepth  = 32
	maxValues = 50_000
	// maxTextBytes fits into a message even if JSON escapes every character.
	maxTextBytes     = 30_000
	maxMessages      = 50
	maxUsernameBytes = 80
)

// The errors that Parse wraps. No error quotes the body.
var (
	ErrInvalidPayload = errors.New("invalid_payload")
	ErrNoText         = errors.New("no_text")
	ErrTooLong        = errors.New("payload_too_large")
)

// Message is a rendered body.
type Message struct {
	Text      string   // in the markup of messages
	Continued []string // further messages, if the text does not fit into one
	Username  string   // claimed by the sender; may be empty
}

// Parse renders plain text, a JSON document, or a form with one in the field "payload".
func Parse(contentType string, body []byte) (Message, error) {
	payload, err := decodeBody(contentType, body)
	if err != nil {
		return Message{}, err
	}
	text := renderMessage(payload)
	if text == "" {
		text = joinParts("\n", renderNotification(payload), renderDiscord(payload))
	} else {
		text = joinParts("\n", formatBold(renderPlain(payload.text("title"))), text)
	}
	text = strings.Map(dropControl, joinParts("\n\n", text, payload.renderEach("sections", "\n\n", renderSection)))
	text = wire.MentionSyntax.ReplaceAllString(text, "< @$1>")
	if strings.TrimSpace(text) == "" {
		return Message{}, ErrNoText
	}
	texts, name := splitText(text), joinWords(payload.text("username"))
	if len(texts) > maxMessages {
		return Message{}, ErrTooLong
	}
	return Message{Text: texts[0], Continued: texts[1:], Username: truncateText(name, maxUsernameBytes)}, nil
}

// splitText cuts between paragraphs, lines or words, and opens a code block again after a cut.
func splitText(text string) (texts []string) {
	for len(text) > maxTextBytes {
		head := truncateText(text, maxTextBytes)
		for _, separator := range []string{"\n\n", "\n", " "} {
			if i := strings.LastIndex(head, separator); i > len(head)/2 {
				head = head[:i+len(separator)]
				break
			}
		}
		if texts, text = append(texts, head), text[len(head):]; strings.Count("\n"+head, "\n"+fence)%2 == 1 {
			text = fence + "\n" + text
		}
	}
	return append(texts, text)
}

// dropControl removes control characters, and the overrides that display text in reverse.
func dropControl(r rune) rune {
	if unicode.IsControl(r) && r != '\n' && r != '\t' || r == '\u202d' || r == '\u202e' {
		return -1
	}
	return r
}

func truncateText(text string, maxBytes int) string {
	if len(text) <= maxBytes {
		return text
	}
	for !utf8.RuneStart(text[maxBytes]) {
		maxBytes--
	}
	return text[:maxBytes]
}

// renderMessage uses "text" only if the blocks show nothing: beside them, it is their summary.
func renderMessage(payload object) string {
	text := renderBlocks(payload)
	switch {
	case text != "":
	case payload["mrkdwn"] == false:
		text = renderPlain(payload.text("text"))
	default:
		text = renderMrkdwn(payload.text("text"))
	}
	return joinParts("\n\n", text, payload.renderEach("attachments", "\n\n", renderAttachment))
}

var colorMarks = map[string]string{"danger": "🔴", "warning": "🟡", "good": "🟢"}

// markColor returns the mark of a named color, or of a hexadecimal one that is clearly red, yellow or green.
func markColor(color string) string {
	rgb, err := hex.DecodeString(strings.TrimPrefix(color, "#"))
	if err != nil || len(rgb) != 3 {
		return colorMarks[color]
	}
	const margin = 48
	switch r, g, b := int(rgb[0]), int(rgb[1]), int(rgb[2]); {
	case g > max(r, b)+margin:
		return colorMarks["good"]
	case r > max(g, b)+margin && 3*(g-b) < r-b: // a hue below 20 degrees
		return colorMarks["danger"]
	case min(r, g) > b+margin:
		return colorMarks["warning"]
	}
	return ""
}

func renderAttachment(a object) string {
	content := joinParts("\n",
		formatBold(renderLinkedText(a.text("title"), a.text("title_link"))),
		renderMrkdwn(a.text("text")),
		a.renderEach("fields", "\n", func(field object) string {
			return formatField(renderPlain(field.text("title")), renderMrkdwn(field.text("value")))
		}),
		renderBlocks(a))
	pretext := renderMrkdwn(a.text("pretext"))
	if fallback := renderMrkdwn(a.text("fallback")); content == "" && fallback != pretext {
		content = fallback
	}
	if content != "" {
		content = prependLabel(markColor(a.text("color")), content)
	}
	return joinParts("\n", pretext, renderLinkedText(a.text("author_name"), a.text("author_link")), content,
		formatLink("", a.text("image_url")), a.renderEach("actions", " · ", renderButton), renderMrkdwn(a.text("footer")))
}

// renderLinkedText renders a title, which may have its own links if it is not one.
func renderLinkedText(text, target string) string {
	if strings.TrimSpace(text) == "" || target == "" {
		return renderMrkdwn(text)
	}
	return formatLink(renderPlain(text), target)
}
