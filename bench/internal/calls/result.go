package calls

import (
	"fmt"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/quantile"
	"github.com/sotto-edge/sotto/bench/internal/report"
)

// result is the object that -json prints. Units are in the names, and CPU ratios are of one core.
type result struct {
	Bench    string       `json:"bench"`
	Machine  proc.Machine `json:"machine"`
	Calls    int          `json:"calls"`         // in a meeting at the end
	Decoders int          `json:"decoders"`      // of Opus; the callers of a meeting share them
	Encoders float64      `json:"encoders"`      // of Opus, running on average
	Refused  int          `json:"calls_refused"` // with 503
	Economy  bool         `json:"economy_mode"`  // speech was encoded at a lower quality
	scenario

	CPURatioPerCall float64          `json:"cpu_ratio_per_call"`
	CPURatio        float64          `json:"cpu_ratio"`
	CPURatios       quantile.Samples `json:"cpu_ratios"` // one for each second
	ServerCPURatio  float64          `json:"server_cpu_ratio"`
	RSSPerCall      float64          `json:"rss_bytes_per_call"`

	setupResult

	DelayP50   float64 `json:"added_delay_seconds_p50"`
	DelayP99   float64 `json:"added_delay_seconds_p99"`
	LossRatio  float64 `json:"loss_ratio"`
	FramesDue  int64   `json:"frames_due"`
	FramesLost int64   `json:"frames_lost"`
	LateTicks  int64   `json:"late_ticks"`

	delays quantile.Samples
}

// setupResult describes the placing of the calls.
type setupResult struct {
	Rate           float64          `json:"invites_per_second"`
	SetupRate      float64          `json:"setups_per_second"`
	SetupSeconds   float64          `json:"setup_seconds"`     // from the first INVITE to the last join
	SetupCPU       float64          `json:"setup_cpu_seconds"` // includes the audio of the calls that are up
	ServerSetupCPU float64          `json:"server_setup_cpu_seconds"`
	AnswerP99      float64          `json:"answer_seconds_p99"`
	Answers        quantile.Samples `json:"-"`
}

// scenario repeats the flags.
type scenario struct {
	Participants int    `json:"participants"`
	Cores        int    `json:"gateway_cores"`
	Speaker      string `json:"speaker"`
	NoiseLevel   int    `json:"noise_dbov"`
	Encrypted    bool   `json:"encrypted"`
}

func (r *result) describeCalls() string {
	kind := "encrypted"
	if !r.Encrypted {
		kind = "unencrypted"
	}
	return fmt.Sprintf("G.711 with noise at %d dBov, in %s meetings of %d in which a %s speaks", r.NoiseLevel, kind, r.Participants, r.Speaker)
}

// The targets.
const (
	targetCallsPerCore = 400
	// targetLargeCallsPerCore applies from largeMeeting calls per meeting.
	targetLargeCallsPerCore, largeMeeting = 1000, 30

	targetDelaySeconds = 0.08
	targetRSSPerCall   = 300e3
	targetSetupRate    = 100
	// setupTolerance allows for the time that the last caller takes to join.
	setupTolerance = 0.95
)

