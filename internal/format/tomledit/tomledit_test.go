package tomledit

import (
	"fmt"
	"maps"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

var edits = []struct {
	before string
	value  any
	after  string
}{
	{"# c\n", "v", "# c\n\n[a]\nb = 'v'\n"},
	{"[a] # c", "v", "[a] # c\nb = 'v'\n"},
	{"[a]\nx = 1 # c\n\n[[a.l]]\nb = 2\n", "v", "[a]\nx = 1 # c\nb = 'v'\n\n[[a.l]]\nb = 2\n"},
	{"[a]\r\nb = [\r\n1] # c\r\n", "v", "[a]\r\nb = 'v' # c\r\n"},
	{"a.x = 1 # c\n[z]\nb = 2\n", "v", "a.x = 1 # c\na.b = 'v'\n[z]\nb = 2\n"},
	{"\ufeffa.b = 1\n# c\n", nil, "\n# c\n"},
	{"a = {x = 1}\n", "v", "[a]\nb = 'v'\nx = 1\n"},
}

func TestSetKeepsLayout(t *testing.T) {
	for _, e := range edits {
		d := must.Get(Parse([]byte(e.before)))(t)
		must.Succeed(t, d.Set("a.b", e.value))
		if got := string(d.Bytes()); got != e.after {
			t.Errorf("%q: got %q, want %q", e.before, got, e.after)
		}
	}
}

func FuzzSet(f *testing.F) {
	for _, e := range edits {
		f.Add(e.before)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, err := Parse([]byte(text))
		if err != nil {
			return
		}
		want := maps.Collect(d.All())
		if want["a.b"] = "'\n"; d.Set("a.b", want["a.b"]) != nil {
			return
		}
		if got := maps.Collect(must.Get(Parse(d.Bytes()))(t).All()); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
