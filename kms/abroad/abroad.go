// Package abroad implements KMS federation: it fetches keys and resources from the home KMS of
// another domain on behalf of local users, so that a client talks only to its own KMS
// (docs/reference/kms-protocol.md §5).
//
// The home KMS decides on access; the caller supplies the connection to it. Fetched keys are cached
// briefly.
//
// Guarantees:
//   - A user receives only keys that the home KMS released for that user.
//   - A cached key expires within minutes, and is dropped as soon as the home KMS reports a
//     revocation on its resource. A fetch in flight at that moment is not cached.
//   - A home KMS cannot pass off a key as another domain's.
//   - Every release is recorded in this KMS's audit log, as well as in the home KMS's.
package abroad

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/recent"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Holder is the KMS of another domain, which answers for a user of this one. client/kms has it.
type Holder interface {
	KeyFor(ctx context.Context, user string, key wire.URI) (wire.Key, error)
	ResourceKeysFor(ctx context.Context, user string, resource wire.URI, which wire.Range) ([]wire.Key, error)
	// ResourceFor makes one request, whose answer may have a part of the authorizations that are beyond one.
	ResourceFor(ctx context.Context, user string, resource, beyond wire.URI) (wire.Resource, error)
	// Withdrawals waits for resources that somebody of this domain has lost since the number of the last answer; 0 asks for the number.
	Withdrawals(ctx context.Context, after int) ([]wire.URI, int, error)
	MarkResource(ctx context.Context, user string, resource wire.URI, mark wire.Mark) error
	ListChanges(ctx context.Context, user string, resource wire.URI, after int) ([]wire.MemberChange, error)
	QueryMembers(ctx context.Context, user string, resource wire.URI, query wire.MemberQuery) (wire.Resource, []wire.MemberChange, error)
}

// Journal keeps the audit of what goes out. An error stops it.
type Journal func(ctx context.Context, who wire.Caller, object wire.URI, refused string) error

// Config says whom it can ask.
type Config struct {
	Holders map[string]Holder // by domain
	Journal Journal
	// Life is how long a copy is good for: the longest that somebody who was removed goes on fetching while the holder cannot be heard.
	// [5 min, and never more]
	Life   time.Duration
	Copies int              // most of them [10 000]
	Now    func() time.Time // [time.Now]
	Log    *slog.Logger     // [discards]
}

const longest = 5 * time.Minute

// errOther is an answer about something else than was asked for: a holder speaks for what it holds, and passes no key off as another's.
var errOther = errors.New("abroad: response does not match the request")

// Abroad is what others hold. All methods may be called from any goroutine.
type Abroad struct {
	cfg    Config
	copies *recent.Cache
	group  *run.Group
	peers  map[string]*peer
}

// peer is one holder, and how it is listened to.
type peer struct {
	Holder
	domain string

	mu        sync.Mutex
	asked     time.Time // last
	listening bool
	heard     int // number of the last withdrawal; 0: not known yet, and nothing is kept
}

