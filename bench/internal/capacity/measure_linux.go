package capacity

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/child"
	"github.com/sotto-edge/sotto/bench/internal/installation"
	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/quantile"
	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/internal/lab/netns"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// rampSeconds is the longest wait for the bandwidth estimates of new participants.
	rampSeconds = 15
	// maxRefusalWait limits the wait before the second attempt at a refused meeting.
	maxRefusalWait = 15 * time.Second
)

func enterNamespace() (done bool, err error) { return netns.Enter() }

// run is one execution of the benchmark.
type run struct {
	*Command
	generator
	progress func(string, ...any)
	result   result
}

func measure(ctx context.Context, c *Command, progress func(string, ...any)) (_ *result, err error) {
	r := &run{Command: c, progress: progress}
	if c.Veth {
		if r.neighbor, err = netns.NewNeighbor(); err != nil {
			return nil, err
		}
		defer r.neighbor.Close()
		r.onlyHost = netns.Address
	} else if c.URL == "" {
		r.onlyHost = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	r.target, err = installation.Open(ctx, c.Flags, child.Options{
		Binary: c.Server, Public: r.onlyHost.String(), DefaultLoudest: true,
		Env: []string{fmt.Sprint("SOTTO_MEDIA_SHED_LOAD=", c.ShedLoad), fmt.Sprint("SOTTO_MEDIA_MAX_SESSIONS=", max(2000, c.Max))},
	})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.target.Close()) }()
	if err := r.startWorkers(ctx); err != nil {
		return nil, err
	}
	defer r.stopWorkers()
	out := &r.result
	*out = result{Bench: "capacity", Machine: proc.Here(), Target: r.target.String(), Veth: c.Veth, MaxDelay: c.MaxDelay.Seconds()}
	err = r.raiseLoad(ctx)
	switch _, refused := errors.AsType[*wire.Error](err); {
	case err == nil:
	case len(out.Steps) == 0:
		return nil, err
	case ctx.Err() != nil:
		out.Limit, out.Reason = limitInterrupted, "the run was interrupted"
	case refused:
		out.Limit, out.Reason = limitRefused, "the server refused more ("+err.Error()+")"
	case errors.Is(err, syscall.EMFILE):
		out.Limit, out.Reason = limitGenerator, "the load generator ran out of file descriptors"
	default:
		out.Limit, out.Reason = limitFailure, err.Error()
	}
	out.Encrypted = r.participants[0].session.IsEncrypted()
	if out.Cores > 0 && !r.target.SharesCores {
		out.PerCore = float64(out.Participants) / float64(out.Cores)
	}
	return out, nil
}

// raiseLoad measures steps until one misses a limit or an error occurs.
func (r *run) raiseLoad(ctx context.Context) error {
	out := &r.result
	for goal := min(r.Start, r.Max); out.Participants < r.Max; goal = min(goal+r.Step, r.Max) {
		failure := r.addMeetings(ctx, goal)
		if len(r.participants) == out.Participants {
			return failure
		}
		s, err := r.measureStep(ctx)
		if err != nil {
			return err
		}
		out.Steps = append(out.Steps, s)
		if out.Limit, out.Reason = s.findLimit(out.MaxDelay); out.Limit != "" {
			return nil
		}
		if out.Participants = s.Participants; failure != nil {
			return failure
		}
	}
	out.Limit, out.Reason = limitMax, "--max was reached"
	return nil
}

// addMeetings tries a refused meeting a second time, because the joins before it were load too.
func (r *run) addMeetings(ctx context.Context, participants int) error {
	for len(r.participants) < participants {
		err := r.addMeeting(ctx)
		if refusal, ok := errors.AsType[*wire.Error](err); ok && refusal.RetryAfterMs > 0 {
			wait := min(maxRefusalWait, time.Duration(refusal.RetryAfterMs)*time.Millisecond)
			r.progress("%v; trying again in %s", err, wait)
			if err = runner.Sleep(ctx, wait); err == nil {
				err = r.addMeeting(ctx)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// measureStep repeats a measurement that misses a limit, so that one stall does not end the run.
func (r *run) measureStep(ctx context.Context) (s step, err error) {
	for range rampSeconds {
		if s, err = r.measureMedia(ctx, time.Second); err != nil || s.Video >= 0.99 && s.Video <= 1.01 {
			break
		}
	}
	for range 2 {
		if s, err = r.measureWindow(ctx); err != nil {
			return s, err
		}
		r.progress("%s", s.formatProgress())
		if limit, _ := s.findLimit(r.result.MaxDelay); limit == "" {
			break
		}
	}
	if lost, reason := r.target.CountLost(); lost > 0 {
		return s, fmt.Errorf("%d sessions were lost (%s)", lost, reason.Error())
	}
	return s, nil
}

func (r *run) measureWindow(ctx context.Context) (step, error) {
	before, err := r.target.ReadUsage(ctx)
	if err != nil {
		return step{}, err
	}
	s, err := r.measureMedia(ctx, r.Duration)
	if err != nil {
		return s, err
	}
	after, err := r.target.ReadUsage(ctx)
	s.ServerCores, s.GeneratorCPU = after.MeasureCPU(before)
	s.OtherCores = after.MeasureOtherWork(before)
	s.RSSBytes, s.ReducesVideo, r.result.Cores = after.RSSBytes, after.ReducesVideo, before.MediaThreads
	return s, err
}

// measureMedia compares the packets that arrive with those that the publishers' clocks call for.
func (r *run) measureMedia(ctx context.Context, d time.Duration) (step, error) {
	for _, p := range r.participants {
		p.takeDelays()
	}
	from := r.readTotals()
	err := runner.Sleep(ctx, d)
	to := r.readTotals()
	var delays quantile.Samples
	for _, p := range r.participants {
		delays = append(delays, p.takeDelays()...)
	}
	n, seconds, ticks := float64(len(r.participants)), to.at.Sub(from.at).Seconds(), to.ticks-from.ticks
	sentSeconds := float64(max(1, ticks-(to.skipped-from.skipped))) / float64(len(r.workers)) * phaseInterval.Seconds()
	audio, video := float64(to.Audio-from.Audio), float64(to.Video-from.Video)
	audioRate := speakers * (meetingSize - 1.0) / meetingSize / audioInterval.Seconds()
	videoRate := float64(framesPerSecond * (videoLayers[len(videoLayers)-1].packets + (meetingSize-2)*videoLayers[0].packets))
	return step{
		Participants: len(r.participants), PacketsPerSecond: (audio + video) / seconds, BitsPerSecond: 8 * float64(to.Bytes-from.Bytes) / seconds,
		Audio: audio / (n * audioRate * sentSeconds), Video: video / (n * videoRate * sentSeconds), DelayP50: delays.At(0.5), DelayP99: delays.At(0.99),
		GeneratorLoad: sentSeconds / seconds, GeneratorLate: float64(to.late-from.late) / float64(max(1, ticks)), GeneratorDrops: to.Dropped - from.Dropped,
	}, err
}
