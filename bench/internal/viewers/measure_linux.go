package viewers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sotto-edge/sotto/bench/internal/child"
	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/sink"
	"github.com/sotto-edge/sotto/bench/internal/target"
	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	stepTimeout     = time.Minute
	pollInterval    = 10 * time.Millisecond
	concurrentJoins = 4
	framesPerSecond = 30
	// rekeyInterval lets the senders switch, and every viewer sample a frame of the new epoch.
	rekeyInterval = 2 * time.Second
	commitsMetric = "sotto_signaling_e2ee_commits_total"
)

// run is one execution of the benchmark.
type run struct {
	*Command
	// ctx ends with the run, or with the first error of a background task as its cause.
	ctx    context.Context
	cancel context.CancelCauseFunc
	work   sync.WaitGroup

	server  *child.Server
	pool    *sink.Pool
	meeting wire.Meeting
	host    *client.Client
	link    string
	result  result

	mu      sync.Mutex
	viewers []*viewer
}

func measure(ctx context.Context, c *Command, env runner.Env) (_ *result, err error) {
	r := &run{Command: c, result: result{Bench: "broadcast", Machine: proc.Here(), Viewers: c.Viewers, Bitrate: c.Bitrate}}
	if r.server, err = child.Start(ctx, child.Options{Binary: env.Server, Viewers: c.Viewers}); err != nil {
		return nil, err
	}
	r.pool = sink.NewPool(sink.SampleEvery)
	r.ctx, r.cancel = context.WithCancelCause(ctx)
	defer func() { err = errors.Join(err, r.close()) }()
	r.work.Go(func() { target.SendFeedback(r.ctx, r.listViewers, func(v *viewer) *target.Viewer { return v.media }) })
	for _, step := range []struct {
		name string
		run  func() error
	}{
		{"start the meeting", r.startMeeting},
		{"connect the viewers", func() error { return r.countCommits(r.connectViewers) }},
		{"measure the steady state", r.measureSteadyState},
		{"measure rekeys", r.measureRekeys},
		{"disconnect the viewers", func() error { return r.countCommits(r.disconnectViewers) }},
	} {
		env.Progress("%s", step.name)
		if err := step.run(); err != nil {
			return nil, fmt.Errorf("bench: %s: %w", step.name, errors.Join(err, context.Cause(r.ctx)))
		}
	}
	return &r.result, context.Cause(r.ctx)
}

func (r *run) close() error {
	r.cancel(nil)
	if r.host != nil {
		_ = r.host.Close()
	}
	for _, v := range r.viewers {
		_ = v.media.Close() // the server may have closed it
	}
	r.work.Wait()
	r.pool.Close()
	return r.server.Stop()
}

// spawn runs a background task, whose error ends the run.
func (r *run) spawn(task func() error) {
	r.work.Go(func() {
		if err := task(); err != nil {
			r.cancel(err)
		}
	})
}

func (r *run) listViewers() []*viewer {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clip(r.viewers)
}

func (r *run) joinMeeting(name, hostToken string, publish ...client.Publication) (*client.Client, error) {
	ctx, cancel := context.WithTimeout(r.ctx, stepTimeout)
	defer cancel()
	return client.Join(ctx, client.Config{
		URL: r.server.URL, TLS: r.server.TLS, Room: r.meeting.Room, Name: name, HostToken: hostToken, E2EE: client.E2EEPreferred, Publish: publish, Plaintext: true,
	})
}

func (r *run) startMeeting() (err error) {
	if r.meeting, err = client.OpenUnguardedMeeting(r.ctx, r.server.URL, r.server.TLS, ""); err != nil {
		return err
	}
	r.host, err = r.joinMeeting("Host", r.meeting.HostToken, client.Publication{Source: wire.Microphone}, client.Publication{Source: wire.Camera})
	if err != nil {
		return err
	}
	r.spawn(func() error { return r.sendFrames(wire.Microphone, 20*time.Millisecond, 90, "\x78", "\x78") })
	r.spawn(func() error {
		return r.sendFrames(wire.Camera, time.Second/framesPerSecond, r.Bitrate*1000/8/framesPerSecond, "\x10\x02\x00\x9d\x01\x2a\x40\x01\xb4\x00", "\x11\x02\x00")
	})
	if r.link, err = client.EncryptionOf(r.host).ViewerLink(r.ctx); err != nil {
		return err
	}
	return runner.Sleep(r.ctx, rekeyInterval) // the link opens no frame of the epoch before it
}

// sendFrames sends frames of one size, of which only the codec's header is valid.
func (r *run) sendFrames(source wire.Source, interval time.Duration, size int, keyHeader, deltaHeader string) error {
	track, ticker := r.host.Local(source), time.NewTicker(interval)
	defer ticker.Stop()
	for header := keyHeader; ; {
		select {
		case <-r.ctx.Done():
			return nil
		case <-track.KeyFrames():
			header = keyHeader
		case <-ticker.C:
			if err := track.WriteFrame(append([]byte(header), bytes.Repeat([]byte{0xaa}, size-len(header))...), interval); err != nil {
				return err
			}
			header = deltaHeader
		}
	}
}

