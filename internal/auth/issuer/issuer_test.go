package issuer

import (
	"context"
	"crypto/ed25519"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

// service is an issuer whose answers a test decides.
type service struct {
	mu      sync.Mutex
	signer  *token.Signer
	keys    []*token.Signer
	policy  Policy
	entries []Entry
	change  chan struct{} // closed and replaced when entries come
	down    bool
	late    time.Duration // how old its documents are
	asked   int
}

func newService() *service {
	s := token.NewSigner(token.NewSeed())
	return &service{signer: s, keys: []*token.Signer{s}, policy: Policy{Guests: true, Meetings: Everybody}, change: make(chan struct{})}
}

func (s *service) set(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
	close(s.change)
	s.change = make(chan struct{})
}

func (s *service) signOut(user, device string, life time.Duration) {
	s.set(func() {
		s.entries = append(s.entries, Entry{Number: int64(len(s.entries) + 1), User: user, Device: device, Until: time.Now().Add(life)})
	})
}

func (s *service) RoundTrip(r *http.Request) (*http.Response, error) {
	after, _ := strconv.ParseInt(r.URL.Query().Get("after"), 10, 64)
	wait, _ := strconv.Atoi(r.URL.Query().Get("wait"))
	limit := time.After(time.Duration(wait) * time.Second)
	for {
		s.mu.Lock()
		s.asked++
		down, text, change := s.down, "", s.change
		switch {
		case r.URL.Path == AboutPath:
			about := About{At: time.Now().Add(-s.late), Policies: map[string]Policy{"example.org": s.policy}}
			for _, k := range s.keys {
				about.Keys = append(about.Keys, k.Public())
			}
			text, _ = about.Sign(s.signer)
		case int(after) < len(s.entries) || wait == 0:
			news := News{At: time.Now().Add(-s.late), Last: int64(len(s.entries)), Entries: s.entries[min(int(after), len(s.entries)):]}
			text, _ = news.Sign(s.signer)
		}
		s.mu.Unlock()
		if down {
			return nil, errors.New("down")
		}
		if text != "" {
			return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(text + "\n"))}, nil
		}
		select {
		case <-change:
		case <-limit:
			wait = 0
		case <-r.Context().Done():
			return nil, r.Context().Err()
		}
	}
}

// startFollower follows a service in a bubble for as long as the test takes.
func startFollower(t *testing.T, s *service, cfg Config) *Follower {
	cfg.URL, cfg.Client = "http://issuer/", &http.Client{Transport: s}
	f := Follow(cfg)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- f.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	synctest.Wait()
	return f
}

func good(t *testing.T, f *Follower, by *token.Signer) bool {
	t.Helper()
	text, err := by.Sign(token.Claims{Audience: token.Cloud, Expires: time.Now().Add(time.Minute)})
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.Verify(text, token.Cloud, time.Now())
	return err == nil
}

func TestFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService()
		var out []string
		f := startFollower(t, s, Config{SignedOut: func(user, device string) { out = append(out, user+" "+device) }})
		if !good(t, f, s.signer) || good(t, f, token.NewSigner(token.NewSeed())) || f.Ready() != nil {
			t.Errorf("keys: %v", f.Ready())
		}
		if p, ok := f.Policy("example.org"); !ok || !p.Guests {
			t.Errorf("policy %+v", p)
		}
		if _, ok := f.Policy("other.example"); ok {
			t.Error("a policy of an organisation that is not known")
		}
		s.signOut("u_1", "d_1", time.Minute)
		synctest.Wait() // no time passes
		if !f.SignedOut("d_1") || f.SignedOut("d_2") || len(out) != 1 || out[0] != "u_1 d_1" {
			t.Errorf("signed out: %v", out)
		}
		s.set(func() {
			s.policy.Guests = false
			s.entries = append(s.entries, Entry{Number: 2, Until: time.Now().Add(time.Minute)})
		})
		synctest.Wait()
		if p, _ := f.Policy("example.org"); p.Guests {
			t.Error("a policy that was changed is the old one")
		}
		time.Sleep(2 * time.Minute)
		if f.SignedOut("d_1") {
			t.Error("a device is remembered for longer than its tokens last")
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if n := s.asked; n > 20 {
			t.Errorf("asked %d times in two minutes", n)
		}
	})
}

