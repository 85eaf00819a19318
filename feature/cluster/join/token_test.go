package join

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/auth/grant"
)

func issue(t testing.TB, dir string, lifetime time.Duration) Token {
	t.Helper()
	token, err := Issue(dir, netip.MustParseAddrPort("[2001:db8::1]:8445"), pki.Pin{1, 2, 3}, time.Now().Add(lifetime), grant.Lineage{})
	if err != nil {
		t.Fatal(err)
	}
	return token
}

func TestTokenText(t *testing.T) {
	want := issue(t, t.TempDir(), time.Hour)
	text := want.Expose()
	got, err := ParseToken(" " + text + "\n")
	if err != nil || got.Addr != want.Addr || got.Pin != want.Pin || *got.secret != *want.secret {
		t.Fatalf("round trip: %v", err)
	}
	if printed := fmt.Sprintf("%+v", got); printed != "[redacted]" {
		t.Errorf("printed as %s", printed)
	}
	for i := range len(text) - 1 { // the last character also holds unused bits
		for _, damaged := range []string{text[:i], text[:i] + string(text[i]^1) + text[i+1:]} {
			if _, err := ParseToken(damaged); err == nil || strings.Contains(err.Error(), text[20:30]) {
				t.Errorf("%s: %v", damaged, err)
			}
		}
	}
}

func TestTokenIsUsedOnceAndExpires(t *testing.T) {
	dir := t.TempDir()
	forgotten, expired, valid := issue(t, dir, -keepExpired-time.Hour), issue(t, dir, -time.Second), issue(t, dir, time.Hour)
	for token, want := range map[Token]error{forgotten: errUnknownToken, expired: errExpiredToken, valid: nil} {
		if _, err := checkToken(dir, token.secret[:]); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
	var used atomic.Int32
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			if consumeToken(dir, valid.secret[:]) == nil {
				used.Add(1)
			}
		})
	}
	wg.Wait()
	if used.Load() != 1 {
		t.Errorf("used %d times", used.Load())
	}
}

func FuzzParseToken(f *testing.F) {
	f.Add(issue(f, f.TempDir(), time.Hour).Expose())
	f.Add(tokenPrefix)
	f.Fuzz(func(t *testing.T, text string) {
		token, err := ParseToken(text)
		if err != nil {
			return
		}
		if again, err := ParseToken(token.Expose()); err != nil || again.Expose() != token.Expose() {
			t.Errorf("round trip: %v", err)
		}
	})
}

func TestSpendRefusesUsedAndExpiredTokens(t *testing.T) {
	dir, addr := t.TempDir(), netip.MustParseAddrPort("127.0.0.1:1")
	for lifetime, want := range map[time.Duration][]error{time.Hour: {nil, errUnknownToken}, -time.Second: {errExpiredToken}} {
		token, err := Issue(dir, addr, pki.Pin{}, time.Now().Add(lifetime), grant.Lineage{})
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range want {
			if err := Spend(dir, token); !errors.Is(err, want) {
				t.Errorf("lifetime %s: got %v, want %v", lifetime, err, want)
			}
		}
	}
}
