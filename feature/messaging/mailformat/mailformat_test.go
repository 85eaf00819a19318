package mailformat

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const from = "From: ann@example.org\n"

func formatMultipart(subtype string, parts ...string) string {
	return fmt.Sprintf("Content-Type: multipart/%s; boundary=-=_%[1]s\n\npreamble\n---=_%[1]s\n%s\n---=_%[1]s--\n", subtype, strings.Join(parts, "\n---=_"+subtype+"\n"))
}

func summarizeMessage(m Message) string {
	for _, f := range m.Files {
		m.Text += fmt.Sprintf("{%s=%s}", f.Name, f.Content)
	}
	return m.Text
}

const (
	htmlHeader  = "Content-Type: text/html\n\n"
	jisHeader   = "Content-Type: text/plain; charset=ISO-2022-JP\n"
	noted       = "\n\n" + inexactNote
	attachment  = "Content-Disposition: attachment; "
	inlineImage = "Content-Type: image/png\nContent-ID: <1>\n\nP"
)

var cases = map[string][2]string{
	"NEC characters and three kinds of katakana": {jisHeader + "\n\x1b$B-!-j|b\x1b(I1\x1b(B\x0e2\x0f\x1b(J\xb3a", "①㈱髙ｱｲｳa"},
	"bare escapes in quoted-printable":           {jisHeader + "Content-Transfer-Encoding: Quoted-Printable\n\n\x1b$BF|=\nK\\=1B(B a=b", "日本 a=b"},
	"Shift_JIS labeled ISO-2022-JP":              {jisHeader + "\n\x93\xfa\x96\x7b", "\ufffd\ufffd\ufffd{" + noted + "{attachment.txt=\x93\xfa\x96\x7b}"},
	"CP932 with a raw subject":                   {"Subject: \x95\x5c\nContent-Type: text/plain; charset=x-sjis\n\n\x87\x40\xb1", "**表**\n\n①ｱ"},
	"unlabeled EUC-JP":                           {"\n\xc6\xfc\xcb\xdc", "\ufffd\ufffd\ufffd\ufffd" + noted + "{attachment.txt=\xc6\xfc\xcb\xdc}"},
	"unlabeled Windows-1252":                     {"\n\xe9l\xe9ment", "\ufffdl\ufffdment" + noted + "{attachment.txt=\xe9l\xe9ment}"},
	"UTF-8 labeled ASCII":                        {"Content-Type: text/plain; charset=us-ascii\n\nGrüße", "Grüße"},
	"UTF-8 labeled by the C locale":              {"Subject: =?ascii?Q?=C3=BC?=\nContent-Type: text/plain; charset=ANSI_X3.4-1968\n\nGrüße", "**ü**\n\nGrüße"},
	"GB18030 labeled GB2312":                     {"Subject: =?gbk?Q?=95=32=82=36?=\nContent-Type: text/plain; charset=gb2312\n\n\xd6\xd0\x94\x39\xfc\x36", "**𠀀**\n\n中😀"},
	"KOI8-R":                                     {"Content-Type: text/plain; charset=koi8-r\n\n\xc4\xc1", "да"},
	"unsupported charset":                        {"Content-Type: text/plain; charset=euc-tw\n\na\xa4\xa4", "a\ufffd\ufffd" + noted + "{attachment.txt=a\xa4\xa4}"},
	"a character split between words":            {"Subject: Re: =?UTF-8?B?5pc=?=\n =?utf-8?Q?=A5_x?= y\n\n", "**Re: 日 x y**"},
	"flowed":                                     {"Content-Type: text/plain; format=flowed\n\n>> a \n>> b \nc \n From d\n-- \nAnn", "> > a b \nc From d\n-- \nAnn"},
	"flowed Japanese":                            {"Content-Type: text/plain; format=flowed; delsp=yes\n\n日 \n本", "日本"},

	"RFC 2231 in ISO-2022-JP":       {attachment + "filename*1*=%4B%5C%1B%28%42;\n filename*0*=ISO-2022-JP'ja'%1B%24%42%46%7C; filename*2=\".pdf\"\n\nx", "{日本.pdf=x}"},
	"RFC 2047 in a name":            {"Content-Type: application/pdf; name=\"=?iso-2022-jp?B?GyRCRnwbKEI=?=\n =?iso-2022-jp?B?GyRCS1wbKEIucGRm?=\"\n\nx", "{日本.pdf=x}"},
	"raw Shift_JIS in a name":       {attachment + "filename=\"\x97\x5c\x92\xe8\x95\x5c\"\n\nx", inexactNote + "{\ufffd\ufffd\ufffd=x}"},
	"unquoted path":                 {attachment + "filename=C:\\My Scans\\a b\u202e.pdf; size=1\n\nx", "{a b .pdf=x}"},
	"a text file keeps its charset": {"Content-Type: text/csv; charset=Shift_JIS; name=a.csv\nContent-Transfer-Encoding: base64\n\nkw==\n+g", "{a.csv=\x93\xfa}"},

	"Outlook's HTML":     {htmlHeader + "<head><!--[if mso]><xml>x</xml><![endif]--><STYLE>a>b{}</style></head><p class=MsoNormal>a &amp;\n b<o:p></o:p></p>\n<p class=MsoNormal>1 < 2</p>\n<p class=MsoNormal><o:p>&nbsp;</o:p></p>\n<p class=MsoNormal>d</p>", "a & b\n1 < 2\n\nd"},
	"Gmail's HTML":       {htmlHeader + "<div>a</div><div><br></div><div>b<br></div><blockquote>c<br>d</blockquote><ol><li>e<ul><li>f</ul><li>g</ol>", "a\n\nb\n> c\n> d\n1. e\n  - f\n2. g"},
	"links":              {htmlHeader + `See <a title="a>b" href="https://example.org/(a)?b&amp;c&copy=1">this</a>, <a href="javascript:x">that</a>, <a href=https://example.org/>https://example.org</a>`, "See [this](https://example.org/%28a%29?b&c&copy=1), that, https://example.org"},
	"table and data URL": {htmlHeader + "<table><tr><th>a</th> <th>b</th><tr><td>1<td>2</table><pre>x\n  y</pre><img src='data:image/png;base64,UA=='>", "| a | b |\n| --- | --- |\n| 1 | 2 |\n\nx\n  y{attachment.png=P}"},

	"inline images come last":  {formatMultipart("mixed", formatMultipart("related", htmlHeader+"a", inlineImage), attachment+"filename=b\n\nB"), "a{b=B}{attachment.png=P}"},
	"Apple Mail's attachments": {formatMultipart("alternative", "\na c", formatMultipart("mixed", htmlHeader+"a", attachment+"filename=b\n\nB", htmlHeader+"c")), "a c{b=B}"},
	"placeholder":              {formatMultipart("alternative", "\nUse HTML", htmlHeader+"The whole announcement"), "The whole announcement{original.txt=Use HTML}"},
	"invitation":               {formatMultipart("mixed", formatMultipart("alternative", "\na", "Content-Type: text/calendar\n\nC"), attachment+"filename=invite.ics\n\nC"), "a{invite.ics=C}"},
	"forwarded":                {formatMultipart("mixed", "\nFYI", "Content-Type: message/rfc822\n\nFrom: bob@example.org\nSubject: s\n"+formatMultipart("related", "\nb", inlineImage)), "FYI\n\n----------\nFrom: bob@example.org\nSubject: s\n\nb{attachment.png=P}"},
	"PGP/MIME":                 {formatMultipart("signed", "\na", "Content-Type: application/pgp-signature\n\nS"), "a"},
	"no empty line":            {"Subject: s\nThe backup failed.", "**s**\n\nThe backup failed."},
	"uuencode":                 {attachment + "filename=a\nContent-Transfer-Encoding: x-uuencode\n\nbegin 644 a\n$0V%T<P``\n`\nend\n", "{a=Cats}"},
	"no close delimiter":       {"Content-Type: multipart/mixed; boundary=b\n\n--b \nno header\n--bb", "no header\n--bb"},
}

