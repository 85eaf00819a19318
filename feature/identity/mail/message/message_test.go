package message

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/smtptest"
)

func FuzzTextAddsNoHeaderOrMarkup(f *testing.F) {
	for _, text := range []string{
		"Plan", "a\r\nBcc: x@example.net\r\n\r\nb", `"<script>, x@example.net\`, "=?utf-8?q?=0D=0A?=", strings.Repeat("週次定例（営業）", 8), "\xff\x00",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var raw bytes.Buffer
		m := Message{ID: "1", Language: "ja", To: "bob@example.org", Subject: "x" + text, Paragraphs: []string{text}, Footer: text}
		must.Get(m.buildMIME(Sender{Address: "sotto@example.org", Name: text}).WriteTo(&raw))(t)
		got := smtptest.Parse(t, raw.Bytes())
		from := must.Get(got.Header.AddressList("From"))(t)
		if len(got.Header) != 9 || len(from) != 1 || from[0].Address != "sotto@example.org" || strings.ContainsAny(got.Subject, "\r\n") {
			t.Errorf("header: %q", got.Header)
		}
		if strings.Contains(got.Parts["text/html"], "<script") || IsAddress(text) && strings.ContainsAny(text, "\r\n<>,") {
			t.Errorf("%q is not treated as text", text)
		}
	})
}

func TestCatalogsAgree(t *testing.T) {
	listPlaceholders := func(text string) []string {
		return slices.Sorted(slices.Values(regexp.MustCompile(`\{\d\}`).FindAllString(text, -1)))
	}
	if !slices.EqualFunc(english, japanese, func(a, b [2]string) bool {
		return a[0] == b[0] && slices.Equal(listPlaceholders(a[1]), listPlaceholders(b[1]))
	}) {
		t.Error("the catalogs differ in their keys or placeholders")
	}
}

func TestClientName(t *testing.T) {
	for url, want := range map[string]string{
		"https://meet.example.org:8443": "meet.example.org", "https://192.0.2.1": "[192.0.2.1]", "https://[2001:db8::1]": "[IPv6:2001:db8::1]", "": "example.org",
	} {
		if got := (Sender{Address: "sotto@example.org", ServerURL: url}).formatClientName(); got != want {
			t.Errorf("%q: EHLO %s, want %s", url, got, want)
		}
	}
}
