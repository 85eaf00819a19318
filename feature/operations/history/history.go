// Package history records who was in which meeting and with what network quality, finds the causes of
// bad quality, and exports it to a partner if the administrator chooses.
//
// Call [Open], pass the meetings' events to [History.Witness], and run its tasks.
//
// Guarantees:
//   - A meeting never waits for the database. During an outage the records stay in memory.
//   - A participant's record has a bounded size, however long the meeting lasts.
//   - Each process writes only its own segments, so a takeover needs no replicated state.
package history

import (
	"context"
	"embed"
	"errors"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/periodic"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Domain holds the tables of this package. Its queries also read those of signaling.Domain.
var Domain = store.NewDomain("history", migrations)

const (
	sampleInterval = 5 * time.Second
	pruneInterval  = 10 * time.Minute
	closeTimeout   = 2 * time.Second
)

// Meetings lists the participants of the meetings that this node owns.
type Meetings interface {
	// VisitParticipants passes an empty node outside a cluster.
	VisitParticipants(ctx context.Context, visit func(room, node string, p signaling.ParticipantInfo, e sfu.EndpointInfo))
}

// Config configures [Open].
type Config struct {
	Settings     func() config.History // the current ones
	Node         string
	Organization string // that owns the appliance
	Meetings     Meetings
	RoomIDs      *id.Rooms
	Store        *store.Store
	Database     *store.Monitor
	Accounts     *issuer.Statuses // nil: no identity service
	Egress       egress.Guard
	Activity     *activity.Log
	Log          *slog.Logger
	Metrics      *obs.Metrics
}

// History records meetings, and implements adminops.History.
type History struct {
	component.Parts
	cfg     Config
	tracker *tracker
	partner *partner
}

// Open returns a History that records nothing until its tasks run.
func Open(cfg Config) *History {
	h := &History{cfg: cfg, tracker: newTracker(cfg.Node), partner: newPartner(cfg)}
	prune := &periodic.Job{
		Name: "history_retention", Interval: pruneInterval, FirstDelay: 2 * time.Second,
		Do:      func(ctx context.Context) error { return h.prune(ctx, time.Now(), maxStoredSegments) },
		OnError: func(err error) { cfg.Log.Warn("cannot prune the meeting history", "err", err) },
	}
	cfg.Metrics.ExposeJob(prune)
	obs.Expose(cfg.Metrics, "sotto_history", h.tracker.readStats)
	h.AddTask("history sampler", h.runSampler)
	h.AddTask("history writer", h.runWriter)
	h.AddTask("history retention", prune.Run)
	h.AddTask("quality export", h.partner.queue.Run)
	h.Close = h.close
	return h
}

func (h *History) isEnabled() bool { return h.cfg.Settings().KeepDays > 0 }

// Witness implements signaling.Witness.
func (h *History) Witness(e signaling.LifeEvent) {
	if (e.Type == signaling.ParticipantJoined || e.Type == signaling.ParticipantLeft) && h.isEnabled() {
		h.tracker.addEvent(e)
	}
}

func repeat(ctx context.Context, do func(now time.Time)) error {
	tick := time.NewTicker(sampleInterval)
	defer tick.Stop()
	for {
		select {
		case now := <-tick.C:
			do(now)
		case <-ctx.Done():
			return nil
		}
	}
}

func (h *History) runSampler(ctx context.Context) error {
	return repeat(ctx, func(now time.Time) {
		if h.isEnabled() {
			h.cfg.Meetings.VisitParticipants(ctx, func(room, node string, p signaling.ParticipantInfo, e sfu.EndpointInfo) {
				h.tracker.addSample(now, room, node, p, e)
			})
		}
	})
}

func (h *History) runWriter(ctx context.Context) error {
	failing := false
	return repeat(ctx, func(now time.Time) {
		err := errors.Join(h.partner.discardWithdrawn(ctx), h.write(ctx, now, h.tracker.listDue(now, false)))
		if err != nil && !failing && ctx.Err() == nil {
			h.cfg.Log.Warn("meeting history write failed, buffering in memory", "err", err)
		}
		failing = err != nil
	})
}

func (h *History) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	now := time.Now()
	if err := h.write(ctx, now, h.tracker.listDue(now, true)); err != nil {
		h.cfg.Log.Warn("final meeting history write failed", "err", err)
	}
	return nil
}
