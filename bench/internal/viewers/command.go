// Package viewers is `sotto bench broadcast`: it connects viewers to the encrypted viewer link of one
// meeting, and measures the server's cost and the delivery of keys. docs/use/broadcasts.md describes the
// method.
//
// The server is a child process. Nothing is left running when Run returns.
package viewers

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/quantile"
	"github.com/sotto-edge/sotto/bench/internal/report"
	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
)

// Command is `sotto bench broadcast`.
type Command struct {
	Viewers  int           `default:"1000" help:"Number of concurrent viewers."`
	Bitrate  int           `default:"300" help:"Bitrate of the video in kbit/s."`
	Duration time.Duration `default:"20s" placeholder:"D" help:"Length of the measurement once all viewers play (default: 20s)."`
	Rekeys   int           `default:"10" help:"Number of times that a participant joins or leaves afterwards."`

	runner.Flags
}

// Validate checks the flags.
func (c *Command) Validate() error {
	switch {
	case c.Viewers < 1 || c.Viewers > 10_000:
		return errors.New("--viewers must be between 1 and 10000")
	case c.Bitrate < 50 || c.Bitrate > 10_000:
		return errors.New("--bitrate must be between 50 and 10000")
	case c.Duration < 100*time.Millisecond:
		return errors.New("--duration must be at least 100ms")
	case c.Rekeys < 1 || c.Rekeys > 200:
		return errors.New("--rekeys must be between 1 and 200")
	}
	return nil
}

// Run measures and prints the result.
func (c *Command) Run(t terminal.Terminal) error {
	return runner.Run(t, c.Flags, func(ctx context.Context, env runner.Env) (*result, error) { return measure(ctx, c, env) })
}

// result is the object that -json prints. Units are in the names.
type result struct {
	Bench   string       `json:"bench"`
	Machine proc.Machine `json:"machine"`
	Viewers int          `json:"viewers"`
	Bitrate int          `json:"video_kbit_per_second"`

	Decrypting       int     `json:"viewers_decrypting"` // that decrypted audio under the last epoch
	JoinSeconds      float64 `json:"join_all_seconds"`
	CommitsByViewers int     `json:"commits_caused_by_viewers"`

	ServerCores      float64 `json:"server_cores"`
	RSSPerViewer     float64 `json:"rss_bytes_per_viewer"`
	PacketsPerSecond float64 `json:"packets_per_second"`
	Loss             float64 `json:"loss_ratio"`

	KeyDelivery   quantile.Samples `json:"key_delivery_seconds"` // from the join or leave until the last viewer has the key
	Decrypted     int64            `json:"frames_decrypted"`
	Late          int64            `json:"frames_before_their_key"`
	Undecryptable int64            `json:"frames_undecryptable"`
}

func (r *result) listMeasurements() []report.Measurement {
	return []report.Measurement{
		{
			Name: "viewers that decrypt", Value: fmt.Sprint(r.Decrypting), Target: fmt.Sprint(r.Viewers), Missed: r.Decrypting < r.Viewers,
			Detail: fmt.Sprintf("all joined in %.1f s", r.JoinSeconds),
		},
		{Name: "rekeys caused by viewers", Value: fmt.Sprint(r.CommitsByViewers), Target: "0", Missed: r.CommitsByViewers > 0},
		{Name: "server CPU", Value: fmt.Sprintf("%.2f cores", r.ServerCores), Detail: fmt.Sprintf("%.0f packets/s, video at %d kbit/s", r.PacketsPerSecond, r.Bitrate)},
		{Name: "server memory per viewer", Value: report.FormatGrowth(fmt.Sprintf("%.0f kB", r.RSSPerViewer/1e3), r.RSSPerViewer, r.Viewers)},
		{Name: "packet loss", Value: fmt.Sprintf("%.3f %%", 100*r.Loss)},
		{
			Name: "key at the last viewer, p50", Value: fmt.Sprintf("%.0f ms", r.KeyDelivery.At(0.5)*1e3),
			Detail: fmt.Sprintf("after a participant joins or leaves; slowest of %d: %.0f ms", len(r.KeyDelivery), r.KeyDelivery.Max()*1e3),
		},
		{
			Name: "sampled frames undecryptable", Value: fmt.Sprint(r.Undecryptable), Target: "0", Missed: r.Undecryptable > 0,
			Detail: fmt.Sprintf("%d decrypted, of which %d waited for their key", r.Decrypted, r.Late),
		},
	}
}

// Text implements report.Result.
func (r *result) Text() string { return report.FormatMeasurements(r.listMeasurements()) }

// Page implements report.Result.
func (r *result) Page() report.Page {
	return report.Page{
		Title:  "Encrypted broadcast",
		Lead:   fmt.Sprintf("%d viewers of one encrypted viewer link on one node.", r.Viewers),
		Tables: []report.Table{report.TabulateMeasurements("Results", r.listMeasurements())},
	}
}
