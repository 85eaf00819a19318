package e2ee

import (
	"fmt"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/quantile"
	"github.com/sotto-edge/sotto/bench/internal/report"
)

const targetLargeGroupSeconds = 2

// largeGroupResult is the object that --json prints with --large-group.
type largeGroupResult struct {
	Bench   string       `json:"bench"`
	Machine proc.Machine `json:"machine"`
	Members int          `json:"members"`

	FormSeconds float64 `json:"form_seconds"` // until the last Welcome
	FormBytes   int64   `json:"form_bytes"`   // to all members, until the tree is filled

	Joins      quantile.Samples `json:"join_seconds"`
	Leaves     quantile.Samples `json:"leave_seconds"`
	JoinBytes  quantile.Samples `json:"join_bytes_per_member"`
	LeaveBytes quantile.Samples `json:"leave_bytes_per_member"`

	SleeperJoinSeconds float64 `json:"join_seconds_with_sleepers"`
	Alarms             int64   `json:"alarms"`
}

func (r *largeGroupResult) listMeasurements() []report.Measurement {
	describeChange := func(name string, seconds, bytes quantile.Samples) report.Measurement {
		return report.Measurement{
			Name: name, Value: fmt.Sprintf("%.2f s", seconds.Max()),
			Target: fmt.Sprintf("%d s", targetLargeGroupSeconds), Missed: seconds.Max() > targetLargeGroupSeconds,
			Detail: fmt.Sprintf("p50 %.2f s; %.1f kB per member, at most %.1f kB", seconds.At(0.5), bytes.At(0.5)/1e3, bytes.Max()/1e3),
		}
	}
	return []report.Measurement{
		{Name: fmt.Sprintf("%d members join", r.Members), Value: fmt.Sprintf("%.1f s", r.FormSeconds), Detail: fmt.Sprintf("%d MB of signaling", r.FormBytes/1e6)},
		describeChange("slowest join", r.Joins, r.JoinBytes),
		describeChange("slowest leave", r.Leaves, r.LeaveBytes),
		{Name: "join with the three oldest asleep", Value: fmt.Sprintf("%.2f s", r.SleeperJoinSeconds)},
		{Name: "alarms", Value: fmt.Sprint(r.Alarms), Target: "0", Missed: r.Alarms > 0},
	}
}

// Text implements report.Result.
func (r *largeGroupResult) Text() string { return report.FormatMeasurements(r.listMeasurements()) }

// Page implements report.Result.
func (r *largeGroupResult) Page() report.Page {
	return report.Page{
		Title:  "sotto bench e2ee --large-group",
		Lead:   fmt.Sprintf("An MLS group of %d members without media. %s, %d cores.", r.Members, r.Machine.CPU, r.Machine.Cores),
		Tables: []report.Table{report.TabulateMeasurements("Targets", r.listMeasurements())},
		Charts: []report.Chart{
			plotSamples("Time until a joiner's first epoch is in use", "join", "s", r.Joins, targetLargeGroupSeconds),
			plotSamples("Time until the epoch after a departure is in use", "leave", "s", r.Leaves, targetLargeGroupSeconds),
		},
	}
}
