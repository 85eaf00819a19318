// Package streamer runs the jobs of a streaming connector: it joins meetings as a client, renders
// them, and sends them to RTMP and HLS destinations.
//
// Create a [Streamer], serve its Handler over a streamlink.Link, and call Run.
//
// Guarantees, whatever the appliance sends:
//   - A stream goes only to a destination of Config.Destinations.
//   - Decrypted media goes only where an order says that the admitting host's leaf has signed. A
//     stream whose key came from the appliance never joins an MLS group.
//   - No log entry, error, response or command line contains an RTMP stream key.
package streamer

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/feature/recording/compose"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/net/rpc"
)

const (
	// endedLifetime is how long the outcome of a stream is reported.
	endedLifetime = 10 * time.Minute
	// endedJobLifetime is how long the nodes are reminded not to continue a stream.
	endedJobLifetime = time.Minute
	// approvalInterval is the least time between two checks whether the KMS has approved the connector,
	// and approvalTimeout the time for one, within that of a status call.
	approvalInterval = 5 * time.Second
	approvalTimeout  = time.Second
	reportTimeout    = 2 * time.Second
	maxIDLength      = 64
)

// Config configures a Streamer.
type Config struct {
	Name            string
	Destinations    []string // NAME=TARGET
	MaxStreams      int
	AcceptsEncoders bool   // the process has an ingest.Server
	StateFile       string // passes unencrypted streams to the next process
	Account         *connectorauth.Account
	Link            *streamlink.Link
	Log             *slog.Logger
}

// Stats holds the metrics of a Streamer.
type Stats struct {
	Streams       int   `metric:"streams" help:"Live streams that the connector runs."`
	Failures      int64 `metric:"failures_total" help:"Live streams that have failed."`
	Reconnects    int64 `metric:"reconnects_total" help:"Attempts to connect to a destination again."`
	RefusedOrders int64 `metric:"refused_orders_total" help:"Stream orders that were not from the admitting host, or not for that stream."`
}

// Streamer is safe for concurrent use.
type Streamer struct {
	cfg     Config
	ctx     context.Context // of the jobs
	stop    context.CancelCauseFunc
	running sync.WaitGroup

	mu        sync.Mutex
	streams   map[string]*stream // by room
	stats     Stats
	checkedAt time.Time // the approval
}

// New returns a Streamer that has resumed the streams of its predecessor. The caller must call Run.
func New(cfg Config) *Streamer {
	s := &Streamer{cfg: cfg, streams: map[string]*stream{}}
	s.ctx, s.stop = context.WithCancelCause(context.Background())
	for _, saved := range loadState(cfg) {
		if _, err := s.start(s.ctx, saved); err != nil {
			cfg.Log.Warn("live stream not resumed", "room", saved.Ticket.Room, "err", err)
		}
	}
	return s
}

// Handler returns the calls that the appliance makes.
func (s *Streamer) Handler() *http.ServeMux {
	mux, server := http.NewServeMux(), streamlink.NewServer()
	mux.Handle("POST "+streamlink.StatusPath, rpc.NewHandler(server, s.reportStatus))
	mux.Handle("POST "+streamlink.StartPath, rpc.NewHandler(server, s.start))
	mux.Handle("POST "+streamlink.OrderPath, rpc.NewHandler(server, s.takeOrder))
	mux.Handle("POST "+streamlink.JobsPath, rpc.NewHandler(server, s.listJobs))
	return mux
}

// Run waits for the context to end, and then ends the jobs. It leaves unencrypted streams to the next
// process; the client of a host starts an encrypted one again.
func (s *Streamer) Run(ctx context.Context) error {
	<-ctx.Done()
	var saved []streamlink.Start
	s.mu.Lock()
	for _, st := range s.streams {
		if st.status.IsRunning() && !st.Encrypted {
			saved = append(saved, st.Start)
		}
	}
	s.stop(errHandedOver)
	s.mu.Unlock()
	err := saveState(s.cfg, saved)
	s.running.Wait()
	return err
}

