// Package push sends Web Push notifications of new messages (RFC 8030, RFC 8291, RFC 8292).
//
// Call [New], add the Service to the publishers of package spaces, and run it. A push message names
// a space and a sequence number, and has no content. Delivery is best effort: the queues are bounded
// and in memory, and sending a message never waits for them.
package push

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/feature/messaging/status"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

const (
	// maxNotices bounds the new messages that wait for the choice of their recipients.
	maxNotices = 10_000
	// bulkThreshold is the number of subscriptions above which a space uses Service.bulk.
	bulkThreshold = 2 * maxRequests
	// defaultDelay merges a burst of messages, and lets another device mark them as read.
	defaultDelay = time.Second
)

// Config configures a Service.
type Config struct {
	Database spaces.Database
	// Secret determines the VAPID key. It must be the same on all nodes.
	Secret [32]byte
	// Contact is the operator's mailto: or https: URI for push services. It may be empty.
	Contact string
	// Guard decides which endpoints may be reached.
	Guard egress.Guard
	// CheckLineage finds the sign-outs that this node has missed. It may be nil.
	CheckLineage func(context.Context, grant.Lineage) error
	// IsActive reports whether an account is using one of its devices.
	IsActive func(account string) bool
	Log      *slog.Logger

	Dependencies *dependency.Set

	Delay time.Duration    // before a batch and the first retry; default: one second
	Now   func() time.Time // default: time.Now
}

// Stats counts since the start.
type Stats struct {
	Sent    int64 `metric:"sent_total" help:"Push messages that a push service accepted."`
	Failed  int64 `metric:"failed_total" help:"Push messages that a push service refused or that did not reach it."`
	Blocked int64 `metric:"blocked_total" help:"Push messages not sent because the endpoint's address is not public."`
	Gone    int64 `metric:"gone_total" help:"Subscriptions deleted because the push service answered 404 or 410."`
	Dropped int64 `metric:"dropped_total" help:"Notifications dropped because a queue was full or the database was unavailable."`
	Queued  int   `metric:"queued" help:"Push messages that wait to be sent."`
}

// notice is the metadata of a new message.
type notice struct {
	sequence, thread int64
	mentions         []string
}

// Service stores subscriptions and notifies them. It is safe for concurrent use.
type Service struct {
	cfg     Config
	client  client
	vendors vendorTrackers
	queue   *queue
	bulk    *queue // apart, so that a message to the whole company does not delay all other spaces
	wake    chan struct{}

	collapse *collapsePolicy // belongs to Run

	sent, failed, blocked, gone, dropped atomic.Int64
	lastWarning                          atomic.Int64 // Unix time

	mu        sync.Mutex
	notices   map[string][]notice // by space
	count     int                 // of notices
	signedOut map[string]bool     // devices whose subscriptions are yet to be deleted
}

// New returns a Service.
func New(cfg Config) (*Service, error) {
	identity, err := deriveVAPID(cfg.Secret, cfg.Contact)
	if err != nil {
		return nil, fmt.Errorf("push: derive the VAPID key: %w", err)
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	cfg.Delay = cmp.Or(cfg.Delay, defaultDelay)
	s := &Service{
		cfg: cfg, client: client{identity, cfg.Guard.NewTransport()}, wake: make(chan struct{}, 1), collapse: newCollapsePolicy(),
		notices: map[string][]notice{}, signedOut: map[string]bool{}, vendors: trackVendors(cfg.Dependencies),
	}
	s.queue, s.bulk = newQueue(s.attemptDelivery), newQueue(s.attemptDelivery)
	return s, nil
}

// Stats returns the counters.
func (s *Service) Stats() Stats {
	return Stats{s.sent.Load(), s.failed.Load(), s.blocked.Load(), s.gone.Load(), s.dropped.Load(), s.queue.length() + s.bulk.length()}
}

// Publish implements spaces.Publisher.
func (s *Service) Publish(_ []string, event wire.Event) {
	if !event.Appended || event.Message.Kind != wire.Text {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.count >= maxNotices {
		s.dropped.Add(1)
		return
	}
	s.count++
	s.notices[event.Space] = append(s.notices[event.Space], notice{event.Message.Sequence, event.Message.Thread, event.Message.Accounts})
	s.signal()
}

// DropNotice cancels the notification of a message that has just been sent.
func (s *Service) DropNotice(space string, sequence int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.IndexFunc(s.notices[space], func(n notice) bool { return n.sequence == sequence }); i >= 0 {
		s.notices[space] = slices.Delete(s.notices[space], i, i+1)
		s.count--
	}
}

// NoteSignOut deletes the subscription of a device before the next notification. It does not block.
func (s *Service) NoteSignOut(device string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.signedOut[device] = true
	s.signal()
}

func (s *Service) signal() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Run sends notifications until the context ends. It does nothing while no message is sent.
func (s *Service) Run(ctx context.Context) error {
	defer s.queue.wait()
	defer s.bulk.wait()
	for {
		select {
		case <-s.wake:
		case <-ctx.Done():
			return nil
		}
		if !run.Sleep(ctx, s.cfg.Delay) {
			return nil
		}
		if err := s.processBatch(ctx); err != nil && ctx.Err() == nil {
			s.warn("push notifications cannot use the database", "err", err)
		}
	}
}

func (s *Service) processBatch(ctx context.Context) error {
	s.mu.Lock()
	notices, count, signedOut := s.notices, s.count, slices.Collect(maps.Keys(s.signedOut))
	s.notices, s.count, s.signedOut = map[string][]notice{}, 0, map[string]bool{}
	s.mu.Unlock()

	var deliveries []delivery
	subscribed, err := s.hasSubscriptions(ctx)
	if subscribed && len(signedOut) > 0 {
		s.queue.removeDevices(signedOut)
		s.bulk.removeDevices(signedOut)
		err = s.Unsubscribe(ctx, signedOut...)
	}
	if err != nil {
		for _, device := range signedOut {
			s.NoteSignOut(device)
		}
	} else if subscribed {
		deliveries, err = s.selectDeliveries(ctx, notices)
	}
	if err != nil {
		s.dropped.Add(int64(count))
		return err
	}
	for _, d := range deliveries {
		d.collapsible = !s.collapse.takeAllowance(d.to.device, d.message, d.read, s.cfg.Now())
		q := s.queue
		if d.bulk {
			q = s.bulk
		}
		if !q.add(ctx, d) {
			s.dropped.Add(1)
		}
	}
	return nil
}

func (s *Service) hasSubscriptions(ctx context.Context) (found bool, err error) {
	err = s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		err := tx.One(findAny, nil, new(string))
		if found = err == nil; errors.Is(err, store.ErrNone) {
			return nil
		}
		return err
	})
	return found && err == nil, err
}