// New returns what is held by the holders of the configuration.
func New(cfg Config) (*Abroad, error) {
	if cfg.Journal == nil {
		return nil, errors.New("abroad: Config.Journal is required")
	}
	if cfg.Life <= 0 || cfg.Life > longest {
		cfg.Life = longest
	}
	if cfg.Copies == 0 {
		cfg.Copies = 10_000
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	a := &Abroad{cfg: cfg, copies: recent.New(cfg.Copies, cfg.Life), group: run.NewGroup(context.Background()), peers: map[string]*peer{}}
	for domain, h := range cfg.Holders {
		a.peers[domain] = &peer{Holder: h, domain: domain}
	}
	return a, nil
}

// Close ends what runs and overwrites the copies. It may be called twice.
func (a *Abroad) Close() error {
	err := a.group.Stop()
	a.copies.Clear()
	return err
}

// Forget overwrites the copies, and has what is under way not kept: for when the KMS is sealed.
func (a *Abroad) Forget() { a.copies.Clear() }

// Key fetches a key for a user, or takes the copy that he was given within Life.
func (a *Abroad) Key(ctx context.Context, who wire.Caller, uri wire.URI) (wire.Key, error) {
	p, err := a.peer(ctx, who, uri)
	if err != nil {
		return wire.Key{}, err
	}
	ticket, now := recent.Ticket{Subject: who.User, Key: uri.String()}, a.cfg.Now()
	if key, ok := a.copies.Get(ticket, now); ok {
		return guarded(ctx, a, who, uri, key, func() { key.Wipe() })
	}
	hears, before := a.listen(p, now), a.copies.State()
	key, err := p.KeyFor(ctx, who.User, uri)
	if err == nil && (key.URI != uri || key.Resource != (wire.URI{}) && key.Resource.Host != uri.Host) {
		key.Wipe()
		err = errOther
	}
	if err != nil {
		return wire.Key{}, a.refused(ctx, who, p, uri, err)
	}
	if key, err = guarded(ctx, a, who, uri, key, func() { key.Wipe() }); err == nil && hears && key.Resource != (wire.URI{}) {
		a.copies.Put(ticket, key, now, &before) // never what could not be recorded: a KMS that is sealed keeps none
	}
	return key, err
}

// ResourceKeys fetches keys of a resource for a user.
func (a *Abroad) ResourceKeys(ctx context.Context, who wire.Caller, uri wire.URI, which wire.Range) ([]wire.Key, error) {
	p, err := a.peer(ctx, who, uri)
	if err != nil {
		return nil, err
	}
	keys, err := p.ResourceKeysFor(ctx, who.User, uri, which)
	wipe := func() {
		for i := range keys {
			keys[i].Wipe()
		}
	}
	if err == nil && slices.ContainsFunc(keys, func(k wire.Key) bool { return k.Resource != uri || k.URI.Host != uri.Host }) {
		wipe()
		err = errOther
	}
	if err != nil {
		return nil, a.refused(ctx, who, p, uri, err)
	}
	return guarded(ctx, a, who, uri, keys, wipe)
}

// Resource fetches what a resource is, with those of its authorizations that the holder gives in one answer: who asks goes on from there, in the
// holder's order.
func (a *Abroad) Resource(ctx context.Context, who wire.Caller, uri, beyond wire.URI) (wire.Resource, error) {
	p, err := a.peer(ctx, who, uri)
	if err != nil {
		return wire.Resource{}, err
	}
	r, err := p.ResourceFor(ctx, who.User, uri, beyond)
	if err == nil && r.URI != uri {
		err = errOther
	}
	if err != nil {
		return wire.Resource{}, a.refused(ctx, who, p, uri, err)
	}
	return r, nil
}

// guarded hands something out once that is recorded.
func guarded[T any](ctx context.Context, a *Abroad, who wire.Caller, uri wire.URI, out T, wipe func()) (T, error) {
	if err := a.cfg.Journal(ctx, who, uri, ""); err != nil {
		wipe()
		var none T
		return none, err
	}
	return out, nil
}

// peer finds who holds something that a user may ask for.
func (a *Abroad) peer(ctx context.Context, who wire.Caller, uri wire.URI) (*peer, error) {
	p := a.peers[uri.Host]
	switch {
	case who.Service != "":
		return nil, a.deny(ctx, who, uri, "a service fetches what its own organisation holds", wire.Refuse(wire.StatusForbidden, "not authorised, or not found"))
	case p == nil:
		return nil, a.deny(ctx, who, uri, "no way to that KMS is known", wire.Refuse(wire.StatusForbidden, "no federated KMS is configured for "+uri.Host))
	}
	return p, nil
}

// deny refuses once that is recorded.
func (a *Abroad) deny(ctx context.Context, who wire.Caller, uri wire.URI, reason string, told *wire.Error) error {
	if err := a.cfg.Journal(ctx, who, uri, reason); err != nil {
		return err
	}
	return told
}

// refused makes of a holder's refusal what the user hears. That this KMS itself is not taken, or gets no answer, is no refusal of his.
func (a *Abroad) refused(ctx context.Context, who wire.Caller, p *peer, uri wire.URI, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(err, wire.Refuse(wire.StatusForbidden, "")) {
		return a.deny(ctx, who, uri, "refused by "+p.domain, wire.Refuse(wire.StatusForbidden, "not authorised, or not found"))
	}
	a.cfg.Log.Warn("federated KMS unavailable", slog.String("domain", p.domain), slog.Any("err", err))
	return wire.Refuse(wire.StatusUnavailable, "the KMS of "+p.domain+" is unavailable; try again")
}

// listen has the peer listened to for as long as copies of its keys may be there, and says whether what it takes away from now on is heard.
func (a *Abroad) listen(p *peer, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.asked = now
	if !p.listening {
		p.listening = true
		a.group.Go("withdrawals of "+p.domain, func(ctx context.Context) error { return a.hear(ctx, p) })
	}
	return p.heard != 0
}

// hear drops copies as the holder takes away what they are of. When the line is broken it goes on from where it was: the holder remembers for
// longer than any copy lives.
func (a *Abroad) hear(ctx context.Context, p *peer) error {
	again := run.Backoff{Shortest: 100 * time.Millisecond, Longest: 5 * time.Second, Steady: time.Minute}
	for {
		p.mu.Lock()
		after := p.heard
		if a.cfg.Now().Sub(p.asked) > a.cfg.Life { // nothing of it is left
			p.listening, p.heard = false, 0
			p.mu.Unlock()
			return nil
		}
		p.mu.Unlock()
		begin := time.Now()
		lost, last, err := p.Withdrawals(ctx, after)
		for _, resource := range lost {
			a.copies.Drop(resource)
		}
		if err == nil && (last < 1 || last < after && len(lost) == 0) { // after a rewind, revocations have earlier numbers
			err = fmt.Errorf("abroad: invalid revocation cursor %d after %d", last, after)
		}
		if err != nil {
			if ctx.Err() != nil {
				return nil
			}
			a.cfg.Log.Warn("failed to poll revocations from federated KMS", slog.String("domain", p.domain), slog.Any("err", err))
			if !again.Wait(ctx, time.Since(begin)) {
				return nil
			}
			continue
		}
		p.mu.Lock()
		p.heard = last
		p.mu.Unlock()
	}
}
