package calls

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/feature/sip/ua"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/internal/system/memo"
)

const (
	joinTimeout  = time.Minute
	pollInterval = 100 * time.Millisecond
	// pollsPerScrape spaces the requests for metrics, each of which costs the gateway as much as a set-up.
	pollsPerScrape = 30
	// settleTime lets the prompts that greet a caller end, and the jitter buffers adapt.
	settleTime = 15 * time.Second
)

// run is one execution of the benchmark.
type run struct {
	*Command
	site     *site
	meetings []*meeting
	phones   []*phone
	joins    joinTimes
	result   result
}

func measure(ctx context.Context, c *Command, progress func(string, ...any)) (_ *result, err error) {
	r := &run{Command: c, result: result{Bench: "sip", Machine: proc.Here(), setupResult: setupResult{Rate: c.Rate}}}
	r.result.scenario = scenario{Participants: c.Participants, Cores: c.Cores, Speaker: c.Speaker, NoiseLevel: -c.Noise, Encrypted: !c.Unencrypted}
	memo.Enable() // a host verifies each KeyPackage several times, on the cores that are being measured
	speechCodec := codec.PCMU
	if c.Speaker == speakerHost {
		speechCodec = codec.Opus
	}
	speech, errSpeech := encodeSpeech(speechCodec)
	noise, errNoise := encodeNoise(c.Noise)
	if err := errors.Join(errSpeech, errNoise); err != nil {
		return nil, err
	}
	// Its address is trusted, so that the gateway's responses are not rate-limited.
	agent, err := ua.Listen(ua.Config{Listen: "127.0.0.1:0", Handler: func(*ua.Invite) {}, Trusted: netip.Addr.IsLoopback})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, agent.Close()) }()
	if r.site, err = startSite(ctx, c); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.site.stop()) }()

	defer r.closePhones()
	var media sync.WaitGroup
	defer media.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := r.openMeetings(ctx, &media); err != nil {
		return nil, err
	}
	media.Go(func() { r.exchangePackets(ctx, speech, noise) })
	idle, err := proc.Of(r.site.gateway.PID)
	if err != nil {
		return nil, err
	}
	progress("placing %d calls", c.Calls)
	if err := r.placeCalls(ctx, agent); err != nil {
		return nil, fmt.Errorf("%w\n%s", err, r.site.gateway.Log())
	}
	progress("measuring")
	if err := runner.Sleep(ctx, settleTime); err != nil {
		return nil, err
	}
	return &r.result, r.measureSteadyState(ctx, idle.RSS)
}

// openMeetings joins the hosts and opens the telephones' sockets.
func (r *run) openMeetings(ctx context.Context, tasks *sync.WaitGroup) error {
	for i := range r.Calls / r.Participants {
		m, err := r.openMeeting(ctx, tasks)
		if err != nil {
			return err
		}
		r.meetings = append(r.meetings, m)
		for position := range r.Participants {
			p := &phone{meeting: m, ssrc: uint32(len(r.phones) + 1), phase: (3*i + position) % clockPhases}
			if err := p.openSocket(); err != nil {
				return err
			}
			if r.phones = append(r.phones, p); position == 0 && r.Speaker != speakerHost {
				m.speaker = p
			}
		}
	}
	return nil
}

func (r *run) closePhones() {
	for _, p := range r.phones {
		_ = syscall.Close(p.fd)
	}
}

// placeCalls dials at the given rate, whether or not earlier calls have been answered, and waits until
// all callers are in their meetings.
func (r *run) placeCalls(ctx context.Context, agent *ua.Agent) (err error) {
	interval := time.Duration(float64(time.Second) / r.Rate)
	ctx, cancel := context.WithTimeoutCause(ctx, time.Duration(r.Calls)*interval+joinTimeout, errors.New("timeout waiting for the callers to join"))
	defer cancel()
	before, err := r.takeSample()
	if err != nil {
		return err
	}
	start, failures := time.Now(), make([]error, r.Calls)
	r.result.Answers = make([]float64, r.Calls)
	var dialing sync.WaitGroup
	for i, p := range r.phones {
		due := start.Add(time.Duration(i) * interval)
		if runner.Sleep(ctx, time.Until(due)) != nil {
			break
		}
		dialing.Go(func() {
			_, failures[i] = agent.Dial(ctx, ua.DialOptions{
				URI: "sip:" + p.meeting.code + "@" + r.site.address, From: ua.Identity{User: fmt.Sprintf("+1202555%04d", i)},
				Media: func(ua.Peer) (ua.Negotiator, error) { return p, nil },
			})
			r.result.Answers[i] = time.Since(due).Seconds()
		})
	}
	dialing.Wait()
	for i, err := range failures {
		if refusal, ok := errors.AsType[*ua.StatusError](err); ok && refusal.Status == 503 && refusal.Err == nil {
			failures[i] = nil
			r.result.Refused++
		}
	}
	if i := slices.IndexFunc(failures, func(err error) bool { return err != nil }); i >= 0 {
		return fmt.Errorf("call %d: %w", i+1, failures[i])
	}
	r.result.AnswerP99 = r.result.Answers.At(0.99)
	if err := r.awaitJoins(ctx); err != nil {
		return err
	}
	r.result.SetupSeconds, r.result.SetupRate = time.Since(start).Seconds(), r.measureSetupRate()
	after, err := r.takeSample()
	r.result.SetupCPU, r.result.ServerSetupCPU = (after.gatewayCPU - before.gatewayCPU).Seconds(), (after.serverCPU - before.serverCPU).Seconds()
	return err
}

