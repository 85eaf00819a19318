package standby

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/turn/records"
)

const (
	statusInterval = time.Second
	// silenceTimeout ends a session whose peer neither sends nor reads.
	silenceTimeout = 5 * time.Second
	// maxDelay is the age of a message beyond which a relay no longer counts as caught up.
	maxDelay = 2 * time.Second
	// batchInterval gathers the changes of a busy relay, so that each does not cost a write.
	batchInterval = 5 * time.Millisecond
	// retryInterval is the pause before a relay that has had to skip records starts over.
	retryInterval = 30 * time.Second
	// maxPeers bounds the permissions and channels of a record. A relay grants 64 of each.
	maxPeers = 256
)

// session is the exchange with one relay over one connection.
type session struct {
	replicator *Replicator
	peer       string
	conn       net.Conn
	start      time.Time
	cancel     context.CancelCauseFunc
	writing    chan struct{} // a lock on which a simulated clock can advance

	merged     atomic.Uint64 // the position of the last batch without a gap
	mergedBell run.Bell
	statusBell run.Bell // this relay's status has changed

	// Under the replicator's lock.
	last        *status // nil until the peer has described itself
	lastAt      time.Time
	delay       time.Duration // of the last message
	hasSnapshot bool
	skippedAt   time.Time // when the first record since the snapshot began was skipped, or zero
	saved       uint64    // see kindSaved

	matchedAt time.Duration // since start, when both relays last had the same credentials
}

// isCurrent reports whether this relay has the peer's records. The replicator's lock is held.
func (s *session) isCurrent() bool {
	return s.hasSnapshot && s.skippedAt.IsZero() && s.delay <= maxDelay && !s.isSilent()
}

// isSilent reports whether the peer's status is overdue. The replicator's lock is held.
func (s *session) isSilent() bool { return time.Since(s.lastAt) > statusInterval+maxDelay }

// run returns when all tasks have ended, with the cause in the context. The task that reads never writes, so
// two relays cannot block each other.
func (s *session) run(ctx context.Context) {
	var tasks sync.WaitGroup
	defer s.conn.Close()
	defer tasks.Wait()
	start := func(task func(context.Context) error) { tasks.Go(func() { s.cancel(task(ctx)) }) }
	tasks.Go(func() {
		<-ctx.Done()
		_ = s.conn.Close()
	})
	greeted := make(chan struct{})
	start(func(ctx context.Context) error { return s.sendStatuses(ctx, sync.OnceFunc(func() { close(greeted) })) })
	start(s.sendAcknowledgments)
	start(func(context.Context) error {
		in := bufio.NewReader(s.conn)
		shared, err := s.readGreeting(in)
		if err != nil {
			return err
		}
		select {
		case <-greeted: // no other message may precede the first status
		case <-ctx.Done():
		}
		start(func(ctx context.Context) error { return s.sendRecords(ctx, shared) })
		start(s.trackAgreement)
		return s.receive(in, shared)
	})
}

func (s *session) read(in io.Reader) (message, error) {
	_ = s.conn.SetReadDeadline(time.Now().Add(silenceTimeout)) // the read reports a closed connection
	return readMessage(in)
}

func (s *session) write(m message) error {
	s.writing <- struct{}{}
	defer func() { <-s.writing }()
	_ = s.conn.SetWriteDeadline(time.Now().Add(silenceTimeout))
	_, err := s.conn.Write(appendMessage(nil, m))
	return err
}

// readGreeting returns the floating addresses that both relays have in their settings.
func (s *session) readGreeting(in io.Reader) ([]hostaddr.Floating, error) {
	m, err := s.read(in)
	if err != nil {
		return nil, err
	} else if m.status == nil {
		return nil, fmt.Errorf("%w: the first is no status", errMalformed)
	}
	r := s.replicator
	shared := r.cfg.Describe().listShared(m.status.Profile)
	if len(shared) > 0 {
		r.awaitSnapshot(s.peer, time.Now().Add(snapshotWait))
	}
	r.mu.Lock()
	s.last, s.lastAt, r.unrelated[s.peer] = m.status, time.Now(), len(shared) == 0
	r.mu.Unlock()
	r.changed.Ring()
	r.cfg.Log.Info("exchanging allocation records", "relay", s.peer, "addresses", shared)
	return shared, nil
}

func (s *session) receive(in io.Reader, shared []hostaddr.Floating) error {
	r := s.replicator
	for {
		m, err := s.read(in)
		switch {
		case err != nil:
			return err
		case m.batch != nil:
			s.mergeBatch(m.batch, shared)
		case m.saved != nil:
			r.mu.Lock()
			s.saved = *m.saved
			r.mu.Unlock()
			r.changed.Ring()
		case m.status != nil:
			r.mu.Lock()
			s.last, s.lastAt, s.delay = m.status, time.Now(), s.measureAge(m.status.After)
			mustRetry := !s.skippedAt.IsZero() && time.Since(s.skippedAt) > retryInterval
			r.mu.Unlock()
			if mustRetry {
				return errors.New("some of its records were damaged or too many")
			}
		}
	}
}

