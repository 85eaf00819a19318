package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/bench/internal/report"
	"github.com/sotto-edge/sotto/bench/internal/target"
	"github.com/sotto-edge/sotto/bench/sfu"
)

// page is the report.
func (t *table) page() report.Page {
	p := report.Page{
		Title: "Sotto compared with other servers",
		Lead: fmt.Sprintf("Medians of %d interleaved runs of %d s per server, each in a separate process, under the same load from the same generator. "+
			"%s, %d cores, Linux %s, %s.", t.runs, t.seconds, t.machine.CPU, t.machine.Cores, t.machine.Kernel, t.machine.Go),
	}
	if len(t.failed) > 0 || slices.ContainsFunc(t.measured(), t.hasWarnings) {
		p.Lead = "Some runs failed or were disturbed (†), so do not rely on these figures; the notes at the end say why. " + p.Lead
	}
	if len(t.measured()) > 0 {
		t.pageMedia(&p)
	}
	t.pageRelay(&p)
	p.Notes = append(p.Notes, "docs/reference/benchmarks.md has the method.")
	p.Notes = append(p.Notes, t.remarks()...)
	return p
}

// pageMedia adds the loads of the media node.
func (t *table) pageMedia(p *report.Page) {
	results := report.Table{Title: "SFU", Head: []string{"load"}}
	for _, server := range t.servers {
		results.Head = append(results.Head, t.nameServer(server))
	}
	for _, s := range t.measured() {
		for _, r := range s.rows {
			results.Rows = append(results.Rows, t.row(s, r))
		}
		for _, r := range s.rows {
			if v, ok := t.ratio(s, r, target.Mediasoup); ok && r.ratio && !t.hasWarnings(s) {
				p.Figures = append(p.Figures, report.Figure{Name: fmt.Sprintf("of mediasoup's CPU: %s", s.title), Value: fmt.Sprintf("%.2f", v), Main: true})
			}
		}
	}
	p.Tables = append(p.Tables, results)
	packets := scenariosWith(t.measured(), "CPU per packet")
	p.Charts = append(p.Charts,
		t.chart("Server CPU per forwarded packet", "µs", packets, 0),
		t.latency(packets))
	if fan := scenariosWith(t.measured(), "memory per receive-only leg"); len(fan) > 0 {
		p.Charts = append(p.Charts, t.chart("Memory per receive-only leg", "kB", fan, 2))
	}
	if idle := slices.IndexFunc(t.measured(), func(s scenario) bool { return s.name == "idle" }); idle >= 0 {
		p.Charts = append(p.Charts, t.chart("CPU of 100 idle connections", "% of a core", t.measured()[idle:idle+1], 0))
	}
	p.Notes = append(p.Notes,
		"CPU is user and system time of the server's process from /proc. Over loopback and veth, a sender's system time includes the receiver's network stack, "+
			"for every server alike. Error bars and small numbers show the minimum and maximum of the runs; in the SFU table, × is a server's value divided by Sotto's.",
		"Sotto runs with all features enabled: transport-wide feedback, RTX, history, layers, pacer, metrics. The other servers use the features that they negotiate. "+
			"Plain pion has pion's default interceptors and a socket for each connection, bare pion none and one socket; Janus has event_loops=2 and ICE-lite.",
		"mediasoup's CPU and memory are those of its workers and Node.js. With E2EE and a standby, Sotto's are those of the meetings' owner.")
}

// scenariosWith are those that have a row of that name.
func scenariosWith(list []scenario, name string) []scenario {
	return slices.DeleteFunc(slices.Clone(list), func(s scenario) bool {
		return !slices.ContainsFunc(s.rows, func(r row) bool { return r.name == name })
	})
}

// row is one of the table.
func (t *table) row(s scenario, r row) []report.Cell {
	cells := []report.Cell{{Text: fmt.Sprintf("%s: %s, %s", s.title, r.name, r.unit), Small: t.packets(s) + " packets/s"}}
	for _, server := range t.servers {
		f := t.figure(s, r, server)
		c := report.Cell{Text: "–"}
		if f.n > 0 {
			c.Text = number(f.median)
		}
		if len(t.collectWarnings(s, server)) > 0 {
			c.Text += " †"
		}
		if f.n > 1 {
			c.Small = fmt.Sprintf("%s to %s", number(f.low), number(f.high))
		}
		if v, ok := t.divideMedians(s, r, server, target.Sotto); ok && server != target.Sotto {
			c.Small = strings.TrimSpace(fmt.Sprintf("%s\n×%.2f", c.Small, v))
		}
		cells = append(cells, c)
	}
	return cells
}

// chart shows one row of several scenarios, server beside server.
func (t *table) chart(title, unit string, list []scenario, row int) report.Chart {
	c := report.Chart{Title: title, Y: unit}
	for _, s := range list {
		c.Labels = append(c.Labels, s.title)
	}
	for _, server := range t.servers {
		line := report.Series{Name: t.nameServer(server)}
		for i, s := range list {
			if f := t.figure(s, s.rows[row], server); f.n > 0 {
				p := report.Point{X: float64(i), Y: f.median}
				if f.n > 1 {
					p.Low, p.High = f.low, f.high
				}
				line.Points = append(line.Points, p)
			}
		}
		c.Series = append(c.Series, line)
	}
	if len(list) == 1 {
		if limit := t.limit(list[0], list[0].rows[row]); limit > 0 {
			c.Limit, c.LimitName = limit, "at most "+number(limit)
		}
	}
	return c
}

// latency charts the p99 of frame completion. In a load without video, each packet is a frame.
func (t *table) latency(list []scenario) report.Chart {
	var own []scenario
	for _, s := range list {
		s.rows = []row{{unit: "ms", value: func(r *sfu.Result) float64 { return cmp.Or(r.FrameCompletionP99, r.LatencyP99) * 1e3 }}}
		own = append(own, s)
	}
	return t.chart("Frame completion, p99", "ms", own, 0)
}
