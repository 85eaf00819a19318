package backup

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// A restore encodes the rows again, and compares their digest with the manifest's. The expected values
// are those of version 1.2.0.
func TestRowDigestIsStable(t *testing.T) {
	line, err := encodeRow([]any{nil, true, int64(-1 << 63), 1e21, []byte{0xfb, 0xff}, []byte(nil), []byte{}, "<&>\u2028\u2029\ufffd\b\f\n\x01\x7f\"\\/語😀"})
	const want = `[null,true,-9223372036854775808,{"f":"1e+21"},{"b":"+/8="},{"b":""},{"b":""},"\u003c\u0026\u003e\u2028\u2029` +
		"\ufffd" + `\b\f\n\u0001` + "\x7f" + `\"\\/語😀"]`
	if err != nil || string(line) != want {
		t.Errorf("got %q, %v, want %q", line, err, want)
	}
	if got, want := (Digest{}).with(store.Table{Columns: []string{"a", "b"}}, line).Sum, "2bae5c92a7e834385218a60d4c247c8c41c7d78a586ee5dcd05a8f4253082183"; got != want {
		t.Errorf("got the digest %s, want %s", got, want)
	}
	if line, err := encodeRow([]any{"\xff"}); err == nil {
		t.Errorf("invalid UTF-8, whose encoding depends on the release, is written as %q", line)
	}
}
