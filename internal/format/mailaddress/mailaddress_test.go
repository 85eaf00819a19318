package mailaddress

import (
	"strings"
	"testing"
)

const (
	secret  = "abcdefghijklmnopqrstuvwxyz"
	address = "aaaqeayeaudaocajbifqydiob4." + secret + "@example.org" // as the web client writes it
)

func TestAddress(t *testing.T) {
	space := [16]byte{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15}
	if got := Format(space, secret, "example.org"); got != address {
		t.Error(got)
	}
	for text, want := range map[string]bool{
		address: true, strings.ToUpper(address): true, strings.Replace(address, "@", "+scans@", 1): true,
		address[1:]: false, address + "@example.com": false, "postmaster": false,
	} {
		if gotSpace, gotSecret, ok := Parse(text); ok != want || ok && (gotSpace != space || gotSecret != secret) {
			t.Errorf("%s: %x, %s, %t", text, gotSpace, gotSecret, ok)
		}
	}
}

func TestSenders(t *testing.T) {
	const list = "Kim@example.com @example.org"
	for sender, want := range map[string]bool{
		"kim@EXAMPLE.com": true, "ann@example.org": true,
		"\u212aim@example.com": false, "akim@example.com": false, "ann@sub.example.org": false, "ann@example.org.example": false, "root": false,
	} {
		if AllowsSender(list, sender) != want || !AllowsSender("*", sender) || AllowsSender("", sender) {
			t.Errorf("%s: want %t", sender, want)
		}
	}
	for list, want := range map[string]bool{list: true, "*": true, "": false, "example.org": false, "*@example.org": false, "a@b,c@d": false} {
		if err := ValidateSenders(list); (err == nil) != want {
			t.Errorf("%q: %v", list, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(address)
	f.Fuzz(func(t *testing.T, text string) {
		if space, secret, ok := Parse(text); ok {
			if again, _, _ := Parse(Format(space, secret, "example.org")); again != space {
				t.Errorf("%x became %x", space, again)
			}
		}
	})
}
