// Package message formats mail in English and Japanese, and submits it by SMTP (RFC 6409).
//
// Fill in a [Message], and pass it to [Send] or to a [Conn]. Any text in it is safe: it cannot add a
// header, a recipient or markup.
package message

import (
	"bytes"
	"fmt"
	"html"
	"image/png"
	"net/mail"
	"strings"
	"time"
	"unicode"

	gomail "github.com/wneessen/go-mail"
)

// Message is a mail to one recipient. Its JSON form is stored in queues.
type Message struct {
	ID         string    `json:"id"` // the same in every attempt, so that receivers can drop duplicates
	Date       time.Time `json:"date"`
	Language   Language  `json:"language"`
	To         string    `json:"to"`
	ReplyTo    string    `json:"replyTo,omitempty"`
	Subject    string    `json:"subject"`
	Paragraphs []string  `json:"paragraphs"`
	Link       string    `json:"link,omitempty"`
	LinkLabel  string    `json:"linkLabel,omitempty"`
	Footer     string    `json:"footer,omitempty"`

	Calendar       string `json:"calendar,omitempty"` // an iTIP object (RFC 6047 §2.4)
	CalendarMethod string `json:"calendarMethod,omitempty"`
}

// Sender is the organization from which mail comes.
type Sender struct {
	Address, Name string
	Logo          []byte // PNG; may be empty
	ServerURL     string // of the installation, whose host EHLO names
}

// IsAddress reports whether a text is one address without a name, quotes or comments.
func IsAddress(text string) bool {
	parsed, err := mail.ParseAddress(text)
	return err == nil && parsed.Address == text && len(text) <= 254
}

func flattenText(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsControl), " ")
}

// formatHeaderText returns one line that no reader takes for an encoded word (RFC 2047 §2).
func formatHeaderText(text string) string { return strings.ReplaceAll(flattenText(text), "=?", "= ?") }

// buildMIME returns the message with a plain text, an HTML and possibly a calendar alternative.
func (m Message) buildMIME(from Sender) *gomail.Msg {
	out := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	out.FromMailAddress(&mail.Address{Name: formatHeaderText(strings.ReplaceAll(from.Name, `\`, "")), Address: from.Address})
	out.ToMailAddress(&mail.Address{Address: m.To})
	if IsAddress(m.ReplyTo) {
		out.ReplyToMailAddress(&mail.Address{Address: m.ReplyTo})
	}
	out.Subject(formatHeaderText(m.Subject))
	out.SetDateWithValue(m.Date)
	out.SetMessageIDWithValue(m.ID + "@" + from.findDomain())
	out.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834 §5
	out.SetGenHeader(gomail.HeaderContentLang, string(m.Language))
	out.SetBodyString(gomail.TypeTextPlain, m.formatText(from))
	out.AddAlternativeString(gomail.TypeTextHTML, m.formatHTML(from))
	if m.Calendar != "" {
		out.AddAlternativeString(gomail.ContentType("text/calendar; method="+m.CalendarMethod), m.Calendar)
		out.AttachReadSeeker("invite.ics", strings.NewReader(m.Calendar), gomail.WithFileContentType("application/ics"))
	}
	if len(from.Logo) > 0 {
		out.EmbedReadSeeker("logo.png", bytes.NewReader(from.Logo), gomail.WithFileContentType("image/png"))
	}
	return out
}

func (s Sender) findDomain() string { return s.Address[strings.LastIndexByte(s.Address, '@')+1:] }

func (m Message) formatText(from Sender) string {
	text := strings.Join(m.Paragraphs, "\n\n")
	if m.Link != "" {
		text += "\n\n" + m.LinkLabel + ":\n" + m.Link
	}
	if m.Footer != "" {
		text += "\n\n" + m.Footer
	}
	return text + "\n\n-- \n" + from.Name + "\n"
}

func escapeHTML(text string) string { return strings.ReplaceAll(html.EscapeString(text), "\n", "<br>") }

// formatHTML refers to no remote resource. It uses inline styles and explicit dimensions, which mail
// clients keep.
func (m Message) formatHTML(from Sender) string {
	var b strings.Builder
	fmt.Fprintf(&b, `<!doctype html><html lang="%s"><body style="margin:0;padding:24px 12px;background:#f5f3ee">`+
		`<div style="max-width:540px;margin:auto;padding:16px 28px;border-radius:12px;background:#fff;color:#1c2024;`+
		`font:16px/1.6 system-ui,sans-serif;overflow-wrap:anywhere"><p style="font-weight:700">`, escapeHTML(string(m.Language)))
	if size, err := png.DecodeConfig(bytes.NewReader(from.Logo)); err == nil {
		scale := min(36/float64(size.Height), 180/float64(size.Width))
		fmt.Fprintf(&b, `<img src="cid:logo.png" alt="" width="%.0f" height="%.0f" style="vertical-align:middle;margin-right:12px">`,
			scale*float64(size.Width), scale*float64(size.Height))
	}
	fmt.Fprintf(&b, `%s</p><h1 style="font-size:22px;line-height:1.3">%s</h1>`, escapeHTML(from.Name), escapeHTML(m.Subject))
	for _, paragraph := range m.Paragraphs {
		fmt.Fprintf(&b, "\n<p>%s</p>", escapeHTML(paragraph))
	}
	if m.Link != "" {
		fmt.Fprintf(&b, `<p><a href="%s" style="display:inline-block;padding:10px 22px;border-radius:8px;background:#0b6b62;color:#fff;`+
			`font-weight:600;text-decoration:none">%s</a></p>`, escapeHTML(m.Link), escapeHTML(m.LinkLabel))
	}
	fmt.Fprintf(&b, `<p style="font-size:14px;color:#565d66">%s</p></div></body></html>`, escapeHTML(m.Footer))
	return b.String()
}
