package messaging

import "testing"

func TestEscapeCell(t *testing.T) {
	for text, want := range map[string]string{
		"=1+1": "'=1+1", " \t@A1": " \t'@A1", "＝1": "'＝1", "\u200b-1": "\u200b'-1", "a;+1": "a;'+1", "a\n\"=1": "a\n\"'=1",
		"a=b, c-d": "a=b, c-d", "bob@example.org": "bob@example.org", "": "",
	} {
		if got := escapeCell(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestRecordPathKeepsOnlyAPlainExtension(t *testing.T) {
	for name, want := range map[string]string{"../../a.PDF": ".PDF", `a.x\..\b`: "", "a.": "", "議事録": ""} {
		if got := (Record{Space: "s", Sequence: 7}).Path(File{ID: "f", Name: name}); got != "files/s/7-0-f"+want {
			t.Errorf("%q: got %q", name, got)
		}
	}
}
