package retention

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/periodic"
)

const (
	firstSweepDelay = time.Minute
	sweepInterval   = time.Hour
	day             = 24 * time.Hour
	spacesPerPage   = 1000
)

// fromLeftovers selects the deleted messages of a space that still have further reactions. An earlier
// release may have left them.
const fromLeftovers = ` FROM msg_reaction r JOIN msg_message m ON m.space = r.space AND m.sequence = r.sequence AND m.deleted_by <> '' WHERE r.space = `

var (
	listSpaces = Domain.Query(`SELECT s.id, s.domain, coalesce((SELECT created FROM msg_message WHERE space = s.id AND sequence = s.expired + 1), -1),
		EXISTS (SELECT 1 FROM msg_revision WHERE space = s.id) OR EXISTS (SELECT 1` + fromLeftovers + `s.id),
		coalesce((SELECT days FROM msg_space_retention WHERE space = s.id), 0)
		FROM msg_space s WHERE s.id > ? ORDER BY s.id LIMIT ?`)
	listTimes     = Domain.Query(`SELECT sequence, created FROM msg_message WHERE space = ? AND sequence > ? AND created <= ? ORDER BY sequence LIMIT ?`)
	listPreserved = Domain.Query(`SELECT sequence FROM msg_revision WHERE space = ? UNION SELECT r.sequence` + fromLeftovers + `? ORDER BY 1 LIMIT ?`)
)

// Clock returns the time by which data expires. *store.RetentionClock implements it.
type Clock interface {
	Advance(ctx context.Context, now time.Time) (time.Time, error)
}

// SweeperConfig configures a Sweeper.
type SweeperConfig struct {
	Database  spaces.Database
	Spaces    spaces.Spaces
	Preserver *Preserver
	Clock     Clock
	Log       *slog.Logger
	// ExpireOthers deletes expired data that belongs to no space. It may be nil.
	ExpireOthers func(tx *store.Tx, now time.Time) error
}

// Sweep is the result of one pass over all spaces.
type Sweep struct {
	Expired  int64     `json:"expired" doc:"Messages that expired."`
	Released int64     `json:"released" doc:"Messages whose preserved states were deleted, because no hold covers them any more."`
	Time     time.Time `json:"time" doc:"Time by which ages were computed. It lags after the system clock has jumped ahead."`
}

// Stats counts since the start.
type Stats struct {
	Expired  int64 `metric:"expired_messages_total" help:"Messages deleted at the end of the retention period."`
	Failures int64 `metric:"failures_total" help:"Passes that could not delete all expired messages."`
}

// Sweeper deletes expired messages, and the preserved states of spaces that are no longer held.
// Several nodes may sweep one database at once.
type Sweeper struct {
	cfg               SweeperConfig
	expired, failures atomic.Int64
}

// NewSweeper returns a Sweeper.
func NewSweeper(cfg SweeperConfig) *Sweeper { return &Sweeper{cfg: cfg} }

// Stats returns the counters.
func (s *Sweeper) Stats() Stats { return Stats{s.expired.Load(), s.failures.Load()} }

// NewJob returns a job that sweeps every hour.
func (s *Sweeper) NewJob() *periodic.Job {
	return &periodic.Job{
		Name: "message_retention", Interval: sweepInterval, FirstDelay: firstSweepDelay,
		Do: func(ctx context.Context) error {
			_, err := s.Sweep(ctx)
			return err
		},
		OnError: func(err error) { s.cfg.Log.Error("cannot delete expired messages", "err", err) },
	}
}

// spaceSummary tells whether a space needs a write transaction.
type spaceSummary struct {
	id, domain string
	oldest     int64 // time of the first message that has not expired; -1: none
	preserved  bool
	chosenDays int // by a moderator; 0: none
}

// visitSpaces calls f for each space, outside any transaction.
func visitSpaces(ctx context.Context, db spaces.Database, f func(spaceSummary) error) error {
	for after := ""; ; {
		var page []spaceSummary
		if err := db.View(ctx, func(tx *store.Tx) (err error) {
			page, err = store.All(tx, listSpaces, []any{after, spacesPerPage}, func(row store.Row) (s spaceSummary, err error) {
				err = row.Scan(&s.id, &s.domain, &s.oldest, &s.preserved, &s.chosenDays)
				return s, err
			})
			return err
		}); err != nil || len(page) == 0 {
			return err
		}
		for _, space := range page {
			if err := f(space); err != nil {
				return err
			}
			after = space.id
		}
	}
}

