// Package phonecalls rings the web clients of a user for telephone calls, and keeps their history.
//
// Call [New], then [Service.Register].
//
// Guarantees:
//   - A call is placed or answered by one client, of the account to which it belongs.
//   - No node owns a call. A ring that its gateway stops renewing becomes a missed call.
package phonecalls

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/format/phoneline"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// eventType tells clients to list their calls again.
	eventType = "phone"

	ringLease = 12 * time.Second
	dialLease = 2 * time.Minute
	// maxHistory is the number of calls that are kept for an account.
	maxHistory = 50
	// maxRinging is the number of calls that ring an account at once. Further ones are missed.
	maxRinging   = 4
	maxTextRunes = 128
	maxIDBytes   = 64
)

// Config configures a Service.
type Config struct {
	Database  spaces.Database
	Publisher spaces.Publisher
	Lines     phoneline.PassIssuer
	// FindAccount returns the account of a user, or "" if its web clients take no calls.
	FindAccount func(ctx context.Context, user string) (string, error)
	// IsSeparated reports whether a contact rule keeps a user from calling an account.
	IsSeparated func(tx *store.Tx, account, caller string) (bool, error)
	// OnRing is called on the node that starts a ring. It may be nil, and must not block.
	OnRing func(account string, started time.Time, readState func(context.Context) (string, error))
	Now    func() time.Time // default: time.Now
}

// Stats counts since the start.
type Stats struct {
	Incoming int64 `metric:"incoming_total" help:"Telephone calls offered to web clients."`
	Refused  int64 `metric:"refused_total" help:"Attempts to place or answer a telephone call that was unknown, over or taken."`
}

// Service implements the calls of phoneline.Clients. It is safe for concurrent use.
type Service struct {
	cfg               Config
	incoming, refused atomic.Int64
}

// New returns a Service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Service{cfg: cfg}
}

// Stats returns the counters.
func (s *Service) Stats() Stats { return Stats{s.incoming.Load(), s.refused.Load()} }

// ReportRing implements phoneline.Clients.
func (s *Service) ReportRing(ctx context.Context, r phoneline.Ring) (string, error) {
	if r.ID == "" || max(len(r.ID), len(r.User), len(r.Caller), len(r.CallerLeg)) > maxIDBytes ||
		!slices.Contains([]string{phoneline.Ringing, phoneline.Answered, phoneline.Missed, phoneline.Declined}, r.State) {
		return "", errors.New("phonecalls: the ring has an invalid ID or state")
	}
	var c call
	if err := s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		c, err = readRing(tx, r)
		return err
	}); err != nil {
		return "", err
	}
	now := s.cfg.Now()
	switch {
	case c.id == "":
		return s.startRing(ctx, r)
	case r.State == phoneline.Ringing && store.Time(c.expires).Sub(now) > ringLease*2/3:
		return c.state, nil
	}
	c, err := s.updateCall(ctx, c.account, c.id, func(_ *store.Tx, c *call) error {
		if r.State == phoneline.Ringing {
			c.expires = now.Add(ringLease).UnixMicro()
		} else if c.state != phoneline.Declined || r.State == phoneline.Answered {
			c.state = r.State // also after a client has claimed the call, and failed to connect
		}
		return nil
	})
	return c.state, err
}

func (s *Service) startRing(ctx context.Context, r phoneline.Ring) (string, error) {
	account, err := s.cfg.FindAccount(ctx, r.User)
	if err != nil || account == "" {
		return phoneline.Missed, err
	}
	now := s.cfg.Now()
	c := call{
		account: account, id: r.ID, started: now.UnixMicro(), expires: now.Add(ringLease).UnixMicro(),
		number: cleanText(r.From.Number), name: cleanText(r.From.Name), caller: r.Caller,
	}
	if r.From.Verified {
		c.verified = 1
	}
	var callerAccount string
	if err := s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		if separated, err := s.cfg.IsSeparated(tx, account, r.Caller); err != nil || separated {
			c.state = phoneline.Declined
			return err
		}
		recent, err := readRecent(tx, account)
		if err != nil {
			return err
		}
		if callerAccount, err = nameCalledUser(tx, r); err != nil {
			return err
		}
		ringing := slices.DeleteFunc(recent, func(other call) bool { return other.stateAt(now) != phoneline.Ringing })
		if c.state = r.State; c.state == phoneline.Ringing && len(ringing) >= maxRinging {
			c.state = phoneline.Missed
		}
		return c.insert(tx)
	}); err != nil || c.state == phoneline.Declined {
		return c.state, err
	}
	s.incoming.Add(1)
	if callerAccount != "" {
		s.publishChange(callerAccount)
	}
	s.publishChange(account)
	if c.state == phoneline.Ringing && s.cfg.OnRing != nil {
		s.cfg.OnRing(account, now, func(ctx context.Context) (string, error) { return s.readState(ctx, account, r.ID) })
	}
	return c.state, nil
}

func (s *Service) readState(ctx context.Context, account, id string) (state string, err error) {
	err = s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		c, err := readCall(tx, account, id)
		state = c.stateAt(s.cfg.Now())
		return err
	})
	return state, err
}

// ClaimLeg implements phoneline.Clients.
func (s *Service) ClaimLeg(ctx context.Context, user, domain, id string) (leg phoneline.Leg, err error) {
	_, err = s.updateCall(ctx, wire.AccountName(user, domain), id, func(_ *store.Tx, c *call) error {
		switch c.stateAt(s.cfg.Now()) {
		case phoneline.Ringing:
			c.state, leg = phoneline.Answered, phoneline.Leg{ID: id}
		case phoneline.Dialing:
			c.state, leg = phoneline.Placed, phoneline.Leg{ID: id, Number: c.number, Beside: c.beside}
		default:
			return phoneline.ErrNoCall
		}
		return nil
	})
	if errors.Is(err, phoneline.ErrNoCall) {
		s.refused.Add(1)
	}
	return leg, err
}

// updateCall changes a call, and tells the account's clients.
func (s *Service) updateCall(ctx context.Context, account, id string, change func(*store.Tx, *call) error) (c call, err error) {
	err = s.cfg.Database.Update(ctx, func(tx *store.Tx) (err error) {
		if c, err = readCall(tx, account, id); err != nil {
			return err
		} else if c.id == "" {
			return phoneline.ErrNoCall
		}
		if err := change(tx, &c); err != nil {
			return err
		}
		return c.save(tx)
	})
	if err == nil {
		s.publishChange(account)
	}
	return c, err
}

func (s *Service) publishChange(account string) {
	s.cfg.Publisher.Publish([]string{account}, wire.Event{Type: eventType})
}

// cleanText shortens what a caller claims, and removes control and formatting characters.
func cleanText(text string) string {
	runes := slices.DeleteFunc([]rune(text), func(r rune) bool { return !unicode.IsGraphic(r) })
	return strings.TrimSpace(string(runes[:min(len(runes), maxTextRunes)]))
}
