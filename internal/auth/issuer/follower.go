package issuer

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store/outage"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// Config says whom to follow.
type Config struct {
	// URL is where the issuer is, without a path.
	URL string
	// Client reaches it. Its line must be trusted, by being a socket of this machine or by TLS, unless Keys are given.
	Client *http.Client
	// Token, if set, is sent as the bearer token of each request.
	Token string
	// Keys are those that are known beforehand. Empty: those of the first answer are believed.
	Keys []ed25519.PublicKey
	// Keep is a file for what was read last, which counts after a restart until the issuer is reached again. Empty: none.
	Keep string
	// SignedOut, if set, is told of each device when the news comes, to end what it has open.
	SignedOut func(user, device string)
	// AccountChanged, if set, is told of each account whose name, roles or state have changed.
	AccountChanged func(user string)
	// Withdrawn, if set, is told when a key that counted does not any more, to look again at what its tokens have opened.
	Withdrawn func()
	// Now is the clock. [time.Now]
	Now func() time.Time
	// Log is told when the line breaks and when it is back. [discards]
	Log *slog.Logger
}

// Again is how often About is read without being told that it has changed.
const Again = 10 * time.Minute

const (
	wait     = 25 * time.Second // how long a question for news is open
	patience = 10 * time.Second // for an answer beyond that
	skew     = 2 * time.Minute  // how far the clocks of the two may be apart

	// quietFailures are not logged. They span about six seconds, in which a service may be starting.
	quietFailures = 9
)

// Follower keeps what an issuer publishes. Run has to run; all other methods may be called from any goroutine, before, too: then no
// token is good.
type Follower struct {
	cfg      Config
	met      bool                // the issuer was reached; of Run's goroutine
	keys     []ed25519.PublicKey // of the verifier; likewise
	about    atomic.Pointer[About]
	verifier atomic.Pointer[token.Verifier]
	status   *statusSync
	devices  DeviceList
	contact  contact
	caughtUp bool // the last poll succeeded, so the next may wait; of Run's goroutine

	mu      sync.Mutex
	changed chan struct{}        // closed when About is read again; nil if nothing waits for it
	out     map[string]time.Time // devices that were signed out, and until when that has to be known
	roles   map[string]Entry     // of users whose tokens may say another one
	heard   time.Time            // when the last answer came
	read    time.Time            // when About was read; zero: it has changed
	last    int64                // number of the last news; of Run's goroutine
}