// measureAge returns an upper bound of the age of a message. See [status].
func (s *session) measureAge(after time.Duration) time.Duration {
	return max(time.Since(s.start)-max(after, 0), 0)
}

// convertTime returns the After of a message that was made at a time. The replicator's lock is held.
func (s *session) convertTime(made time.Time) time.Duration {
	if s.last == nil {
		return 0
	}
	return s.last.Stamp + made.Sub(s.lastAt)
}

func (s *session) mergeBatch(b *batch, shared []hostaddr.Floating) {
	r := s.replicator
	skipped := r.cfg.Store.Merge(b.frames, s.start.Add(min(max(b.after, 0), time.Since(s.start))), func(record *records.Record) bool {
		return isShared(record, shared) && len(record.Permissions)+len(record.Channels) <= maxPeers
	})
	r.mu.Lock()
	wasCurrent := s.isCurrent()
	if b.flags&beginsSnapshot != 0 {
		s.hasSnapshot, s.skippedAt = false, time.Time{}
	}
	isFirstGap := skipped > 0 && s.skippedAt.IsZero()
	if isFirstGap {
		s.skippedAt = time.Now()
	}
	if b.flags&endsSnapshot != 0 {
		s.hasSnapshot = true
		r.stats.Snapshots++
	}
	s.delay = s.measureAge(b.after)
	isComplete, hasChanged := s.skippedAt.IsZero(), wasCurrent != s.isCurrent()
	r.mu.Unlock()

	if isFirstGap {
		r.cfg.Log.Warn("allocation records of another relay were skipped", "relay", s.peer, "count", skipped)
	}
	if b.flags&endsSnapshot != 0 {
		r.awaitSnapshot(s.peer, time.Time{})
	}
	if isComplete { // otherwise the skipped record may have been a termination
		s.merged.Store(b.position)
		s.mergedBell.Ring()
	}
	if hasChanged {
		s.statusBell.Ring()
	}
}

// isShared reports whether a record concerns both relays. An end names no address, so it concerns every relay
// that shares one.
func isShared(r *records.Record, shared []hostaddr.Floating) bool {
	if r.State != records.Live {
		return len(shared) > 0 && r.State != records.Refused
	}
	return slices.ContainsFunc(shared, func(f hostaddr.Floating) bool { return f.HasLocal(r.Bound.Addr()) })
}

func (s *session) sendRecords(ctx context.Context, shared []hostaddr.Floating) error {
	r := s.replicator
	sub := r.cfg.Store.Subscribe(func(record *records.Record) bool { return isShared(record, shared) })
	defer sub.Close()
	for inSnapshot := false; ; {
		b, err := sub.Next(ctx)
		if err != nil {
			return err
		}
		out := &batch{position: b.Position, frames: b.Frames}
		if b.BeginsSnapshot {
			out.flags, inSnapshot = beginsSnapshot, true
		}
		if b.EndsSnapshot {
			out.flags, inSnapshot = out.flags|endsSnapshot, false
		}
		r.mu.Lock()
		out.after = s.convertTime(b.Encoded)
		r.mu.Unlock()
		if err := s.write(message{batch: out}); err != nil {
			return err
		}
		if !inSnapshot {
			run.Sleep(ctx, batchInterval)
		}
	}
}

func (s *session) sendStatuses(ctx context.Context, sent func()) error {
	r := s.replicator
	for {
		changed, out := s.statusBell.Wait(), &status{Profile: r.describeWithDelays()}
		r.mu.Lock()
		out.Current, out.Stamp, out.After = s.isCurrent(), time.Since(s.start), s.convertTime(time.Now())
		if s.last != nil && s.last.Profile.Credentials == out.Profile.Credentials {
			s.matchedAt = out.Stamp
		}
		r.mu.Unlock()
		if err := s.write(message{status: out}); err != nil {
			return err
		}
		sent()
		select {
		case <-changed:
		case <-time.After(statusInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// sendAcknowledgments is a task of its own, so that a slow disk delays neither records nor statuses.
func (s *session) sendAcknowledgments(ctx context.Context) error {
	for sent := uint64(0); ctx.Err() == nil; {
		changed, position := s.mergedBell.Wait(), s.merged.Load()
		switch {
		case position == sent || s.replicator.cfg.IsStopping():
			select {
			case <-changed:
			case <-ctx.Done():
			}
		case s.replicator.cfg.Store.Sync(ctx) != nil: // the store has a fault of its own, and tries again
			run.Sleep(ctx, time.Second)
		default:
			if err := s.write(message{saved: &position}); err != nil {
				return err
			}
			sent = position
		}
	}
	return ctx.Err()
}