// countCommits attributes to the viewers every commit that the server accepts during a step.
func (r *run) countCommits(step func() error) error {
	before, err := r.server.Metrics(r.ctx)
	if err != nil {
		return err
	}
	if before[commitsMetric] == 0 {
		return errors.New("the server reports no commit")
	}
	if err := step(); err != nil {
		return err
	}
	after, err := r.server.Metrics(r.ctx)
	r.result.CommitsByViewers += int(after[commitsMetric] - before[commitsMetric])
	return err
}

func (r *run) connectViewers() error {
	before, err := proc.Of(r.server.PID)
	if err != nil {
		return err
	}
	start := time.Now()
	if err := r.repeat(r.Viewers, func(int) error { return r.addViewer() }); err != nil {
		return err
	}
	if err := r.awaitViewers("audio and video", (*viewer).isPlaying); err != nil {
		return err
	}
	r.result.JoinSeconds = time.Since(start).Seconds()
	after, err := proc.Of(r.server.PID)
	r.result.RSSPerViewer = float64(after.RSS-before.RSS) / float64(r.Viewers)
	return err
}

func (r *run) measureSteadyState() error {
	r.pool.Quiet(true)
	states := make([]sink.State, len(r.viewers))
	for i, v := range r.viewers {
		states[i] = v.media.Receiving().State()
	}
	start := time.Now()
	before, errBefore := proc.Ran(r.server.PID)
	err := runner.Sleep(r.ctx, r.Duration)
	after, errAfter := proc.Ran(r.server.PID)
	elapsed := time.Since(start).Seconds()
	var packets, lost uint64
	for i, v := range r.viewers {
		state := v.media.Receiving().State()
		packets += state.Packets - states[i].Packets
		lost += v.media.Receiving().Lost(states[i].Highest, state.Highest)
	}
	r.result.ServerCores, r.result.PacketsPerSecond = (after-before).Seconds()/elapsed, float64(packets)/elapsed
	r.result.Loss = float64(lost) / float64(max(1, packets+lost))
	return errors.Join(errBefore, err, errAfter)
}

// measureRekeys lets a participant join and leave in turn.
func (r *run) measureRekeys() (err error) {
	var guest *client.Client
	defer func() {
		if guest != nil {
			err = errors.Join(err, r.measureRekey(guest.Close))
		}
	}()
	for range r.Rekeys {
		change := func() (err error) {
			guest, err = r.joinMeeting("Guest", "")
			return err
		}
		if guest != nil {
			change, guest = guest.Close, nil
		}
		if err := r.measureRekey(change); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) measureRekey(change func() error) error {
	epoch, start := client.EncryptionOf(r.host).Status().Epoch, time.Now()
	if err := change(); err != nil {
		return err
	}
	if err := r.awaitViewers("the next key", func(v *viewer) bool { return v.keys.Epoch() > epoch }); err != nil {
		return err
	}
	r.result.KeyDelivery = append(r.result.KeyDelivery, time.Since(start).Seconds())
	return runner.Sleep(r.ctx, rekeyInterval)
}

// disconnectViewers first counts the viewers that still decrypt.
func (r *run) disconnectViewers() error {
	before := make(map[*viewer]int64, len(r.viewers))
	for _, v := range r.viewers {
		before[v] = v.decrypted.Load()
	}
	_ = r.awaitViewers("another frame", func(v *viewer) bool { return v.decrypted.Load() > before[v] }) // the result has the count
	for _, v := range r.viewers {
		if v.decrypted.Load() > before[v] {
			r.result.Decrypting++
		}
		r.result.Decrypted += v.decrypted.Load()
		r.result.Late += v.late.Load()
		r.result.Undecryptable += v.undecryptable.Load()
	}
	if err := r.repeat(len(r.viewers), func(i int) error { return r.viewers[i].end(r.ctx) }); err != nil {
		return err
	}
	return runner.Sleep(r.ctx, time.Second) // for a commit that a departure might cause
}

// repeat calls step for 0 to n-1, a few at a time, until one fails.
func (r *run) repeat(n int, step func(i int) error) error {
	steps, ctx := errgroup.WithContext(r.ctx)
	steps.SetLimit(concurrentJoins)
	for i := 0; i < n && ctx.Err() == nil; i++ {
		steps.Go(func() error { return step(i) })
	}
	return errors.Join(steps.Wait(), context.Cause(r.ctx))
}

func (r *run) awaitViewers(name string, condition func(*viewer) bool) error {
	ctx, cancel := context.WithTimeoutCause(r.ctx, stepTimeout, errors.New("timeout waiting for "+name))
	defer cancel()
	for _, v := range r.viewers {
		for !condition(v) {
			if err := runner.Sleep(ctx, pollInterval); err != nil {
				return err
			}
		}
	}
	return nil
}