// Keys change: who is known says who comes next, and nobody else does.
func TestKeysChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService()
		f := startFollower(t, s, Config{Keys: []ed25519.PublicKey{s.signer.Public()}})
		old, next := s.signer, token.NewSigner(token.NewSeed())
		s.set(func() { s.keys = append(s.keys, next) })
		time.Sleep(11 * time.Minute)
		synctest.Wait()
		if !good(t, f, next) || !good(t, f, old) {
			t.Error("one of two keys is not known")
		}
		s.set(func() {
			s.signer, s.keys = next, []*token.Signer{next}
			s.entries = append(s.entries, Entry{Number: 1, Until: time.Now().Add(time.Minute)})
		})
		time.Sleep(time.Minute)
		synctest.Wait()
		if !good(t, f, next) || good(t, f, old) || f.Ready() != nil {
			t.Errorf("the old key is good still, or the new one is not: %v", f.Ready())
		}
		thief := token.NewSigner(token.NewSeed())
		s.set(func() { s.signer, s.keys = thief, []*token.Signer{thief} })
		time.Sleep(time.Hour)
		synctest.Wait()
		if good(t, f, thief) || !good(t, f, next) || f.Ready() == nil {
			t.Error("somebody else's documents are believed")
		}
	})
}

// A line that is trusted may bring another key without a word before: of a service that was put up anew, or whose key was stolen.
func TestAnotherKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService()
		withdrawn := 0
		f := startFollower(t, s, Config{Withdrawn: func() { withdrawn++ }})
		old, next := s.signer, token.NewSigner(token.NewSeed())
		s.set(func() {
			s.signer, s.keys = next, []*token.Signer{next}
			s.entries = append(s.entries, Entry{Number: 1, Until: time.Now().Add(time.Minute)})
		})
		time.Sleep(time.Second)
		synctest.Wait()
		if !good(t, f, next) || good(t, f, old) || f.Ready() != nil {
			t.Errorf("the old key is good still, or the new one is not: %v", f.Ready())
		}
		if withdrawn != 1 {
			t.Errorf("told %d times that a key counts no more", withdrawn)
		}
	})
}

// A line that is down, or that brings old documents, is told.
func TestLineDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newService()
		s.down = true
		f := startFollower(t, s, Config{})
		if f.Ready() == nil || good(t, f, s.signer) {
			t.Error("ready without having heard anything")
		}
		s.set(func() { s.down = false })
		time.Sleep(10 * time.Second)
		if err := f.Ready(); err != nil {
			t.Error(err)
		}
		s.set(func() { s.late = time.Hour })
		s.signOut("u_1", "d_1", time.Hour)
		time.Sleep(time.Minute)
		if f.Ready() == nil || f.SignedOut("d_1") {
			t.Error("an old document counts")
		}
		s.set(func() { s.late = 0 })
		time.Sleep(10 * time.Second)
		if err := f.Ready(); err != nil || !f.SignedOut("d_1") {
			t.Errorf("after the line is back: %v", err)
		}
	})
}

// What was read last counts after a restart; a new issuer is believed over a line that is trusted.
func TestKeep(t *testing.T) {
	file := filepath.Join(t.TempDir(), "issuer")
	synctest.Test(t, func(t *testing.T) {
		s := newService()
		s.policy.Guests = false
		startFollower(t, s, Config{Keep: file})
		down := newService()
		down.down = true
		f := startFollower(t, down, Config{Keep: file})
		if p, ok := f.Policy("example.org"); !ok || p.Guests || !good(t, f, s.signer) || f.Ready() == nil {
			t.Errorf("after a restart: %+v, %v", p, f.Ready())
		}
		down.set(func() { down.down = false })
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if p, _ := f.Policy("example.org"); !p.Guests || good(t, f, s.signer) || !good(t, f, down.signer) {
			t.Error("a new issuer is not believed")
		}
	})
}

func FuzzIntroduce(f *testing.F) {
	s := newService()
	good, err := About{Keys: []ed25519.PublicKey{s.signer.Public()}}.Sign(s.signer)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(good)
	f.Add("si1.eyJrZXlzIjpbIkFBIl19.AA")
	f.Fuzz(func(t *testing.T, text string) {
		about, err := introduce(text)
		if err == nil && len(about.Keys) == 0 {
			t.Errorf("%q is signed by nobody", text)
		}
	})
}