// Follow returns a follower that has heard nothing yet.
func Follow(cfg Config) *Follower {
	if cfg.Client == nil {
		cfg.Client = &http.Client{Transport: egress.NewTransport(nil)}
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.SignedOut == nil {
		cfg.SignedOut = func(string, string) {}
	}
	if cfg.Withdrawn == nil {
		cfg.Withdrawn = func() {}
	}
	cfg.URL = strings.TrimRight(cfg.URL, "/")
	f := &Follower{cfg: cfg, keys: cfg.Keys, out: map[string]time.Time{}, roles: map[string]Entry{}}
	f.verifier.Store(token.NewVerifier(cfg.Keys...))
	f.recall()
	f.status, f.devices.follower = newStatusSync(f), f
	return f
}

// recall takes up what was kept. A file that is damaged is as good as none.
func (f *Follower) recall() {
	if f.cfg.Keep == "" {
		return
	}
	text, err := os.ReadFile(f.cfg.Keep)
	if err != nil {
		return
	}
	if about, err := introduce(strings.TrimSpace(string(text))); err == nil {
		f.believe(&about)
	}
}

// keep writes down what was read, whole or not at all.
func (f *Follower) keep(document string) error {
	if f.cfg.Keep == "" {
		return nil
	}
	if err := atomicfile.Put(f.cfg.Keep, []byte(document+"\n"), 0o600); err != nil {
		return fmt.Errorf("issuer: %w", err)
	}
	return nil
}

func (f *Follower) believe(about *About) {
	keys := about.Keys
	if !f.met {
		keys = append(slices.Clone(f.cfg.Keys), keys...)
	}
	f.verifier.Store(token.NewVerifier(keys...))
	f.mu.Lock()
	f.about.Store(about)
	if f.changed != nil {
		close(f.changed)
		f.changed = nil
	}
	f.mu.Unlock()
	counts := func(k ed25519.PublicKey) bool {
		return slices.ContainsFunc(keys, func(o ed25519.PublicKey) bool { return o.Equal(k) })
	}
	had := f.keys
	f.keys = keys
	for _, k := range had {
		if !counts(k) {
			f.cfg.Withdrawn()
			return
		}
	}
}

// Verify returns the claims of a token as token.Verifier does, with the role that its user has by now. Whether its device was signed out is
// another question.
func (f *Follower) Verify(text string, audience token.Audience, now time.Time) (token.Claims, error) {
	claims, err := f.verifier.Load().Verify(text, audience, now)
	if err != nil || audience != token.Cloud && audience != token.Application {
		return claims, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if e, ok := f.roles[claims.Subject]; ok && !claims.Expires.After(e.Until) {
		// An integration loses a permission with its user, but never gains one.
		if !claims.IsIntegration() {
			claims.Role = replaceRole(claims.Role, e.Role)
		} else if !May(e.Role, claims.Role) {
			claims.Role = ""
		}
	}
	return claims, nil
}

// SignedOut says whether a device was signed out: its tokens count no more.
func (f *Follower) SignedOut(device string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, out := f.out[device]
	return out
}

// Policy returns what an organisation allows; false for one that is not known.
func (f *Follower) Policy(domain string) (Policy, bool) {
	about := f.about.Load()
	if about == nil {
		return Policy{}, false
	}
	p, ok := about.Policies[domain]
	return p, ok
}

// ListRewinds returns the rewinds of the issuer's database, which the caller must not modify.
func (f *Follower) ListRewinds() []outage.Rewind {
	if about := f.about.Load(); about != nil {
		return about.Rewinds
	}
	return nil
}

// WatchPolicies returns the policies by domain, which the caller must not modify, and a channel that
// is closed when they may have changed. They are nil until the issuer has been reached once, in this
// run or an earlier one.
func (f *Follower) WatchPolicies() (map[string]Policy, <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.changed == nil {
		f.changed = make(chan struct{})
	}
	switch about := f.about.Load(); {
	case about == nil:
		return nil, f.changed
	case about.Policies == nil:
		return map[string]Policy{}, f.changed
	default:
		return about.Policies, f.changed
	}
}

// ErrUnreachable means that a Follower has lost its identity service. Other processes match its text
// in readiness responses.
var ErrUnreachable = errors.New("issuer: identity service unreachable")

// Ready returns nil while the identity service responds.
func (f *Follower) Ready() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.heard.IsZero():
		return errors.New("issuer: identity service not reached yet: sign-in is unavailable")
	case f.cfg.Now().Sub(f.heard) > wait+patience:
		return fmt.Errorf("%w since %s: signed-out devices keep access until their tokens expire", ErrUnreachable, f.heard.UTC().Format(time.RFC3339))
	}
	return nil
}

// Run follows until the context ends.
func (f *Follower) Run(ctx context.Context) error {
	retry := run.Backoff{Shortest: 100 * time.Millisecond, Longest: time.Second}
	for failures := 0; ctx.Err() == nil; {
		attempt, release := f.contact.bindContext(ctx)
		err := f.turn(attempt)
		if err == nil {
			release()
			if failures > quietFailures {
				f.cfg.Log.Info("identity service reached")
			}
			failures = 0
			retry.Reset()
			continue
		}
		if failures++; failures == quietFailures+1 && ctx.Err() == nil {
			f.cfg.Log.Warn("identity service unreachable, retrying", "url", f.cfg.URL, "err", err)
		}
		if !retry.Wait(attempt, 0) {
			retry.Reset()
		}
		release()
	}
	return nil
}

// Reach asks once and returns when the issuer has answered. Run does it by itself; this is for who cannot begin without. It is called
// before Run.
func (f *Follower) Reach(ctx context.Context) error { return f.turn(ctx) }

// turn asks for what has changed.
func (f *Follower) turn(ctx context.Context) error {
	wasCutOff := f.IsCutOff()
	f.mu.Lock()
	read := f.read
	f.mu.Unlock()
	if f.cfg.Now().Sub(read) >= Again {
		if err := f.learn(ctx); err != nil {
			return err
		}
	}
	seconds := int(wait / time.Second)
	if !f.caughtUp || wasCutOff {
		seconds = 0
	}
	f.caughtUp = false
	document, err := f.poll(ctx, NewsPath+"?after="+strconv.FormatInt(f.last, 10)+"&wait="+strconv.Itoa(seconds))
	if err != nil {
		return err
	}
	news, err := readFresh[News](f, newsKind, document, func(n News) time.Time { return n.At })
	if err != nil {
		f.forget() // the keys may have changed
		return err
	}
	f.take(news)
	err = f.status.handleNews(ctx, news)
	if f.caughtUp = err == nil; f.caughtUp && wasCutOff {
		f.contact.setCutOff(false)
	}
	return err
}

