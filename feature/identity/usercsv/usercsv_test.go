package usercsv

import (
	"errors"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/unicode"
)

func TestSpreadsheetForms(t *testing.T) {
	for _, c := range []struct {
		encoding          encoding.Encoding
		label, text, name string
	}{
		{unicode.UTF8BOM, "shift_jis", "\"E-Mail\";NAME\r\na@b.example;Ng, Carol\r\n;\r\n", "Ng, Carol"},
		{unicode.UTF8, "", "sep=;\rStaff list;\r\rName ; Email Address\rCarol ; a@b.example ", "Carol"},
		{unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "", "email\tFirst name\tLast name\r\na@b.example\t花子\t山田\r\n", "山田 花子"},
		{unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), "utf-16be", "email,given_name,surname\na@b.example,Jörg,Ng\n", "Jörg Ng"},
		{japanese.ShiftJIS, "Shift_JIS", "メールアドレス,氏名\r\nａ＠b.example,髙橋　表\r\n", "髙橋 表"},
		{japanese.ShiftJIS, "Shift_JIS", "email,name\r\na@b.example,山田太郎\r\n", "山田太郎"},
		{japanese.EUCJP, "euc-jp", "メールアドレス,氏名\na@b.example,山田\n", "山田"},
		{korean.EUCKR, "euc-kr", "email,name\na@b.example,영업부\n", "영업부"},
		{charmap.Macintosh, "macintosh", "email,name\na@b.example,Renée\n", "Renée"},
		{charmap.Windows1252, "cp1252", "email;name\r\na@b.example;Renée Müller\r\n", "Renée Müller"},
	} {
		data, err := c.encoding.NewEncoder().Bytes([]byte(c.text))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Parse(data, ""); c.label != "" && c.encoding != unicode.UTF8BOM && (err == nil || !strings.Contains(err.Error(), encodingHint)) {
			t.Errorf("%q without its encoding: %v", c.text, err)
		}
		got, err := Parse(data, c.label)
		if err != nil || len(got.Rows) != 1 || got.Rows[0].Email != "a@b.example" || got.Rows[0].Name != c.name || got.Rows[0].Problem != "" {
			t.Errorf("%q: %+v, %v", c.text, got, err)
		}
	}
}

func TestDefectsNameTheLine(t *testing.T) {
	for text, want := range map[string]string{
		"PK\x03\x04":                               "line 0: this is a spreadsheet",
		"a@b.example,Carol\n":                      "line 0: no header",
		"title\nemail,mail\n":                      "line 2: the columns",
		"email\n":                                  "line 1: the file has no users",
		"email,name\n\na,\"b\nc,d\n":               "line 3: misplaced or unclosed",
		"email,name\na,山田花子\nb,\xff\n":             "line 3: the text is not valid utf-8",
		"email,name\na,\xc8\xe2\xe0\xed\xee\xff\n": "line 2: the text is not valid utf-8", // Windows-1251
		"email\n" + strings.Repeat("a\n", 20_001):  "line 20002: a file can hold",
	} {
		if _, err := Parse([]byte(text), ""); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%.40q: %v, want %s", text, err, want)
		}
	}
}

func TestChangedIdentifiers(t *testing.T) {
	file, err := Parse([]byte("email;externalId\na;1001.0\nb;1,23457E+15\nc;001001\n"), "")
	if err != nil || file.Rows[0].Problem == "" || file.Rows[1].Problem == "" || file.Rows[2].Problem != "" {
		t.Errorf("%+v, %v", file, err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte("title\nemail;name;groups;state\r\na@b.example;\"x\ny\";a|b;no\n"))
	f.Add([]byte("\xff\xfee\x00m\x00a\x00i\x00l\x00\n\x00a\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		file, err := Parse(data, "")
		if err != nil && !errors.As(err, new(*Error)) {
			t.Fatal(err)
		}
		for _, row := range file.Rows {
			if text := row.Email + row.Name + row.ExternalID + row.UserName; row.Line < 2 || !utf8.ValidString(text) || strings.Contains(text, "\x00") {
				t.Fatalf("%+v", row)
			}
		}
	})
}
