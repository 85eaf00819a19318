package textfile

import (
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func FuzzSecretIsTheSameInEveryForm(f *testing.F) {
	for _, seed := range []string{"x", " pass word ", "合言葉 上😀", "line 1\nline 2"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, secret string) {
		if !utf8.ValidString(secret) || strings.ContainsAny(secret, "\r\x00\ufeff") || strings.HasSuffix(secret, "\n") {
			return
		}
		for _, e := range []encoding.Encoding{
			unicode.UTF8, unicode.UTF8BOM, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
		} {
			for _, text := range []string{secret, secret + "\n", strings.ReplaceAll(secret+"\n", "\n", "\r\n")} {
				saved := must.Get(e.NewEncoder().Bytes([]byte(text)))(t)
				if got, err := DecodeSecret(saved); err != nil || got != secret {
					t.Errorf("%q: %q, %v", saved, got, err)
				}
			}
		}
	})
}

func TestNothingIsGuessed(t *testing.T) {
	const binary = "\x9c\x00\r\n\xff\xfe\x01"
	if got, err := DecodeSecret([]byte(binary)); err != nil || got != binary {
		t.Errorf("a binary key became %q, %v", got, err)
	}
	if got, err := DecodeSecret([]byte("a\x00b\x00")); err == nil {
		t.Errorf("UTF-16 without a byte order mark was read as %q", got)
	}
}