func (f *Follower) forget() {
	f.mu.Lock()
	f.read = time.Time{}
	f.mu.Unlock()
}

// learn reads About.
func (f *Follower) learn(ctx context.Context) error {
	document, err := f.poll(ctx, AboutPath)
	if err != nil {
		return err
	}
	var about About
	if len(f.cfg.Keys) == 0 { // the line is trusted, also when it brings another key than before
		about, err = introduce(document)
		if err == nil {
			err = f.recent(about.At)
		}
	} else {
		about, err = readFresh[About](f, aboutKind, document, func(a About) time.Time { return a.At })
	}
	if err != nil {
		return err
	}
	if err := about.check(); err != nil {
		return err
	}
	f.met = true
	f.believe(&about)
	if err := f.keep(document); err != nil {
		f.cfg.Log.Warn("saving the identity service's document failed", "err", err)
	}
	f.mu.Lock()
	f.read = f.cfg.Now()
	f.mu.Unlock()
	return nil
}

func readFresh[T About | News](f *Follower, kind, document string, at func(T) time.Time) (T, error) {
	out, err := read[T](f.verifier.Load(), kind, document)
	if err == nil {
		err = f.recent(at(out))
	}
	return out, err
}

// recent refuses a document that somebody on the way has kept.
func (f *Follower) recent(at time.Time) error {
	if d := f.cfg.Now().Sub(at); d.Abs() > skew {
		return fmt.Errorf("issuer: document dated %s is not current: it was replayed, or a clock is wrong", at.UTC().Format(time.RFC3339))
	}
	return nil
}

// take keeps the news, and forgets what has ended.
func (f *Follower) take(news News) {
	now := f.cfg.Now()
	f.mu.Lock()
	f.heard = now
	for device, until := range f.out {
		if !now.Before(until) {
			delete(f.out, device)
		}
	}
	for user, e := range f.roles {
		if !now.Before(e.Until) {
			delete(f.roles, user)
		}
	}
	for _, e := range news.Entries {
		switch {
		case e.Device == "" && e.User == "":
			f.read = time.Time{}
			f.devices.isOutdated.Store(true)
		case !now.Before(e.Until):
		case e.Device == "":
			f.roles[e.User] = e
		default:
			f.out[e.Device] = e.Until
		}
	}
	f.mu.Unlock()
	f.last = news.Last // a number below the one before is a database that was put back: its news come again
	for _, e := range news.Entries {
		if e.Device != "" {
			f.cfg.SignedOut(e.User, e.Device)
		} else if e.User != "" && f.cfg.AccountChanged != nil {
			f.cfg.AccountChanged(e.User)
		}
	}
}

func (f *Follower) get(ctx context.Context, path string) (string, error) {
	return f.fetchDocument(ctx, http.MethodGet, path, nil)
}

func (f *Follower) fetchDocument(ctx context.Context, method, path string, body io.Reader) (string, error) {
	if f.IsCutOff() {
		return "", ErrCutOff
	}
	return f.sendRequest(ctx, method, path, body)
}

// poll is get for the follower's own poll, which alone is sent from a cut-off site.
func (f *Follower) poll(ctx context.Context, path string) (string, error) {
	return f.sendRequest(ctx, http.MethodGet, path, nil)
}

func (f *Follower) sendRequest(ctx context.Context, method, path string, body io.Reader) (string, error) {
	ctx, release := f.contact.bindContext(ctx)
	defer release()
	ctx, cancel := context.WithTimeout(ctx, wait+patience)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, f.cfg.URL+path, body)
	if err != nil {
		return "", fmt.Errorf("issuer: %w", err)
	}
	if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	if f.cfg.Token != "" {
		request.Header.Set("Authorization", "Bearer "+f.cfg.Token)
	}
	response, err := f.cfg.Client.Do(request)
	if err != nil {
		return "", fmt.Errorf("issuer: %w", err)
	}
	defer func() { _ = response.Body.Close() }() // it was read, or given up
	text, err := io.ReadAll(io.LimitReader(response.Body, MaxLen+1))
	switch {
	case err != nil:
		return "", fmt.Errorf("issuer: %w", err)
	case response.StatusCode != http.StatusOK:
		return "", fmt.Errorf("issuer: %s: %s", path, response.Status)
	case len(text) > MaxLen:
		return "", errors.New("issuer: document too large")
	}
	return strings.TrimSpace(string(text)), nil
}
