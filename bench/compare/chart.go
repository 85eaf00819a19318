package main

import (
	"bytes"
	"fmt"
	"html"
	"slices"
)

// Geometry of the chart, in pixels.
const (
	chartWidth  = 880
	chartMargin = 20
	panelsLeft  = 310
	panelWidth  = 140
	maxBarWidth = 85
	barsTop     = 100
	barPitch    = 30
	lineHeight  = 18
)

// The chart has its own background, because a page's theme can differ from the system's.
const chartStyle = `text{font:14px system-ui,sans-serif;fill:#1c2430}.title{font-size:17px;font-weight:600}.head{font-size:13px;font-weight:600}
.note{font-size:12px;fill:#5c6675}.paper{fill:#fff;stroke:#d1d9e0}.own{fill:#0072b2}.peer{fill:#8b95a3}
@media(prefers-color-scheme:dark){text{fill:#e8ecf1}.note{fill:#9aa5b4}.paper{fill:#14181d;stroke:#3d444d}.own{fill:#56b4e9}}`

type canvas struct{ bytes.Buffer }

func (c *canvas) drawText(x, y int, class, text string) {
	fmt.Fprintf(c, "<text x=\"%d\" y=\"%d\" class=%q>%s</text>\n", x, y, class, html.EscapeString(text))
}

// drawChart returns the README's chart of a load as SVG, or nil if the load has no results. It
// leaves out the earlier release.
func (t *table) drawChart(s scenario) []byte {
	shown := slices.DeleteFunc(t.listMeasured(s), func(server string) bool { return server == release })
	if len(shown) == 0 {
		return nil
	}
	notes, notesTop := t.listChartNotes(s), barsTop+len(shown)*barPitch+lineHeight
	height := notesTop + len(notes)*lineHeight
	var c canvas
	fmt.Fprintf(&c, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" role="img">
<title>CPU, frame delay and memory of each server</title>
<style>%s</style>
<rect class="paper" x="0.5" y="0.5" width="%d" height="%d" rx="6"/>
`, chartWidth, height, chartStyle, chartWidth-1, height-1)
	c.drawText(chartMargin, 34, "title", s.title)
	c.drawText(chartMargin, 54, "note", t.packets(s)+" forwarded packets a second. Shorter bars are better.")
	for i, server := range shown {
		c.drawText(chartMargin, barsTop+i*barPitch+15, "label", t.labelServer(s, server))
	}
	t.drawPanel(&c, panelsLeft, "CPU, µs/packet", s, cpuPerPacket, shown)
	t.drawPanel(&c, panelsLeft+panelWidth, "Delay p50, ms", s, frameCompletion, shown)
	t.drawPanel(&c, panelsLeft+2*panelWidth, "Delay p99, ms", s, slowFrameCompletion, shown)
	t.drawPanel(&c, panelsLeft+3*panelWidth, "Memory, MB", s, memory, shown)
	for i, note := range notes {
		c.drawText(chartMargin, notesTop+i*lineHeight, "note", note)
	}
	c.WriteString("</svg>\n")
	return c.Bytes()
}

// drawPanel draws one bar for each server, on a linear scale from zero.
func (t *table) drawPanel(c *canvas, left int, title string, s scenario, r row, shown []string) {
	c.drawText(left, barsTop-12, "head", title)
	largest := 0.0
	for _, server := range shown {
		largest = max(largest, t.figure(s, r, server).median)
	}
	for i, server := range shown {
		value, top, class := t.figure(s, r, server).median, barsTop+i*barPitch, "peer"
		if value == 0 {
			c.drawText(left, top+15, "note", "not measured")
			continue
		}
		if isThisBuild(server) {
			class = "own"
		}
		width := max(1, maxBarWidth*value/largest)
		fmt.Fprintf(c, "<rect class=%q x=\"%d\" y=\"%d\" width=\"%.1f\" height=\"20\" rx=\"2\"/>\n", class, left, top, width)
		c.drawText(left+int(width)+6, top+15, "value", number(value))
	}
}

func (t *table) listChartNotes(s scenario) []string {
	network := "loopback"
	var notes []string
	if t.privileged {
		network, notes = "veth", []string{"The kernel path needs privileges; sockets need none."}
	}
	if f := t.figure(s, standbyCores, protected); f.n > 0 {
		notes = append(notes, fmt.Sprintf("With a standby, the bars show the meetings' owner. The other two nodes together use %.2f cores.", f.median))
	}
	notes = append(notes, fmt.Sprintf("make compare: medians of %d × %d s over %s. %s, %d cores.", t.runs, t.seconds, network, t.machine.CPU, t.machine.Cores))
	if t.hasWarnings(s) {
		notes = append(notes, suspectNote)
	}
	return notes
}
