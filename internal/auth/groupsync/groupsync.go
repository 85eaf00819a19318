// Package groupsync keeps the members of spaces in step with groups of the identity service. The KMS and
// the appliance each run their own [Syncer], and neither takes members from the other.
//
// Guarantees:
//   - Members change only on a fresh, signed answer of the identity service. Without one they stay.
//   - A pass compares whole lists, so it catches up after downtime or a restore.
//   - Several nodes may share a database: none applies an older answer after a newer one.
//   - While both reach the identity service, the KMS applies a change before it answers a client that
//     has learned of that change from the appliance.
package groupsync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/leaver"
	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// Lead is the Config.MaxAge of the KMS and the Config.Delay of the appliance, which puts the KMS ahead.
const Lead = time.Second

const (
	minInterval   = 5 * time.Second
	maxInterval   = time.Minute
	retryInterval = 30 * time.Second // for the joiners that could not be added
)

// Errors of Syncer.CheckGroup.
var (
	ErrUnavailable = errors.New("the identity service is unreachable or needs an upgrade")
	ErrUnknown     = errors.New("no such group")
	ErrTooLarge    = fmt.Errorf("the group has more than %d members", membership.MaxMembers)
)

// ChangeFunc removes the accounts that have a present or suspended membership, and adds non-members as
// far as the rules of the space allow. It returns those that it has added.
type ChangeFunc = func(add, remove []string) (added []string, err error)

// Config configures a Syncer.
type Config struct {
	Table *Table
	View  func(context.Context, func(*store.Tx) error) error
	// Update runs write in a transaction on a space. write adds no account but the joiners.
	Update func(ctx context.Context, space string, joiners []string, write func(*store.Tx, ChangeFunc) error) error
	// ListRefused, if not nil, returns the joiners that must wait.
	ListRefused func(ctx context.Context, space string, joiners []string) ([]string, error)
	// FetchGroup is issuer.Follower.FetchGroup.
	FetchGroup func(ctx context.Context, organization, group, knownDigest string) (issuer.GroupMembers, error)
	Statuses   leaver.Statuses
	Leavers    *leaver.Reconciler

	MaxAge time.Duration // of an answer that CatchUp relies on
	Delay  time.Duration // between fetching a change and applying it
	Log    *slog.Logger
}

// Stats holds the metrics of a Syncer.
type Stats struct {
	Added      int64 `metric:"added_total" help:"Accounts that this process has added to a space because they joined its directory group."`
	Removed    int64 `metric:"removed_total" help:"Accounts that this process has removed from a space because they left its directory group."`
	Failures   int64 `metric:"failures_total" help:"Failed attempts to apply directory groups to spaces."`
	Incomplete int   `metric:"unsynchronized_spaces" help:"Spaces whose directory group is deleted, or has members that cannot be added."`
}

// Syncer applies groups to the spaces that follow them. It is safe for concurrent use.
type Syncer struct {
	cfg    Config
	wake   run.Bell
	checks sync.Map // *check by space
	// unreachable is set from a timeout until Run gets an answer. CatchUp does not ask meanwhile.
	unreachable atomic.Bool

	refusals       sync.Map // refusal by space
	screeningFails atomic.Bool

	added, removed, failures, incomplete atomic.Int64
}

// check lets the requests for one space share an answer.
type check struct {
	mu    sync.Mutex
	began time.Time
}

// New returns a Syncer, which the caller must run.
func New(cfg Config) *Syncer { return &Syncer{cfg: cfg} }

// Stats returns the metrics.
func (s *Syncer) Stats() (Stats, error) {
	return Stats{s.added.Load(), s.removed.Load(), s.failures.Load(), int(s.incomplete.Load())}, nil
}

// Run compares all followed groups regularly, until the context ends.
func (s *Syncer) Run(ctx context.Context) error {
	var retriedAt time.Time
	for failing := false; ctx.Err() == nil; {
		linked, began := s.wake.Wait(), time.Now()
		retry := began.Sub(retriedAt) >= retryInterval
		if retry {
			retriedAt = began
		}
		interval, err := s.runPass(ctx, retry)
		if err != nil && !failing && ctx.Err() == nil {
			s.cfg.Log.Warn("applying directory groups to spaces failed, retrying", "err", err)
		}
		if failing = err != nil; failing {
			s.failures.Add(1)
		}
		if interval < maxInterval {
			linked = nil
		}
		select {
		case <-linked:
			run.Sleep(ctx, minInterval) // the request that has saved the link applies it
		case <-time.After(interval):
		case <-ctx.Done():
		}
	}
	return nil
}