func TestParse(t *testing.T) {
	for name, c := range cases {
		for _, newline := range []string{"\n", "\r\n"} {
			if m, err := Parse([]byte(strings.ReplaceAll(from+c[0], "\n", newline)), ""); err != nil || summarizeMessage(m) != c[1] {
				t.Errorf("%s: got %q, %v; want %q", name, summarizeMessage(m), err, c[1])
			}
		}
	}
}

// Each file is the output of the program in its name.
// Requirement BT11.
func TestOutputOfMailers(t *testing.T) {
	const text, file = "**第3四半期の見積書と予定表の送付について（ご確認のお願い）**\n\nお世話になっております。予定表を送付します。", "{第3四半期の見積書と予定表（最終版）.csv=1,2}"
	for name, want := range map[string]string{
		"mutt-iso-2022-jp": text + file, "mutt-shift_jis": text + file, "python-iso-2022-jp": text + file, "python-utf-8": text + file,
		"openssl-detached": text + file, "openssl-opaque": text + file, "openssl-streamed": text + file,
	} {
		if m, err := Parse(must.Get(os.ReadFile("testdata/"+name+".eml"))(t), ""); err != nil || summarizeMessage(m) != want || m.From != (Mailbox{"yamada@example.org", "山田 太郎"}) {
			t.Errorf("%s: %q from %v, %v", name, summarizeMessage(m), m.From, err)
		}
	}
}

