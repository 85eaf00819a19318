// Package calls rings the members of a space, and tracks who is in its call.
//
// Call [New], then [Service.Register]. A call belongs to its card, a message whose ciphertext has the
// link to the meeting, so this package never learns the room.
//
// Guarantees:
//   - Members who call at the same time get the same call.
//   - No node owns a call: timeouts follow from stored deadlines whenever it is read.
package calls

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// maxRingingPeople is the size of the largest space that rings.
	maxRingingPeople = 20
	// On each node, an account can start startBurst calls, and one more per startInterval.
	startBurst         = 10
	startInterval      = 30 * time.Second
	maxLimitedAccounts = 1 << 14
)

// Config configures a Service.
type Config struct {
	Database   spaces.Database
	Spaces     spaces.Spaces
	Messages   spaces.Messages
	Publishers []spaces.Publisher
	// CheckContact refuses a member that may not have contact with all the others. Such a member is
	// not rung and cannot join. It may be nil.
	CheckContact func(tx *store.Tx, space wire.Space, account string) error
	// OnChatCopy is called after a copy of a chat has been stored. It may be nil, and must not block.
	OnChatCopy func(space string, sequence int64)
	// OnRing functions are called on the node that has started a ringing call. They must not block.
	OnRing []func(wire.CallState)
	Now    func() time.Time // default: time.Now
}

// Stats counts since the start.
type Stats struct {
	Started int64 `metric:"started_total" help:"Calls started in spaces."`
	Limited int64 `metric:"limited_total" help:"Calls refused because the account had started too many."`
}

// Service starts and changes calls. It is safe for concurrent use.
type Service struct {
	cfg              Config
	started, limited atomic.Int64

	mu     sync.Mutex
	starts *ratelimit.Keyed[string, rate.Limiter]
}

// New returns a Service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.CheckContact == nil {
		cfg.CheckContact = func(*store.Tx, wire.Space, string) error { return nil }
	}
	starts := ratelimit.NewBuckets[string](maxLimitedAccounts, rate.Every(startInterval), startBurst)
	starts.CanEvict = func(*rate.Limiter) bool { return true }
	return &Service{cfg: cfg, starts: starts}
}

// Stats returns the counters.
func (s *Service) Stats() Stats { return Stats{s.started.Load(), s.limited.Load()} }

var errActive = errors.New("calls: the space has an active call")

// Start stores a card and rings. If the space has an active call, it returns that and stores nothing.
func (s *Service) Start(ctx context.Context, actor, space string, card wire.NewMessage) (wire.CallState, error) {
	if card.Thread != 0 {
		return wire.CallState{}, wire.Errorf(wire.CodeBadRequest, "the card of a call cannot be a reply")
	}
	var (
		c      *call
		people []string
	)
	checkRate := sync.OnceValue(func() error { return s.checkRate(actor) }) // the transaction may be repeated
	stored, err := s.cfg.Messages.WithObserver(func(tx *store.Tx, change spaces.Change) error {
		active, err := readCalls(tx, findActive, space, s.cfg.Now().UnixMicro())
		if err != nil {
			return err
		} else if len(active) > 0 {
			c = active[0]
			return errActive
		}
		if err := checkRate(); err != nil {
			return err
		}
		if people, err = readPeople(tx, space); err == nil {
			c, err = s.createCall(tx, change.Space, change.Message, people)
		}
		return err
	}).Send(ctx, actor, space, card)
	now := s.cfg.Now().UnixMicro()
	switch {
	case errors.Is(err, errActive):
		return c.describe(actor, now), nil
	case err != nil:
		return wire.CallState{}, err
	case c == nil: // a repeated request
		return s.Get(ctx, actor, space, stored.Sequence)
	}
	out := c.describe(actor, now)
	s.started.Add(1)
	s.publishChange(people, out)
	if c.hasParty(wire.PartyRinging, now) {
		for _, ring := range s.cfg.OnRing {
			ring(out)
		}
	}
	return out, nil
}

func (s *Service) checkRate(account string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now := s.cfg.Now(); s.starts.Get(account, now).AllowN(now, 1) {
		return nil
	}
	s.limited.Add(1)
	return wire.Errorf(wire.CodeRateLimited, "too many calls; an account can start %d, and then one every %v", startBurst, startInterval)
}

