package xmppaddr

import (
	"strings"
	"testing"
)

func TestAccounts(t *testing.T) {
	for address, want := range map[string]string{
		"Bob@Example.NET./a@b":      "x_bob:40example.net@xmpp.invalid",
		"a+b~%@example.net":         "x_a:2bb:7e:25:40example.net@xmpp.invalid",
		"花@example.net":             "x_:e8:8a:b1:40example.net@xmpp.invalid",
		"Ｂob@xn--bcher-kva.example": "x_bob:40b:c3:bccher.example@xmpp.invalid",
		"a@[::1]":                   "", "a@b..c": "", "a@\xff": "", "a＠b@c": "",
		"example.net": "", "@example.net": "", "a@": "", "a b@c": "", "a@b@c": "", "a\u202e@c": "", strings.Repeat("a", 250) + "@c": "",
	} {
		j, _ := Parse(address)
		if got, _ := FormatAccount(j); got != want {
			t.Errorf("%q: got %q, want %q", address, got, want)
		}
	}
	for _, account := range []string{"", "x_:62:40c@xmpp.invalid", "x_B:40c@xmpp.invalid", "b:40c@xmpp.invalid", "x_b:40c:2fphone@xmpp.invalid"} {
		if j, err := ParseAccount(account); err == nil {
			t.Errorf("%q is a second account of %s", account, j)
		}
	}
}

func TestUserAddresses(t *testing.T) {
	g := Gateway{Domain: "sotto.example.org", MailDomain: "example.org", Allowed: []string{AnyDomain}}
	for email, local := range map[string]string{"alice@example.org": "alice", "o'neil@example.org": `o\27neil`, "alice@example.com": `alice\40example.com`} {
		if j := g.MapEmail(email); j.Local != local || g.FindEmail(j) != email || g.Allows(j) {
			t.Errorf("%s: got %s and %q", email, j, g.FindEmail(j))
		}
	}
	for _, j := range []JID{{"", g.Domain}, {"alice", "example.net"}, {`alice\40example.org`, g.Domain}} {
		if email := g.FindEmail(j); email != "" {
			t.Errorf("%s reaches %s", j, email)
		}
	}
}

func FuzzAccount(f *testing.F) {
	f.Add("Bob@example.net/phone")
	f.Add("花@xn--r8jz45g.example")
	f.Fuzz(func(t *testing.T, address string) {
		j, _ := Parse(address)
		account, _ := FormatAccount(j)
		if parsed, err := ParseAccount(account); err == nil && parsed != j {
			t.Errorf("%q has the account of %q", j, parsed)
		}
	})
}