func TestAuthor(t *testing.T) {
	for field, want := range map[string]string{
		`Lee, Ann [IT] <ann@example.org>`:      "ann@example.org (Lee, Ann [IT])",
		`"<boss@example.org>" <a@example.com>`: "a@example.com (<boss@example.org>)",
		`a@example.com (<boss@example.org>)`:   "a@example.com (<boss@example.org>)",
		`root (Cron Daemon)`:                   "root (Cron Daemon)",
		`a..b.@example.jp`:                     "a..b.@example.jp",
		`<a@example.org>, <b@example.org>`:     "UNKNOWN-SENDER (<a@example.org>, <b@example.org>)",
		`a@example.org, b@example.org`:         "UNKNOWN-SENDER (a@example.org, b@example.org)",
		`a@example.org, B <b@example.org>`:     "UNKNOWN-SENDER (a@example.org, B <b@example.org>)",
		"a@example.org\nFrom: b@example.org":   "UNKNOWN-SENDER (a@example.org)",
		`Ann a@example.org`:                    "UNKNOWN-SENDER (Ann a@example.org)",
		`"x"@other.test`:                       `UNKNOWN-SENDER ("x"@other.test)`,
		`Mail Delivery System <>`:              "env@example.org (Mail Delivery System)",
		``:                                     "env@example.org",
	} {
		if m, err := Parse([]byte("From: "+field+"\n\na"), "env@example.org"); m.From.String() != want || err != nil {
			t.Errorf("%s: %q, %v", field, m.From, err)
		}
	}
}

func TestRefusals(t *testing.T) {
	for want, input := range map[string]string{
		"no subject":     "\n \n",
		"header exceeds": strings.Repeat("To: a\n", maxHeaderBytes/6+1),
		"over 500 parts": formatMultipart("mixed", make([]string, maxParts)...),
		"MiB in all":     strings.Repeat("To: "+strings.Repeat("a", 250<<10)+"\nContent-Type: message/rfc822\n\n", 9),
		"too deeply":     strings.Repeat("Content-Type: message/rfc822\n\n", maxDepth+1),
	} {
		if _, err := Parse([]byte(from+input), ""); !errors.Is(err, ErrMalformed) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", want, err)
		}
	}
}

func TestOverflowBecomesFiles(t *testing.T) {
	text := strings.Repeat(`"`, maxTextBytes-1) + "日本"
	parts := []string{"\n" + text}
	for i := range 12 {
		parts = append(parts, fmt.Sprintf("%sfilename*=''%s.txt\n\n%d", attachment, strings.Repeat("%22", 300), i))
	}
	m := must.Get(Parse([]byte(from+formatMultipart("mixed", parts...)), ""))(t)
	checkFits(t, m)
	last := m.Files[wire.MaxFiles-1].Content
	archive := must.Get(zip.NewReader(bytes.NewReader(last), int64(len(last))))(t)
	if string(m.Files[0].Content) != text+"\n" || len(archive.File) != 4 || string(must.Get(fs.ReadFile(archive, archive.File[3].Name))(t)) != "11" {
		t.Errorf("text or files are lost: %d in the archive", len(archive.File))
	}
}

func checkFits(t *testing.T, m Message) {
	content, blob := envelope.Message{Text: m.Text, Username: m.From.String()}, envelope.Blob{ID: strings.Repeat("0", 32), Key: make([]byte, 32)}
	for _, f := range m.Files {
		if f.Name == "" || strings.ContainsAny(f.Name, "/\\\n") || !utf8.ValidString(f.Name) {
			t.Errorf("the file name %q", f.Name)
		}
		content.Files = append(content.Files, envelope.File{Blob: blob, Name: f.Name, Type: f.Type, Preview: &envelope.Preview{Blob: blob}})
	}
	if sealed := must.Get(envelope.Seal(blob.Key, envelope.Context{}, content))(t); len(sealed) > wire.MaxMessageBytes || len(m.Files) > wire.MaxFiles || !utf8.ValidString(m.Text) {
		t.Errorf("%d bytes and %d files: %.40q", len(sealed), len(m.Files), m.Text)
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range cases {
		f.Add([]byte(from + c[0]))
	}
	f.Add([]byte(from + "Content-Type: application/pkcs7-mime\n\n\x06\x09*\x86H\x86\xf7\x0d\x01\x07\x02\x06\x09*\x86H\x86\xf7\x0d\x01\x07\x01\xa0\x80\x04\x81\x02\na"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if m, err := Parse(raw, ""); err == nil {
			checkFits(t, m)
		} else if !errors.Is(err, ErrMalformed) {
			t.Error(err)
		}
	})
}
