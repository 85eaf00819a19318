package operations

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/outbox"
	"github.com/sotto-edge/sotto/control/usage"
	"github.com/sotto-edge/sotto/feature/cluster/lifecycle"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/periodic"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/turn"
)

// EventsConfig configures [OpenEvents].
type EventsConfig struct {
	Settings config.Config
	DataDir  string
	Version  string
	Store    *store.Store
	Database *store.Monitor
	Spool    *localcopy.Dir // for the activity log during an outage; may be nil
	// Successor is set in the new process of an in-place upgrade, which records no start.
	Successor bool
	Cluster   *member.Member // nil on a single node
	Log       *slog.Logger
	Metrics   *obs.Metrics

	Applications outbox.Subscribers // get the events of their own rooms

	Dependencies *dependency.Set
}

// Events passes what happens on a node to the activity log, the usage counters and the webhooks.
type Events struct {
	component.Parts
	Activity *activity.Log
	Usage    *usage.Recorder
	// History, if set before the first meeting, also receives the events of meetings.
	History signaling.Witness

	log      activityLog
	webhooks *outbox.Outbox
	listener webhookListener
}

// OpenEvents records the start of the server. Close records its end.
func OpenEvents(cfg EventsConfig) (_ *Events, err error) {
	e := &Events{log: newActivityLog(cfg)}
	e.Activity, e.Usage, e.Close = e.log.Log, e.log.usage.Recorder, e.close
	if days := cfg.Settings.Activity.UsageKeepDays; days > 0 {
		job := &periodic.Job{
			Name: "usage_retention", Interval: time.Hour, FirstDelay: time.Second,
			Do:      func(ctx context.Context) error { return e.Usage.DeleteExpired(ctx, time.Now(), days) },
			OnError: func(err error) { cfg.Log.Warn("cannot delete expired usage totals", "err", err) },
		}
		cfg.Metrics.ExposeJob(job)
		e.AddTask("usage retention", job.Run)
	}
	// A crash of a single node ends all meetings without an event; receivers learn of it from the next
	// start. Meetings outlive an upgrade, and the processes of a cluster.
	announceStart := !cfg.Successor && cfg.Cluster == nil
	if e.webhooks, err = newWebhooks(cfg, announceStart); err != nil {
		return nil, errors.Join(fmt.Errorf("webhooks: %w", err), e.close())
	}
	e.listener = webhookListener{sender: e.webhooks, log: cfg.Log}
	if cfg.Cluster != nil {
		e.listener.cluster = lifecycle.New(lifecycle.Config{
			Members: cfg.Cluster.Members, Successor: cfg.Successor, Outbox: e.webhooks, Store: cfg.Store, Log: cfg.Log,
		})
	}
	return e, nil
}

// watchCluster reports failed nodes and lost meetings, if this is a cluster.
func (e *Events) watchCluster(routing *member.Routing) {
	if reporter := e.listener.cluster; reporter != nil {
		routing.AddClusterTask("cluster webhooks", func(ctx context.Context) error { return reporter.Run(ctx, routing.Directory()) })
	}
}

// Witness implements signaling.Witness.
func (e *Events) Witness(event signaling.LifeEvent) {
	e.log.Witness(event)
	if e.History != nil {
		e.History.Witness(event)
	}
	e.listener.Witness(event)
}

// SendWebhook queues an event for the configured receivers, if there are any. See [outbox.Outbox.Send].
func (e *Events) SendWebhook(topic, kind string, at time.Time, data any) error {
	return e.webhooks.Send(topic, kind, at, data)
}

// SetServing records whether this process is the one that serves. Only that one records a stop.
func (e *Events) SetServing(serving bool) { e.log.running.Store(serving) }

// WatchTURN records the refusals and the traffic of a TURN server until stop is called.
func (e *Events) WatchTURN(stats func() turn.Stats) (stop func() error) {
	watching := run.NewGroup(context.Background())
	watching.Go("turn refusals", e.log.recordTURNRefusals(stats))
	watching.Go("turn usage", e.log.usage.countTURNTraffic(stats))
	return watching.Stop
}

func (e *Events) close() error {
	if e.listener.cluster != nil && e.log.running.Load() {
		e.listener.cluster.ReportStop()
	}
	if e.webhooks != nil {
		e.webhooks.Close()
	}
	return e.log.close()
}

// monitoredActivity reads the activity log without waiting for an unavailable database.
type monitoredActivity struct {
	log      admin.Activity
	database *store.Monitor
}

// Activity implements admin.Activity.
func (a monitoredActivity) Activity(ctx context.Context, q admin.ActivityQuery) (entries []admin.Deed, err error) {
	err = a.database.Do(ctx, func(ctx context.Context) (err error) {
		entries, err = a.log.Activity(ctx, q)
		return err
	})
	if errors.Is(err, store.ErrUnavailable) {
		refusal, _ := errors.AsType[*wire.Error](signaling.ErrDatabaseUnavailable)
		return nil, member.DescribeUnavailable(refusal)
	}
	return entries, err
}