func (s *Service) createCall(tx *store.Tx, space wire.Space, card wire.Message, people []string) (*call, error) {
	now := card.Created.UnixMicro()
	c := &call{space: space.ID, sequence: card.Sequence, caller: card.Sender, started: now}
	for _, account := range people {
		if account == c.caller || len(people) > maxRingingPeople {
			continue
		}
		if err := s.cfg.CheckContact(tx, space, account); err == nil {
			c.parties = append(c.parties, party{account: account, state: wire.PartyRinging, expires: now + RingTime.Microseconds()})
		} else if _, refused := errors.AsType[*wire.Problem](err); !refused {
			return nil, err
		}
	}
	c.parties = append(c.parties, party{account: c.caller, state: wire.PartyJoined, expires: now + c.selectLease(now).Microseconds(), attended: now})
	if _, err := tx.Exec(insertCall, space.ID, c.sequence); err != nil {
		return nil, err
	}
	return c, c.saveParties(tx, c.parties...)
}

// Change applies an action of a member. A renewal that changes no state causes no event.
func (s *Service) Change(ctx context.Context, actor, space string, sequence int64, in wire.CallChange) (out wire.CallState, err error) {
	var recipients []string
	err = s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		recipients = nil
		c, err := readAsMember(tx, actor, space, sequence)
		if err == nil && in.Action == wire.CallJoin {
			err = s.checkJoin(tx, actor, space)
		}
		if err != nil {
			return err
		}
		now := s.cfg.Now().UnixMicro()
		before := c.describe(actor, now)
		subject, err := c.selectSubject(actor, in, now)
		if err != nil {
			return err
		}
		changed, err := c.applyChange(subject, in, now)
		if err != nil {
			return err
		}
		if out = c.describe(actor, now); out.Answered != before.Answered {
			if _, err := tx.Exec(setAnswered, c.answered, space, sequence); err != nil {
				return err
			}
		}
		if out.Answered != before.Answered || !slices.Equal(out.Parties, before.Parties) {
			if recipients, err = readObservers(tx, actor, before, out); err != nil {
				return err
			}
		} else if out.Unseen != before.Unseen {
			recipients = []string{actor}
		}
		return c.saveParties(tx, changed)
	})
	if err == nil && len(recipients) > 0 {
		s.publishChange(recipients, out)
	}
	if err == nil && in.Action == wire.CallJoin {
		s.markSeen(ctx, actor, space, 0, sequence)
	}
	return out, err
}

func (s *Service) checkJoin(tx *store.Tx, actor, space string) error {
	state, err := spaces.ReadSpace(tx, actor, space)
	if err != nil {
		return err
	}
	return s.cfg.CheckContact(tx, state, actor)
}

// Get returns the call of a card.
func (s *Service) Get(ctx context.Context, actor, space string, sequence int64) (out wire.CallState, err error) {
	err = s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		c, err := readAsMember(tx, actor, space, sequence)
		if err == nil {
			out = c.describe(actor, s.cfg.Now().UnixMicro())
		}
		return err
	})
	return out, err
}

// List returns the latest calls of which the actor is a party, in one space or in all if space is empty.
func (s *Service) List(ctx context.Context, actor, space string, limit int) (wire.CallStates, error) {
	var found []*call
	if err := s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		if space != "" {
			_, err = spaces.ReadSpace(tx, actor, space)
		}
		if err == nil {
			found, err = readCalls(tx, listRecent, actor, space, space, limit)
		}
		return err
	}); err != nil {
		return wire.CallStates{}, err
	}
	out := wire.CallStates{Calls: []wire.CallState{}}
	for _, c := range found {
		out.Calls = append(out.Calls, c.describe(actor, s.cfg.Now().UnixMicro()))
	}
	return out, nil
}

// ReadParties returns the parties of a call without checking access. A call that no longer exists has none.
func ReadParties(tx *store.Tx, space string, sequence int64, now time.Time) ([]wire.CallParty, error) {
	c, err := readCall(tx, space, sequence)
	if _, deleted := errors.AsType[*wire.Problem](err); deleted {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return c.describe("", now.UnixMicro()).Parties, nil
}

func readAsMember(tx *store.Tx, actor, space string, sequence int64) (*call, error) {
	if _, err := spaces.ReadSpace(tx, actor, space); err != nil {
		return nil, err
	}
	return readCall(tx, space, sequence)
}

func (s *Service) publishChange(recipients []string, c wire.CallState) {
	for _, p := range s.cfg.Publishers {
		p.Publish(recipients, wire.Event{Type: wire.TypeCall, Space: c.Space, Sequence: c.Sequence})
	}
}
