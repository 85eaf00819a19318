package mailformat

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func expectSummary(t *testing.T, input, want string) Message {
	t.Helper()
	m := must.Get(Parse([]byte(from+input), ""))(t)
	if got := summarizeMessage(m); got != want {
		t.Errorf("%q:\n got %q\nwant %q", input, got, want)
	}
	return m
}

var charsets = []struct{ label, raw, want string }{
	{"Big5", "\xb3\xf8\xbb\xf9\xb3\xe6", "報價單"},
	{"ISO-8859-11", "\xca\xc7\xd1\xca\xb4\xd5", "สวัสดี"},
	{"IBM866", "\x8f\xe0\xa8\xa2\xa5\xe2", "Привет"},
	{"latin1", "Gr\xfc\xdfe", "Grüße"},
	{"cp1251", "\xcf\xf0\xe8\xe2\xe5\xf2", "Привет"},
	{"ks_c_5601-1987", "\xbf\xb5\xbe\xf7\xba\xce", "영업부"},
}

func TestCharsets(t *testing.T) {
	for _, c := range charsets {
		input := fmt.Sprintf("Subject: =?%s?B?%s?=\nContent-Type: text/plain; charset=%[1]s\n\n%[3]s", c.label, base64.StdEncoding.EncodeToString([]byte(c.raw)), c.raw)
		expectSummary(t, input, "**"+c.want+"**\n\n"+c.want)
	}
	expectSummary(t, "To: secret@example.org\nSubject: =?euc-tw?Q?=A4?=\n\n", "**\ufffd**"+noted+"{header.txt=Subject: =?euc-tw?Q?=A4?=\n}")
	expectSummary(t, "Content-Type: text/plain; charset=iso-2022-cn\n\n\x0e=;\x0f", "\ufffd=;"+noted+"{attachment.txt=\x0e=;\x0f}")
	expectSummary(t, "\n\xf1\xeb\xee\xe2\xee", strings.Repeat("\ufffd", 5)+noted+"{attachment.txt=\xf1\xeb\xee\xe2\xee}")
}

var documents = []struct {
	source, want string
	attached     bool
}{
	{
		"<table><tr><th>Host<th>Errors<th>Warnings<tr><td>db1<td><td>7<tr><td><p>db2</p><td><p>1</p><td><p>0</p></table>a|b",
		"| Host | Errors | Warnings |\n| --- | --- | --- |\n| db1 |  | 7 |\n| db2 | 1 | 0 |\n\na|b", false,
	},
	{"<table><caption>c</caption><tr><td>&nbsp;<td><td>a|b<tr><td><a href=http://x>l<td><td>1<br>2", "c\n\n|  | a\\|b |\n| --- | --- |\n| [l](http://x) | 1 / 2 |", false},
	{"<blockquote><table><tr><td>a<td>b<br>c<tr><td><s>1<td>2</s></table>", "> | a | b / c |\n> | --- | --- |\n> | ~~1~~ | ~~2~~ |", false},
	{"<table><tr><td rowspan=2>a<td>b<td>c</tr><tr><td>1<td>2</tr><tr><td colspan=2>d<td>3</table>", "| a | b | c |\n| --- | --- | --- |\n|  | 1 | 2 |\n| d |  | 3 |", true},
	{"<table><tr><td><td><p>a<p>b<tr><td><td>c</table>", "a\n\nb\nc", false},
	{"<table><tr><td>t<table><tr><td>a<td>b<tr><td><td>2</table><tr><td>f</table>", "t\n\n| a | b |\n| --- | --- |\n|  | 2 |\n\nf", true},
	{"<del>Monday<br>at 9 </del>Friday the 1<sup>st</sup>, 10<sup>6</sup>", "~~Monday~~\n~~at 9~~ Friday the 1st, 10^6", false},
	{"<a href=http://x><s>a</s></a> <s><a href=http://x>b</a></s>", "~~[a](http://x)~~ ~~[b](http://x)~~", false},
	{"<span style='text-decoration:line-through'><span>a</span> b</span> c", "~~a b~~ c", true},
	{"<p style='color:#1F497D;background:#fff'>a<img width=1 src=https://example.org/t>", "a", false},
	{"<p style='color:rgb(255, 0, 0)'>a", "a", true},
	{"<img src=https://example.org/chart.png>", "", true},
	{"<a href=file://server/plan>plan</a>", "plan", true},
	{"<ol type=a><li>a", "1. a", true},
	{"Monday? <span style='color:#0070C0'>Tuesday</span>", "Monday? Tuesday", true},
	{"<u>Al</u> Bo", "Al Bo", true},
	{"<style>a{color:blue}</style><a href=http://x><u><font color=blue>a</a>", "[a](http://x)", false},
	{"<style>.down{background:red}</style><b class=down>db1</b>", "db1", true},
	{"<font face=Wingdings>J", "J", true},
	{"<div style='display: flex'><span>12</span><span>50</span>", "1250", true},
	{"<details><summary>More</summary>inner", "More\ninner", false},
	{"<a href=tel:+15550100>Call</a> <a href=tel:+81312345678>03-1234-5678</a>", "Call (+15550100) 03-1234-5678", false},
}

