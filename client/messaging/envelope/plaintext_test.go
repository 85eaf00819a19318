package envelope

import (
	"encoding/json"
	"os"
	"slices"
	"testing"
)

// The web client reads the same cases.
func TestPlaintextIsReadAsInTheBrowser(t *testing.T) {
	var cases []struct {
		Name, Plaintext string
		Text            *string // nil: unreadable
		Files           []string
	}
	data, err := os.ReadFile("testdata/plaintexts.json")
	if err == nil {
		err = json.Unmarshal(data, &cases)
	}
	if err != nil || len(cases) == 0 {
		t.Fatal("no cases:", err)
	}
	for _, c := range cases {
		var m Message
		err := decodePlaintext([]byte(c.Plaintext), &m)
		var names []string
		for _, f := range m.Files {
			if f.Valid() {
				names = append(names, f.Name)
			}
		}
		if (err != nil) != (c.Text == nil) || err == nil && m.Text != *c.Text || !slices.Equal(names, c.Files) {
			t.Errorf("%s: got the text %q, the files %q and the error %v", c.Name, m.Text, names, err)
		}
	}
}

func FuzzDecodePlaintext(f *testing.F) {
	f.Add([]byte(`{"text":"a","mentions":["b"],"files":[{"key":[1],"size":1e3,"preview":{"width":1}}]}`))
	f.Fuzz(func(t *testing.T, plaintext []byte) {
		if decodePlaintext(plaintext, new(Message)) == nil && !json.Valid(plaintext) {
			t.Errorf("accepted %q", plaintext)
		}
	})
}
