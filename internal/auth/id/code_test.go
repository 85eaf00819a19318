package id

import (
	"strings"
	"testing"
)

func TestCode(t *testing.T) {
	seen := map[string]bool{}
	for range 100 {
		code := NewCode()
		if len(code) != 12 || code[3] != '-' || code[7] != '-' {
			t.Fatalf("code %q", code)
		}
		seen[code] = true
		full := strings.Map(func(r rune) rune {
			if r == '-' {
				return '　'
			}
			return r - '0' + '０'
		}, code)
		for _, spelling := range []string{code, strings.ReplaceAll(code, "-", ""), " " + strings.ReplaceAll(code, "-", " ") + "\n", full} {
			if got, ok := ParseCode(spelling); !ok || got != code {
				t.Errorf("%q is %q, %v; want %q", spelling, got, ok, code)
			}
		}
		// One wrong digit, or two neighbours that are changed, are always found.
		digits := []byte(strings.ReplaceAll(code, "-", ""))
		for i := range digits {
			for d := byte('0'); d <= '9'; d++ {
				wrong := []byte(string(digits))
				wrong[i] = d
				if _, ok := ParseCode(string(wrong)); ok != (d == digits[i]) {
					t.Errorf("%s passes for %s: %v", wrong, digits, ok)
				}
			}
			if i > 0 && digits[i] != digits[i-1] {
				wrong := []byte(string(digits))
				wrong[i], wrong[i-1] = wrong[i-1], wrong[i]
				if _, ok := ParseCode(string(wrong)); ok {
					t.Errorf("%s passes for %s", wrong, digits)
				}
			}
		}
	}
	if len(seen) < 99 {
		t.Errorf("%d different codes of 100", len(seen))
	}
	for _, s := range []string{"", "123", "482-913-0564x", strings.Repeat(" ", 200), strings.Repeat("0", 11)} {
		if _, ok := ParseCode(s); ok {
			t.Errorf("%q is a code", s)
		}
	}
}

func TestPersonalRoom(t *testing.T) {
	rooms := NewRooms([32]byte{1})
	a := rooms.Personal("u_1")
	if got, ok := rooms.Parse(a); !ok || got != a {
		t.Errorf("%q is no room", a)
	}
	if a != rooms.Personal("u_1") || a == rooms.Personal("u_2") || a == NewRooms([32]byte{2}).Personal("u_1") {
		t.Error("a personal room is not its owner's alone, and always")
	}
}

func FuzzParseCode(f *testing.F) {
	f.Add("482-913-0564")
	f.Add("４８２　９１３")
	f.Fuzz(func(t *testing.T, s string) {
		if code, ok := ParseCode(s); ok {
			if again, ok := ParseCode(code); !ok || again != code {
				t.Errorf("%q gives %q, which is not its own spelling", s, code)
			}
		}
	})
}
