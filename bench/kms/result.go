package kms

import (
	"fmt"
	"strconv"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/report"
)

// Result is what -json prints. Units are in the names.
type Result struct {
	Bench   string       `json:"bench"`
	Machine proc.Machine `json:"machine"`
	Clients int          `json:"clients"`
	Suite   string       `json:"suite"`
	Engines []Engine     `json:"engines"`
}

// Engine is a key service on one database.
type Engine struct {
	Engine string `json:"engine"` // sqlite or postgresql
	Loads  []Load `json:"loads"`
	RSS    int64  `json:"rss_bytes"` // with all sessions open
}

// The kinds of requests, in the order in which they are measured.
const (
	Handshake = "handshake" // open a channel, prove who one is, and go
	Create    = "create"    // make a key for a space
	Read      = "read"      // fetch the key of a space
)

// Load is one kind of request.
type Load struct {
	Request               string  `json:"request"`
	Requests              int     `json:"requests"`
	Unavailable           int     `json:"unavailable"` // that the service asked to try again: the disk was too slow
	PerSecond             float64 `json:"requests_per_second"`
	LatencyP50            float64 `json:"latency_seconds_p50"`
	LatencyP99            float64 `json:"latency_seconds_p99"`
	ServerCPUNSPerRequest float64 `json:"server_cpu_ns_per_request"`
	OthersCPURatio        float64 `json:"others_cpu_ratio"` // of one core: the clients, and what else ran on the machine
}

// Page is the report.
func (r *Result) Page() report.Page {
	p := report.Page{
		Title: "sotto bench kms",
		Lead: fmt.Sprintf("%d clients with one outstanding request each, cipher suite %s. %s, %d cores, Linux %s.", r.Clients, r.Suite, r.Machine.CPU,
			r.Machine.Cores, r.Machine.Kernel),
		Notes: []string{
			"Every request waits until its audit record is on disk; concurrent requests share a transaction.",
			"The clients run on the same machine and use as much CPU as the service, or more during handshakes.",
		},
	}
	speed := report.Chart{Title: "Requests per second", Y: "1/s", Labels: []string{Handshake, Create, Read}}
	late := report.Chart{Title: "Latency, p99", Y: "ms", Labels: speed.Labels}
	t := report.Table{Title: "Requests", Head: []string{"", "per second", "latency p50", "latency p99", "server CPU"}}
	for _, e := range r.Engines {
		fast, slow := report.Series{Name: e.Engine}, report.Series{Name: e.Engine}
		for i, l := range e.Loads {
			t.Rows = append(t.Rows, []report.Cell{
				{Text: l.Request, Small: e.Engine},
				{Text: strconv.FormatFloat(l.PerSecond, 'f', 0, 64)},
				{Text: milliseconds(l.LatencyP50)},
				{Text: milliseconds(l.LatencyP99)},
				{Text: fmt.Sprintf("%.0f µs", l.ServerCPUNSPerRequest/1e3)},
			})
			fast.Points = append(fast.Points, report.Point{X: float64(i), Y: l.PerSecond})
			slow.Points = append(slow.Points, report.Point{X: float64(i), Y: l.LatencyP99 * 1e3})
		}
		speed.Series, late.Series = append(speed.Series, fast), append(late.Series, slow)
	}
	p.Tables, p.Charts = []report.Table{t}, []report.Chart{speed, late}
	return p
}