func (s *Service) selectDeliveries(ctx context.Context, notices map[string][]notice) (deliveries []delivery, err error) {
	err = s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		deliveries = nil
		for space, batch := range notices {
			subscribers, err := readSubscribers(tx, space, s.cfg.Now())
			if err != nil {
				return err
			}
			followers, err := readFollowers(tx, space, batch)
			if err != nil {
				return err
			}
			for _, to := range subscribers {
				message, ok := selectMessage(space, batch, followers, to)
				if !ok || s.cfg.IsActive(to.account) {
					continue
				}
				if silenced, err := status.IsSilenced(tx, to.account, s.cfg.Now()); err != nil {
					return err
				} else if !silenced {
					deliveries = append(deliveries, delivery{to: to.subscription, message: message, read: to.read, bulk: len(subscribers) > bulkThreshold})
				}
			}
		}
		return nil
	})
	return deliveries, err
}

// readFollowers returns the followers of each thread that has a new reply.
func readFollowers(tx *store.Tx, space string, notices []notice) (followers map[int64][]string, err error) {
	followers = map[int64][]string{}
	for _, n := range notices {
		if _, known := followers[n.thread]; n.thread != 0 && !known {
			if followers[n.thread], err = spaces.ReadThreadFollowers(tx, space, n.thread); err != nil {
				return nil, err
			}
		}
	}
	return followers, nil
}

// selectMessage returns the newest unread message that the subscriber wants to be notified of,
// preferring a mention. A sender has read their own message.
func selectMessage(space string, notices []notice, followers map[int64][]string, to subscriber) (selected wire.PushMessage, ok bool) {
	for _, n := range notices {
		mention := slices.Contains(n.mentions, to.account) || slices.Contains(n.mentions, wire.MentionAll)
		if n.sequence <= to.read || to.notify != "all" && (to.notify != "mentions" || !mention) {
			continue
		}
		if n.thread != 0 && !mention && !slices.Contains(followers[n.thread], to.account) {
			continue
		}
		if message := (wire.PushMessage{Space: space, Sequence: n.sequence, Thread: n.thread, Mention: mention}); supersedes(message, selected) {
			selected, ok = message, true
		}
	}
	return selected, ok
}

// supersedes reports whether a is the better notification of a space than b.
func supersedes(a, b wire.PushMessage) bool {
	if a.Sequence == b.Sequence && b.Call == wire.PartyRinging {
		return true
	}
	return a.Mention && !b.Mention || a.Mention == b.Mention && a.Sequence > b.Sequence
}

// warn logs at most once a minute, because users choose the endpoints that fail.
func (s *Service) warn(message string, args ...any) {
	now := time.Now().Unix()
	if last := s.lastWarning.Load(); (now < last || now >= last+60) && s.lastWarning.CompareAndSwap(last, now) {
		s.cfg.Log.Warn(message, args...)
	}
}