// Stats returns the current metrics.
func (s *Streamer) Stats() (Stats, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	stats := s.stats
	stats.Streams = s.countRunning()
	return stats, nil
}

// update changes state that the lock guards.
func (s *Streamer) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

// countRunning also forgets the streams that ended long ago. The lock is held.
func (s *Streamer) countRunning() (n int) {
	for room, st := range s.streams {
		if st.status.IsRunning() {
			n++
		} else if time.Since(st.endedAt) > endedLifetime {
			delete(s.streams, room)
		}
	}
	return n
}

func (s *Streamer) reportStatus(ctx context.Context, q streamlink.Query) (streamlink.Status, error) {
	status := streamlink.Status{Name: s.cfg.Name, Destinations: destinations(s.cfg.Destinations).list(), MaxStreams: s.cfg.MaxStreams}
	status.AcceptsEncoders = s.cfg.AcceptsEncoders
	if status.Certified = s.checkApproval(ctx, q); !status.Certified {
		status.Approval = s.cfg.Account.ApprovalCommand()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	status.Running = s.countRunning()
	if st := s.streams[q.Room]; st != nil {
		status.Stream = new(st.status)
		if q.Stop {
			st.cancel(errStopped)
			st.status.State, st.endedAt = streamlink.Stopped, time.Now()
		}
	}
	return status, nil
}

func (s *Streamer) listJobs(context.Context, struct{}) (jobs []streamlink.Job, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, st := range s.streams {
		if running := st.status.IsRunning(); st.Checkpoint != nil && (running || !st.lost && time.Since(st.endedAt) < endedJobLifetime) {
			jobs = append(jobs, streamlink.Job{Checkpoint: st.Checkpoint, Ended: !running})
		}
	}
	return jobs, nil
}

// checkApproval asks the KMS only while the connector has no certificate, so that an approval applies
// without a restart.
func (s *Streamer) checkApproval(ctx context.Context, q streamlink.Query) bool {
	due := false
	s.update(func() {
		if due = !q.Stop && time.Since(s.checkedAt) > approvalInterval && s.cfg.Account.LastCertificate() == nil && s.ctx.Err() == nil; due {
			s.checkedAt = time.Now()
			s.running.Add(1)
		}
	})
	if due {
		checked := make(chan struct{})
		go func() {
			defer s.running.Done()
			defer close(checked)
			_, _ = s.cfg.Account.Certify(s.ctx) // the account logs why not
		}()
		select {
		case <-checked:
		case <-time.After(approvalTimeout):
		case <-ctx.Done():
		}
	}
	return s.cfg.Account.LastCertificate() != nil
}

func (s *Streamer) start(_ context.Context, q streamlink.Start) (streamlink.Stream, error) {
	all := destinations(s.cfg.Destinations)
	destination, _, err := all.find(q.Destination)
	var target string
	if err == nil && !q.Encrypted {
		target, err = all.resolve(q.Destination, q.Key)
	}
	if err == nil && (q.ID == "" || len(q.ID) > maxIDLength) {
		err = &streamlink.Refusal{Detail: "the ID of the stream is missing or too long"}
	}
	if err != nil {
		return streamlink.Stream{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.streams[q.Ticket.Room]
	switch {
	case s.ctx.Err() != nil:
		return streamlink.Stream{}, &streamlink.Refusal{Detail: "the streaming connector is stopping", Busy: true}
	case old != nil && old.status.IsRunning() && old.ID == q.ID && old.Destination == q.Destination && old.Encrypted == q.Encrypted:
		replace(old.tickets, q.Ticket)
		drain(old.orders) // those of the earlier session
		return old.status, nil
	case old != nil && old.status.IsRunning(), s.isInUse(target, nil):
		return streamlink.Stream{}, errInUse
	case s.countRunning() >= s.cfg.MaxStreams:
		return streamlink.Stream{}, &streamlink.Refusal{Detail: "the streaming connector has reached streaming.max_streams", Busy: true}
	}
	ctx, cancel := context.WithCancelCause(s.ctx)
	st := &stream{
		Start: q, owner: s, label: destination.Label, target: target, cancel: cancel, tickets: make(chan streamlink.Ticket, 1), orders: make(chan []byte, 1),
		status: streamlink.Stream{ID: q.ID, Room: q.Ticket.Room, Destination: q.Destination, State: streamlink.Starting, Started: time.Now().UTC(), Encrypted: q.Encrypted},
	}
	s.streams[q.Ticket.Room] = st
	s.running.Go(func() { s.finish(st, st.run(ctx)) })
	return st.status, nil
}

var errInUse = &streamlink.Refusal{Detail: "the meeting or the destination already has a stream"}

// isInUse reports whether another stream has a target. The lock is held.
func (s *Streamer) isInUse(target string, self *stream) bool {
	for _, st := range s.streams {
		if st != self && target != "" && st.target == target && st.status.IsRunning() {
			return true
		}
	}
	return false
}

func (s *Streamer) takeOrder(_ context.Context, q streamlink.SealedOrder) (struct{}, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.streams[q.Room]
	if st == nil || !st.status.IsRunning() || !st.Encrypted {
		return struct{}{}, &streamlink.Refusal{Detail: "the meeting has no encrypted stream"}
	}
	replace(st.orders, q.Sealed)
	return struct{}{}, nil
}

// replace puts a value into a channel of capacity 1. The Streamer's lock is held.
func replace[T any](c chan T, value T) {
	drain(c)
	c <- value
}

func drain[T any](c chan T) {
	select {
	case <-c:
	default:
	}
}

// finish records why a stream has ended, and reports that to the appliance.
func (s *Streamer) finish(st *stream, cause error) {
	s.mu.Lock()
	log := s.cfg.Log.With("room", st.status.Room, "destination", st.Destination)
	// The outcome of a stream that may go on elsewhere would keep its host from continuing it.
	if s.streams[st.status.Room] == st && (errors.Is(cause, errHandedOver) || errors.Is(cause, errLost) && st.Encrypted) {
		delete(s.streams, st.status.Room)
	}
	switch st.endedAt, st.lost = time.Now(), errors.Is(cause, errLost); {
	case errors.Is(cause, errHandedOver):
		s.mu.Unlock()
		log.Info("live stream left to another process")
		return
	case errors.Is(cause, errStopped) || st.status.State == streamlink.Stopped:
		st.status.State = streamlink.Stopped
		log.Info("live stream stopped")
	case errors.Is(cause, errEnded): // clients read the reason only in the state Failed
		st.status.State, st.status.Reason, st.status.Detail = streamlink.Failed, streamlink.ReasonEnded, st.describe(cause)
		log.Info("live stream ended by a host")
	default:
		s.stats.Failures++
		st.status.State, st.status.Reason, st.status.Detail = streamlink.Failed, classify(cause), st.describe(cause)
		log.Warn("live stream failed", "reason", st.status.Reason, "detail", st.status.Detail)
	}
	status := st.status
	s.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), reportTimeout)
	defer cancel()
	if err := s.cfg.Link.Call(ctx, streamlink.EndedPath, status, nil); err != nil {
		log.Warn("end of a live stream not reported", "err", err)
	}
}

func classify(cause error) string {
	for known, reason := range map[error]string{
		compose.ErrNoFFmpeg: streamlink.ReasonNoFFmpeg, compose.ErrDestination: streamlink.ReasonDestination,
		errRefused: streamlink.ReasonRefused,
	} {
		if errors.Is(cause, known) {
			return reason
		}
	}
	return streamlink.ReasonError
}

func parseLayout(text string) (compose.Layout, error) {
	if layout := cmp.Or(compose.Layout(text), compose.Grid); layout == compose.Grid || layout == compose.Speaker {
		return layout, nil
	}
	return "", errors.New("the layout is neither grid nor speaker")
}