// Sweep makes one pass. A failure in one space does not keep it from the others.
func (s *Sweeper) Sweep(ctx context.Context) (result Sweep, err error) {
	defer func() {
		s.expired.Add(result.Expired)
		if err != nil {
			s.failures.Add(1)
		}
		if result.Expired+result.Released > 0 {
			s.cfg.Log.Info("expired messages deleted", "expired", result.Expired, "released", result.Released)
		}
	}()
	if result.Time, err = s.cfg.Clock.Advance(ctx, time.Now()); err != nil {
		return result, err
	}
	organizations := map[string]Rules{}
	var failure error
	err = visitSpaces(ctx, s.cfg.Database, func(space spaceSummary) error {
		rules, known := organizations[space.domain]
		if !known {
			if err := s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
				rules, err = ReadRules(tx, space.domain)
				return err
			}); err != nil {
				return err
			}
			organizations[space.domain] = rules
		}
		days := rules.resolveDays(space.chosenDays)
		cutoff, horizon := computeBounds(days, result.Time)
		if space.preserved || days > 0 && space.oldest >= 0 && (space.oldest < cutoff || space.oldest > horizon) {
			if err := s.sweepSpace(ctx, space.id, &result); err != nil && failure == nil {
				failure = fmt.Errorf("space %s: %w", space.id, err)
			}
		}
		return ctx.Err()
	})
	if err == nil && s.cfg.ExpireOthers != nil {
		err = s.cfg.Database.Update(ctx, func(tx *store.Tx) error { return s.cfg.ExpireOthers(tx, result.Time) })
	}
	return result, errors.Join(failure, err)
}

// computeBounds returns the time before which messages have expired, and the time after which the
// date of a message must come from a wrong clock.
func computeBounds(days int, now time.Time) (cutoff, horizon int64) {
	latest := now
	if system := time.Now(); system.After(now) { // the retention clock lags after a long shutdown
		latest = system
	}
	return store.Micros(now.Add(-time.Duration(days) * day)), store.Micros(latest.Add(day))
}

// sweepSpace reads the holds and the policy again in each transaction, so that a change stops it.
func (s *Sweeper) sweepSpace(ctx context.Context, id string, result *Sweep) error {
	for {
		var released, expired int64
		if err := s.cfg.Spaces.Maintain(ctx, id, func(e spaces.Editor) error {
			released, expired = 0, 0
			held, err := IsHeld(e.Tx(), e.Space())
			if err != nil || held {
				return err
			}
			if released, err = s.releaseBatch(e.Tx(), id); err != nil || released > 0 {
				return err
			}
			expired, err = s.expireBatch(e, result.Time)
			return err
		}); err != nil || released+expired == 0 {
			return err
		}
		result.Released += released
		result.Expired += expired
	}
}

func (s *Sweeper) releaseBatch(tx *store.Tx, space string) (int64, error) {
	sequences, err := store.All(tx, listPreserved, []any{space, space, batchSize}, scanValue[int64])
	if err != nil {
		return 0, err
	}
	for _, sequence := range sequences {
		var m wire.Message
		if m, err = spaces.ReadMessage(tx, space, sequence); err != nil {
			return 0, err
		}
		if m.DeletedBy != "" {
			err = s.cfg.Preserver.removeRange(tx, space, sequence, sequence)
		} else {
			_, err = tx.Exec(deleteRevisions, space, sequence, sequence)
		}
		if err != nil {
			return 0, err
		}
	}
	return int64(len(sequences)), nil
}

// expireBatch stops at the first message within the retention period, so a message that a wrong
// clock dated in the past outlives those before it. One dated in the future expires with the next.
func (s *Sweeper) expireBatch(e spaces.Editor, now time.Time) (int64, error) {
	tx, space := e.Tx(), e.Space()
	rules, err := ReadRules(tx, space.Domain)
	if err != nil {
		return 0, err
	}
	period, err := rules.ReadPeriod(tx, space.ID, space.Kind)
	if err != nil || period.Days == 0 {
		return 0, err
	}
	cutoff, horizon := computeBounds(period.Days, now)
	type dated struct{ sequence, created int64 }
	messages, err := store.All(tx, listTimes, []any{space.ID, space.Expired, horizon, batchSize}, func(row store.Row) (d dated, err error) {
		err = row.Scan(&d.sequence, &d.created)
		return d, err
	})
	if err != nil {
		return 0, err
	}
	through := space.Expired
	for _, m := range messages {
		if m.created >= cutoff {
			break
		}
		through = m.sequence
	}
	if through = min(through, space.Expired+batchSize); through == space.Expired {
		return 0, nil
	}
	if err := e.Expire(through); err != nil {
		return 0, err
	}
	return through - space.Expired, s.cfg.Preserver.removeRange(tx, space.ID, space.Expired+1, through)
}