func (r *result) listMeasurements() []report.Measurement {
	f, perCore := fmt.Sprintf, float64(targetCallsPerCore)
	if r.Participants >= largeMeeting {
		perCore = targetLargeCallsPerCore
	}
	quality := report.Measurement{Name: "speech quality", Value: "full", Target: "full"}
	if r.Economy {
		quality.Value, quality.Detail, quality.Missed = "reduced", "the gateway was in economy mode, for lack of CPU time", true
	}
	return []report.Measurement{
		{Name: "calls", Value: f("%d", r.Calls), Detail: r.describeCalls()},
		quality,
		{Name: "refused with 503", Value: f("%d", r.Refused), Target: "0", Missed: r.Refused > 0},
		{Name: "Opus encoders", Value: f("%.1f", r.Encoders), Detail: f("and %d decoders", r.Decoders)},
		{
			Name: "gateway CPU per call", Value: f("%.3f %%", 100*r.CPURatioPerCall), Target: f("%.3f %%", 100/perCore),
			Detail: f("%.2f cores in all; the server uses %.2f", r.CPURatio, r.ServerCPURatio), Missed: r.CPURatioPerCall > 1/perCore,
		},
		report.Measurement{
			Name: "gateway memory per call", Value: f("%.0f kB", r.RSSPerCall/1e3), Target: f("%.0f kB", targetRSSPerCall/1e3), Missed: r.RSSPerCall >= targetRSSPerCall,
		}.RequireGrowth(r.RSSPerCall, r.Calls),
		{
			Name: "set-ups per second", Value: f("%.1f", r.SetupRate), Target: f("%g", min(r.Rate, targetSetupRate)),
			Detail: f("%g offered", r.Rate), Missed: r.SetupRate < setupTolerance*min(r.Rate, targetSetupRate),
		},
		{
			Name: "gateway CPU per set-up", Value: f("%.1f ms", 1e3*r.SetupCPU/float64(r.Calls)),
			Detail: f("with the audio meanwhile; the server uses %.1f ms", 1e3*r.ServerSetupCPU/float64(r.Calls)),
		},
		{Name: "answer, p99", Value: f("%.0f ms", r.AnswerP99*1e3), Detail: f("p50 %.0f ms", r.Answers.At(0.5)*1e3)},
		{
			Name: "added delay, p50", Value: f("%.0f ms", r.DelayP50*1e3), Target: f("%.0f ms", targetDelaySeconds*1e3),
			Detail: f("p99 %.0f ms", r.DelayP99*1e3), Missed: r.DelayP50 > targetDelaySeconds,
		},
		{
			Name: "loss", Value: f("%.3f %%", 100*r.LossRatio), Target: "0",
			Detail: f("%d of %d frames; %d late ticks", r.FramesLost, r.FramesDue, r.LateTicks), Missed: r.FramesLost > 0,
		},
	}
}

// Text implements report.Result.
func (r *result) Text() string {
	return report.FormatMeasurements(r.listMeasurements())
}

// Page implements report.Result.
func (r *result) Page() report.Page {
	var percentiles quantile.Samples
	for p := 1; p <= 100; p++ {
		percentiles = append(percentiles, r.delays.At(float64(p)/100))
	}
	delay := plotSamples("Delay from the speaker to a telephone", "percentile", "ms", percentiles, 1e3)
	delay.Limit, delay.LimitName = targetDelaySeconds*1e3, "target for p50"
	return report.Page{
		Title: "sotto bench sip",
		Lead: fmt.Sprintf("%d calls: %s. The gateway has GOMAXPROCS=%d. %s, %d cores, Linux %s.",
			r.Calls, r.describeCalls(), r.Cores, r.Machine.CPU, r.Machine.Cores, r.Machine.Kernel),
		Tables: []report.Table{report.TabulateMeasurements("Targets", r.listMeasurements())},
		Charts: []report.Chart{
			delay,
			plotSamples("Time from INVITE to 200", "call", "ms", r.Answers, 1e3),
			plotSamples("Gateway CPU", "second", "% of a core", r.CPURatios, 100),
		},
		Notes: []string{
			"The delay is from the speaker's packet to a listener's. It excludes the telephones' own packetization and jitter buffers.",
			"A frame is lost if its packet is missing, or if it is silent at a listener. Short losses that the gateway conceals are not counted.",
		},
	}
}

func plotSamples(title, x, y string, samples quantile.Samples, scale float64) report.Chart {
	series := report.Series{Name: "measured"}
	for i, value := range samples {
		series.Points = append(series.Points, report.Point{X: float64(i + 1), Y: value * scale})
	}
	return report.Chart{Title: title, X: x, Y: y, Series: []report.Series{series}}
}
