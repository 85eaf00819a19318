package confirmation

import (
	"testing"
	"time"
)

func TestDerivationIsBoundedAndNeverWeaker(t *testing.T) {
	since := time.Now()
	first := NewCode()
	b := Basis{Code: first, Changes: []Change{NewChange(PasswordReset, since, first)}}
	for i := range 40 {
		parent, sibling := b.Code, NewCode()
		b = Basis{Code: NewCode(), Changes: b.Derive()}
		for code, want := range map[string]bool{parent: true, b.Code: true, sibling: false} {
			if got := b.FindUnconfirmed(since, func(c string) bool { return c == code }) == ""; got != want {
				t.Fatalf("generation %d: %s confirms %+v: %t", i, code, b, got)
			}
		}
		if i >= 20 { // a change from before the officers must not hide the later one
			b.Provider = []Change{NewChange(Provider, since.Add(-time.Hour), NewSharedCode())}
		} else if b.FindUnconfirmed(since, func(c string) bool { return c == first }) != "" {
			t.Fatalf("generation %d has lost the first confirmation", i)
		}
		if size := len(b.Encode()); size > 700 {
			t.Fatalf("generation %d has %d bytes", i, size)
		}
	}
}

func TestCodes(t *testing.T) {
	if got := NormalizeCode("oIl2a - bcdef"); got != "0112ABCDEF" || !IsCode(got) || IsSharedCode(got) || FormatCode(got) != "0112A-BCDEF" {
		t.Errorf("got %q", got)
	}
	if shared := NewSharedCode(); IsCode(shared) || !IsSharedCode(shared) || IsCode("01234\x006789") {
		t.Error("a code of the wrong form is accepted")
	}
}
