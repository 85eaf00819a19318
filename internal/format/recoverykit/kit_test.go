package recoverykit

import (
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/format/textfile"
)

var example = Kit{
	URL: "https://meet.example.org", Destination: "/mnt/共有 disk/a;b%", Credentials: "id:se/c+ret",
	BackupKey: "AGE-SECRET-KEY-1ABC", SealKey: "sotto-seal-key-1 abc", OfficerKey: "officer", Signed: true,
}

func TestKitSurvivesCopyAndPaste(t *testing.T) {
	text := string(example.Encode())
	for name, variant := range map[string]string{
		"unchanged":       text,
		"CRLF and BOM":    "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"),
		"one line":        strings.ReplaceAll(text, "\n", ""),
		"wrapped":         regexp.MustCompile(`.{17}`).ReplaceAllString(text, "$0\n\t"),
		"no-break spaces": strings.ReplaceAll(text, " ", "\u00a0\u200b"),
		"in a transcript": "# sotto setup\n" + text + "# exit\n",
		"quoted":          strings.ReplaceAll(text, "\n", "\n> > "),
		"capitalized":     regexp.MustCompile(`(?m)^.`).ReplaceAllStringFunc(text, strings.ToUpper),
		"UTF-16":          "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00",
	} {
		if got, err := Parse([]byte(variant)); err != nil || got != example {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestDamagedKitIsRefused(t *testing.T) {
	text := string(example.Encode())
	for want, variant := range map[string]string{
		"not a recovery kit": example.BackupKey,
		"incomplete":         text[:len(text)-40],
		"checksum":           strings.Replace(text, "1ABC", "1A8C", 1),
		"was added":          strings.ReplaceAll(text, "\n", "\n# "),
		"more than one":      text + text,
		"newer version":      beginMarker + "version:2;checksum:" + computeChecksum("version:2;") + ";" + endMarker,
	} {
		if _, err := Parse([]byte(variant)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(string(example.Encode()))
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = Parse([]byte(text))
		want := Kit{Destination: strings.TrimSpace(text)}
		hasByteOrderMark := string(textfile.Decode([]byte(want.Destination))) != want.Destination
		if got, err := Parse(want.Encode()); err != nil || got != want && !hasByteOrderMark {
			t.Errorf("%+v, %v", got, err)
		}
	})
}

// Version 1.2.0 copied the files with the credentials and the officer's key into a kit without decoding them.
func TestKitWithUndecodedValues(t *testing.T) {
	for _, saved := range []string{"\ufeffab\r\n", "\xff\xfea\x00b\x00\r\x00\n\x00", "\xfe\xff\x00a\x00b\x00\r\x00\n", "\xfe\xff\x00a\x00b\x00\n"} {
		if got, err := Parse(Kit{Credentials: saved, OfficerKey: saved}.Encode()); err != nil || got != (Kit{Credentials: "ab", OfficerKey: "ab"}) {
			t.Errorf("%q: %+v, %v", saved, got, err)
		}
	}
}