// measureSetupRate returns the rate at which callers entered their meetings. Counting from the first
// INVITE would add the latency of one set-up, which dominates a short run.
func (r *run) measureSetupRate() float64 {
	r.joins.mu.Lock()
	defer r.joins.mu.Unlock()
	if span := r.joins.last.Sub(r.joins.first); span > 0 {
		return min(r.Rate, float64(r.countAnswered()-1)/span.Seconds())
	}
	return r.Rate
}

// joinTimes are the times at which the first and the latest caller entered a meeting.
type joinTimes struct {
	mu          sync.Mutex
	first, last time.Time
}

func (j *joinTimes) noteJoin() {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.last = time.Now(); j.first.IsZero() {
		j.first = j.last
	}
}

func (r *run) countAnswered() int { return r.Calls - r.result.Refused }

func (r *run) awaitJoins(ctx context.Context) error {
	for poll := 1; ; poll++ {
		if err := runner.Sleep(ctx, pollInterval); err != nil {
			return err
		}
		joined := 0
		for _, m := range r.meetings {
			joined += int(m.joined.Load())
		}
		if joined < r.countAnswered() && poll%pollsPerScrape != 0 {
			continue
		}
		metrics, err := r.site.readMetrics(ctx)
		if err != nil || min(joined, int(metrics["sotto_sip_calls_in_meeting"])) == r.countAnswered() {
			return err
		}
		if left := int(metrics["sotto_sip_calls"]); left < r.countAnswered() {
			return fmt.Errorf("the gateway has hung up %d calls", r.countAnswered()-left)
		}
	}
}

// sample is the state of both processes at one time.
type sample struct {
	at                    time.Time
	gatewayCPU, serverCPU time.Duration
	rss                   int64
}

func (r *run) takeSample() (sample, error) {
	gatewayCPU, errGateway := proc.Ran(r.site.gateway.PID)
	serverCPU, errServer := proc.Ran(r.site.server.PID)
	usage, errUsage := proc.Of(r.site.gateway.PID)
	return sample{time.Now(), gatewayCPU, serverCPU, usage.RSS}, errors.Join(errGateway, errServer, errUsage)
}

func (r *run) measureSteadyState(ctx context.Context, idleRSS int64) error {
	before, err := r.site.readMetrics(ctx)
	if err = errors.Join(err, r.toggleProfile()); err != nil {
		return err
	}
	for _, p := range r.phones {
		p.swapReception(new(reception))
	}
	for _, m := range r.meetings {
		m.heard.Store(0)
	}
	first, err := r.takeSample()
	last, peakRSS := first, first.rss
	for steps, i := int(r.Duration/time.Second), 0; err == nil && i < steps; i++ {
		previous := last
		if err = runner.Sleep(ctx, r.Duration/time.Duration(steps)); err == nil {
			last, err = r.takeSample()
			peakRSS = max(peakRSS, last.rss)
			r.result.CPURatios = append(r.result.CPURatios, float64(last.gatewayCPU-previous.gatewayCPU)/float64(last.at.Sub(previous.at)))
		}
	}
	if err != nil {
		return err
	}
	elapsed, out := last.at.Sub(first.at), &r.result
	r.countFrames(elapsed)
	if err := r.toggleProfile(); err != nil {
		return err
	}
	after, err := r.site.readMetrics(ctx)
	if err != nil {
		return err
	}
	if len(out.delays) == 0 {
		return errors.New("no listener heard its speaker")
	}
	const lateTicks = "sotto_sip_rtp_late_ticks_total"
	out.Calls, out.LateTicks = int(after["sotto_sip_calls_in_meeting"]), int64(after[lateTicks]-before[lateTicks])
	const encoded = "sotto_sip_bridge_frames_encoded_total"
	out.Encoders = (after[encoded] - before[encoded]) / float64(elapsed/codec.FrameDuration)
	const economy = "sotto_sip_economy_mode"
	out.Economy = before[economy]+after[economy] > 0 // a period lasts at least 30 s
	out.Decoders = int(after["sotto_sip_bridge_sources"])
	out.CPURatio, out.ServerCPURatio = float64(last.gatewayCPU-first.gatewayCPU)/float64(elapsed), float64(last.serverCPU-first.serverCPU)/float64(elapsed)
	out.CPURatioPerCall, out.RSSPerCall = out.CPURatio/float64(r.countAnswered()), float64(peakRSS-idleRSS)/float64(r.countAnswered())
	out.DelayP50, out.DelayP99, out.LossRatio = out.delays.At(0.5), out.delays.At(0.99), float64(out.FramesLost)/float64(out.FramesDue)
	return nil
}

// countFrames ends the measurement of the audio. A meeting whose speaker was refused is silent.
func (r *run) countFrames(elapsed time.Duration) {
	out := &r.result
	for _, p := range r.phones {
		if !p.answered.Load() {
			continue
		}
		speaker := p.meeting.speaker
		received, delays := p.swapReception(nil)
		due, lost := received.countFrames(elapsed, speaker == nil || speaker != p && speaker.answered.Load())
		if speaker == p {
			dueAtHost := int64(elapsed/codec.FrameDuration) - stallFrames
			due, lost = due+dueAtHost, lost+max(0, dueAtHost-p.meeting.heard.Load())
		}
		out.FramesDue, out.FramesLost, out.delays = out.FramesDue+due, out.FramesLost+lost, append(out.delays, delays...)
	}
}

func (r *run) toggleProfile() error {
	if r.Profile == "" {
		return nil
	}
	return r.site.gateway.Signal(syscall.SIGUSR2)
}
