// Package captioner runs the jobs of a captions connector: it joins meetings as a client, has their
// speech transcribed, and sends the text as captions (docs/operate/captions-connector.md).
//
// Create a [Captioner], serve its Handler over a streamlink.Link, and call Run.
//
// Guarantees, whatever the appliance sends:
//   - Audio goes only to the recognizer that the KMS names, and only while the KMS confirms consent.
//   - The text of encrypted audio is sent only encrypted, to the group that the audio came from.
//   - Neither audio nor text is stored or logged.
//   - Receiving never waits for the recognizer, and the audio that waits for it is bounded.
package captioner

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/feature/recording/captionlink"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// refreshTimeout is the time for asking the KMS, within that of a status call.
const refreshTimeout = time.Second

var errWithdrawn = errors.New("the connector has no consent or no approved recognizer")

// Config configures a Captioner.
type Config struct {
	// Account must have the roots of the KMS from a source other than the appliance.
	Account *connectorauth.Account
	Link    *streamlink.Link
	Log     *slog.Logger
}

// Stats holds the metrics of a Captioner.
type Stats struct {
	Meetings    int   `metric:"meetings" help:"Meetings that the connector captions."`
	Captions    int64 `metric:"sent_total" help:"Captions sent."`
	Requests    int64 `metric:"requests_total" help:"Requests to the recognizer, including tests with silence."`
	Failures    int64 `metric:"request_failures_total" help:"Requests to the recognizer that failed or timed out."`
	Dropped     int64 `metric:"dropped_passages_total" help:"Passages of speech that got no caption because of a failure or a backlog."`
	Undecodable int64 `metric:"undecodable_packets_total" help:"Audio packets that were not valid Opus."`
}

type counters struct {
	captions, requests, failures, dropped, undecodable atomic.Int64
}

// Captioner is safe for concurrent use.
type Captioner struct {
	cfg      Config
	counters counters
	settings settingsWatcher
	ctx      context.Context // of the jobs
	stop     context.CancelFunc
	running  sync.WaitGroup

	mu   sync.Mutex
	jobs map[string]*job // by room
}

// New returns a Captioner. The caller must call Run.
func New(cfg Config) *Captioner {
	c := &Captioner{cfg: cfg, jobs: map[string]*job{}}
	c.settings = settingsWatcher{account: cfg.Account, counters: &c.counters, log: cfg.Log, requests: make(chan chan struct{})}
	c.ctx, c.stop = context.WithCancel(context.Background())
	return c
}

// Handler returns the calls that the appliance makes.
func (c *Captioner) Handler() *http.ServeMux {
	mux, server := http.NewServeMux(), streamlink.NewServer()
	mux.Handle("POST "+streamlink.StatusPath, rpc.NewHandler(server, c.reportStatus))
	mux.Handle("POST "+streamlink.StartPath, rpc.NewHandler(server, c.startJob))
	return mux
}

// Run watches the settings and the recognizer until the context ends, and then ends the jobs.
func (c *Captioner) Run(ctx context.Context) error {
	c.running.Go(func() { c.settings.run(ctx) })
	for run.Sleep(ctx, pollInterval) {
		if e := c.settings.getEndpoint(); e != nil {
			e.probeIfIdle(ctx)
		}
	}
	c.mu.Lock()
	c.stop()
	c.mu.Unlock()
	c.running.Wait()
	return nil
}

// Stats returns the current metrics.
func (c *Captioner) Stats() (Stats, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := &c.counters
	return Stats{
		Meetings: len(c.jobs), Captions: n.captions.Load(), Requests: n.requests.Load(),
		Failures: n.failures.Load(), Dropped: n.dropped.Load(), Undecodable: n.undecodable.Load(),
	}, nil
}

func (c *Captioner) reportStatus(ctx context.Context, q captionlink.Query) (captionlink.Status, error) {
	if q.Refresh && c.settings.getEndpoint() == nil {
		c.settings.awaitRefresh(ctx, refreshTimeout)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	approval := c.settings.getApproval()
	status := captionlink.Status{Meetings: len(c.jobs), Problem: approval.problem}
	for _, j := range c.jobs {
		if j.isSlow() {
			status.Problem = "the recognizer is too slow for the meetings"
		}
	}
	if e := approval.endpoint; e != nil {
		status.Offer.Languages, status.Offer.Server = e.languages, e.recognizer.Hostname()
		if err := e.getFailure(); err != nil {
			status.Problem = err.Error()
		}
	}
	return status, nil
}

func (c *Captioner) startJob(ctx context.Context, q captionlink.Start) (none struct{}, _ error) {
	c.settings.awaitRefresh(ctx, refreshTimeout)
	c.mu.Lock()
	defer c.mu.Unlock()
	q.Language = strings.ToLower(q.Language)
	e, previous := c.settings.getEndpoint(), c.jobs[q.Ticket.Room]
	switch {
	case c.ctx.Err() != nil:
		return none, errors.New("the connector is stopping")
	case e == nil:
		return none, errWithdrawn
	case !slices.Contains(e.languages, q.Language):
		return none, &streamlink.Refusal{Detail: "field language: want one of " + strings.Join(e.languages, ", ")}
	case previous != nil:
		previous.cancel(errors.New("another job replaces it"))
	case len(c.jobs) >= e.settings.Int("max-meetings"):
		return none, errors.New("the connector has reached max-meetings")
	}
	jobCtx, cancel := context.WithCancelCause(c.ctx)
	j := &job{Start: q, owner: c, server: e.recognizer.Hostname(), cancel: cancel}
	c.jobs[q.Ticket.Room] = j
	c.cfg.Log.Info("captions started", "room", q.Ticket.Room, "language", q.Language, "encrypted", q.Encrypted)
	c.running.Go(func() { c.finishJob(j, j.run(jobCtx)) })
	return none, nil
}

func (c *Captioner) finishJob(j *job, cause error) {
	j.cancel(cause)
	c.cfg.Log.Info("captions ended", "room", j.Ticket.Room, "why", cause)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.jobs[j.Ticket.Room] == j {
		delete(c.jobs, j.Ticket.Room)
	}
}