// runPass returns the time until the next pass, which bounds the load on the identity service.
func (s *Syncer) runPass(ctx context.Context, retry bool) (time.Duration, error) {
	var links []Link
	if err := s.cfg.View(ctx, func(tx *store.Tx) (err error) {
		links, err = store.All(tx, s.cfg.Table.listLinks, nil, scanLink)
		return err
	}); err != nil {
		return minInterval, err
	}
	var incomplete int64
	for i, link := range links {
		if link.State != StateCurrent {
			incomplete++
		}
		if retry && link.State == StateWaiting {
			links[i].digest = ""
		}
	}
	if s.incomplete.Store(incomplete); len(links) == 0 {
		return maxInterval, nil // another node may create the first link
	}
	began := time.Now()
	changed, failure := s.fetchChanges(ctx, links)
	interval := min(max(minInterval, 10*time.Since(began)), maxInterval)
	if failure != nil {
		interval = minInterval
	}
	if len(changed) > 0 && !run.Sleep(ctx, s.cfg.Delay) {
		return interval, nil
	}
	for link, group := range changed {
		if err := s.applyGroup(ctx, link, group); !errors.Is(err, errConflict) {
			failure = cmp.Or(failure, err)
		}
	}
	return interval, failure
}

// fetchChanges returns the groups that differ from their links. One failure does not stop the others.
func (s *Syncer) fetchChanges(ctx context.Context, links []Link) (changed map[Link]issuer.GroupMembers, failure error) {
	byRequest := map[Link][]Link{}
	for _, link := range links {
		request := Link{Domain: link.Domain, Group: link.Group, digest: link.digest}
		byRequest[request] = append(byRequest[request], link)
	}
	changed = map[Link]issuer.GroupMembers{}
	for request, links := range byRequest {
		group, err := s.fetchGroup(ctx, request)
		if failure = cmp.Or(failure, err); err != nil || group.Digest == request.digest {
			continue
		}
		for _, link := range links {
			changed[link] = group
		}
	}
	return changed, failure
}

func (s *Syncer) fetchGroup(ctx context.Context, link Link) (issuer.GroupMembers, error) {
	group, err := s.cfg.FetchGroup(ctx, link.Domain, link.Group, link.digest)
	if ctx.Err() == nil {
		s.unreachable.Store(errors.Is(err, context.DeadlineExceeded))
	}
	if err != nil {
		return group, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return group, nil
}

// CheckGroup returns a group that a space is about to follow. Save the link, and then call CatchUp.
func (s *Syncer) CheckGroup(ctx context.Context, domain, id string) (issuer.GroupMembers, error) {
	if !issuer.IsAccountID(id) { // the IDs of groups have the same syntax
		return issuer.GroupMembers{}, ErrUnknown
	}
	group, err := s.fetchGroup(ctx, Link{Domain: domain, Group: id})
	switch {
	case err != nil:
		return group, ErrUnavailable
	case group.Missing:
		return group, ErrUnknown
	case len(group.Active) > membership.MaxMembers:
		return group, ErrTooLarge
	}
	return group, nil
}

// CatchUp applies the group of a space, if it follows one. If the identity service does not answer,
// the members stay as they are.
func (s *Syncer) CatchUp(ctx context.Context, space string) error {
	calledAt := time.Now()
	if link, err := s.readLink(ctx, space); err != nil || link.Group == "" {
		s.checks.Delete(space)
		s.refusals.Delete(space)
		return err
	}
	entry, known := s.checks.LoadOrStore(space, new(check))
	if !known {
		s.wake.Ring()
	}
	last := entry.(*check)
	last.mu.Lock()
	defer last.mu.Unlock()
	for !s.unreachable.Load() {
		link, err := s.readLink(ctx, space)
		if err != nil || link.Group == "" || link.digest != "" && calledAt.Sub(last.began) < s.cfg.MaxAge {
			return err
		}
		began := time.Now()
		if s.hasAdmissibleJoiner(ctx, link) {
			link.digest = ""
		}
		group, err := s.fetchGroup(ctx, link)
		if err != nil {
			return ctx.Err() // Run reports the outage
		}
		if group.Digest != link.digest {
			if !run.Sleep(ctx, s.cfg.Delay) {
				return ctx.Err()
			}
			err = s.applyGroup(ctx, link, group)
		}
		if err == nil {
			last.began = began
		}
		if !errors.Is(err, errConflict) {
			return err
		}
	}
	return nil
}

func (s *Syncer) readLink(ctx context.Context, space string) (link Link, err error) {
	err = s.cfg.View(ctx, func(tx *store.Tx) (err error) {
		link, err = s.cfg.Table.ReadLink(tx, space)
		return err
	})
	return link, err
}
