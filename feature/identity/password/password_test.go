package password

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

var quick = Config{Cost: Cost{Memory: 64, Time: 1, Threads: 1}}

func TestHash(t *testing.T) {
	h := New(quick)
	kept, err := h.Hash(t.Context(), "caf\u00e9 au lait")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(kept, "$argon2id$v=19$m=64,t=1,p=1$") {
		t.Errorf("kept as %s", kept)
	}
	for _, c := range []struct {
		name, kept, password string
		want                 bool
	}{
		{"the same", kept, "caf\u00e9 au lait", true},
		{"typed on another keyboard", kept, "cafe\u0301 au lait", true},
		{"another", kept, "cafe au lait", false},
		{"nobody's", "", "caf\u00e9 au lait", false},
	} {
		before := h.Runs()
		if ok, stale, err := h.Matches(t.Context(), c.kept, c.password); ok != c.want || stale || err != nil {
			t.Errorf("%s: %t, %t, %v", c.name, ok, stale, err)
		}
		if n := h.Runs() - before; n != 1 {
			t.Errorf("%s: %d hashes", c.name, n)
		}
	}
	again, err := h.Hash(t.Context(), "caf\u00e9 au lait")
	if err != nil || again == kept {
		t.Errorf("two hashes of one password are alike: %v", err)
	}
	dearer := New(Config{Cost: Cost{Memory: 128, Time: 1, Threads: 1}})
	if ok, stale, err := dearer.Matches(t.Context(), kept, "caf\u00e9 au lait"); !ok || !stale || err != nil {
		t.Errorf("kept at another cost: %t, %t, %v", ok, stale, err)
	}
}

// The cost that is used unless a test says otherwise (row I5).
func TestSound(t *testing.T) {
	if Sound != (Cost{Memory: 65536, Time: 3, Threads: 2}) {
		t.Errorf("%+v", Sound)
	}
	if New(Config{}).nobody.cost != Sound {
		t.Error("it is not the default")
	}
}

// Who comes when too many wait is sent away, and who gives up frees his place.
func TestBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := quick
		cfg.Beside, cfg.Waiting = 1, 1
		h := New(cfg)
		h.slots <- struct{}{} // somebody is at work
		h.waiting.Add(1)
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { _, err := h.Hash(ctx, "x"); done <- err }()
		synctest.Wait()
		if _, err := h.Hash(t.Context(), "x"); !errors.Is(err, ErrBusy) {
			t.Errorf("a third: %v", err)
		}
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		<-h.slots
		if _, err := h.Hash(t.Context(), "x"); err != nil {
			t.Error(err)
		}
	})
}

func TestQueueHoldsAnOfficeUntilTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const people = 200
		h := New(quick)
		// hashAll queues everyone while the slots are taken for a time, and counts the refusals.
		hashAll := func(blocked time.Duration) (refused int) {
			for range cap(h.slots) {
				h.slots <- struct{}{}
			}
			results := make(chan error, people)
			for range people {
				go func() { _, err := h.Hash(t.Context(), "x"); results <- err }()
			}
			time.Sleep(blocked)
			for range cap(h.slots) {
				<-h.slots
			}
			for range people {
				if errors.Is(<-results, ErrBusy) {
					refused++
				}
			}
			return refused
		}
		if refused := hashAll(maxWait - time.Second); refused != 0 {
			t.Errorf("%d were refused before the deadline", refused)
		}
		if refused := hashAll(maxWait + time.Second); refused != people {
			t.Errorf("%d were refused at the deadline, want %d", refused, people)
		}
	})
}

func TestRehashWaitsForAnIdleHasher(t *testing.T) {
	stored, err := New(Config{Cost: Cost{Memory: 32, Time: 1, Threads: 1}}).Hash(t.Context(), "x")
	if err != nil {
		t.Fatal(err)
	}
	h := New(quick)
	for others, want := range []bool{true, false} {
		h.waiting.Store(int64(others))
		if ok, stale, err := h.Matches(t.Context(), stored, "x"); !ok || stale != want || err != nil {
			t.Errorf("beside %d others: ok %t, stale %t, %v", others, ok, stale, err)
		}
	}
}

func TestCheck(t *testing.T) {
	for _, c := range []struct {
		password string
		want     error
	}{
		{"short", ErrShort},
		{"", ErrShort},
		{strings.Repeat("ab cd ", 50), ErrLong},
		{"password123", ErrCommon},
		{"P@ssw0rd2026!", ErrCommon},
		{"1234567890123", ErrCommon},
		{"qwertyuiop[]", ErrCommon},
		{"aaaaaaaaaaaaaaaaaaaa", ErrCommon},
		{"alice.liddell1", ErrCommon},
		{"sotto-sotto-sotto", ErrCommon},
		{"lamp violin thursday gravel", nil},
		{"tsu7Qm2pzk", nil},
		{"\u30ab\u30a8\u30eb\u304c\u6c60\u306b\u98db\u3073\u8fbc\u3080", nil},
	} {
		if err := Check(c.password, "alice.liddell@example.org", "Alice Liddell"); !errors.Is(err, c.want) {
			t.Errorf("%q: %v, want %v", c.password, err, c.want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("$argon2id$v=19$m=64,t=1,p=1$c29tZXNhbHQ$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA")
	f.Add("$argon2id$v=19$m=4294967295,t=1,p=1$c29tZXNhbHQ$AA")
	f.Add("")
	f.Fuzz(func(t *testing.T, text string) {
		if h, err := parse(text); err == nil && (h.String() != text || h.cost.Memory > maxMemory) {
			t.Errorf("%q is read as %+v", text, h)
		}
	})
}

func FuzzCheck(f *testing.F) {
	f.Add("lamp violin thursday gravel", "alice@example.org")
	f.Add("\xff\xfe01011990qwerty", "")
	f.Fuzz(func(_ *testing.T, password, own string) { _ = Check(password, own) })
}