func TestHTMLKeepsItsMeaning(t *testing.T) {
	for _, c := range documents {
		if c.attached {
			c.want += "{original.html=" + c.source + "}"
		}
		expectSummary(t, htmlHeader+c.source, c.want)
	}
}

func TestAlternatives(t *testing.T) {
	const notice = "Circuit 4471 will be down on 9 January from two to four"
	placeholder := "Open this notice in a browser: https://example.org/" + strings.Repeat("7-", 200)
	for _, c := range [][3]string{
		{placeholder, notice, notice + "{original.txt=" + placeholder + "}"},
		{notice, "Empty", notice + "{original.html=Empty}"},
		{notice, notice + " UTC", notice + "{original.html=" + notice + " UTC}"},
		{"*See* this\n<https://example.org/a>", "<b>See</b> <a href=https://example.org/a>this</a>", "*See* this\n<https://example.org/a>"},
		{"See this", "See <a href=http://x>this</a>", "See this{original.html=See <a href=http://x>this</a>}"},
		{"予定表を送\n付します", "予定表を送付します", "予定表を送\n付します"},
		{"表示できません", "明日は休業です", "明日は休業です{original.txt=\ufeff表示できません}"},
		{"a\nb\n7", "<table><tr><td>a<td>b<tr><td><td>7</table>", "| a | b |\n| --- | --- |\n|  | 7 |"},
		{notice + " 120", notice + " -120", notice + " 120{original.html=" + notice + " -120}"},
		{"Monday Friday", "<s>Monday</s> Friday", "~~Monday~~ Friday"},
	} {
		expectSummary(t, formatMultipart("alternative", "\n"+c[0], htmlHeader+c[1]), c[2])
	}
}

func TestFooterAfterBase64(t *testing.T) {
	for _, footer := range []string{"\nList footer", "____\nfooter"} {
		expectSummary(t, "Content-Transfer-Encoding: base64\n\nYm9k\n\neQ==\n"+footer, "body\n"+strings.TrimSpace(footer))
	}
}

func TestTextOnlyReplacesNoAttachment(t *testing.T) {
	body := formatMultipart("alternative", "\na", htmlHeader+"b")
	if m := expectSummary(t, body, "b{original.txt=a}"); m.TextOnly != "b\n\na\n\n"+missingOriginalNote {
		t.Errorf("without an attachment: %q", m.TextOnly)
	}
	if m := expectSummary(t, formatMultipart("mixed", body, inlineImage), "b{original.txt=a}{attachment.png=P}"); m.TextOnly != "" {
		t.Errorf("with an attachment: %q", m.TextOnly)
	}
}

func FuzzConvertText(f *testing.F) {
	for _, c := range documents {
		f.Add("utf-8", c.source)
	}
	for _, c := range charsets {
		f.Add(c.label, c.raw)
	}
	f.Fuzz(func(t *testing.T, label, source string) {
		if m, err := Parse([]byte(formatMultipart("alternative", "\n"+source, "Content-Type: text/html; charset="+label+"\n\n"+source)), label); err == nil {
			checkFits(t, m)
		}
	})
}

// A space that accepts no files gets TextOnly, so mail without it would be refused.
func TestUndecodableMailNeedsNoFiles(t *testing.T) {
	for _, input := range []string{
		"Subject: a\n\n\xbf\xb5\xbe\xf7\xba\xce", "Subject: \xe9\n\na", "Subject: a\n\n\x1b$BF|K\\\x1b(B", "Subject: =?utf-7?Q?+ZeU-?=\n\na",
		"Content-Type: text/plain; charset=utf-7\n\n+ZeVnLIqe", "Content-Type: text/html; charset=iso-2022-kr\n\n<p>\x0eGQ\x0f",
		formatMultipart("alternative", "\na \xff", htmlHeader+"b \xff"), "\n" + strings.Repeat("a", maxTextBytes-3) + "\xff",
	} {
		m, err := Parse([]byte(from+input), "")
		if err != nil || !strings.HasSuffix(m.Text, noted) || len(m.Files) == 0 || !strings.HasSuffix(m.TextOnly, noted+"\n\n"+missingOriginalNote) {
			t.Errorf("%.60q: %.200q, %.200q, %v", input, m.Text, m.TextOnly, err)
		}
	}
}
