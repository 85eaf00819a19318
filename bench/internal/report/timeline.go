package report

import (
	"fmt"
	"html/template"
	"strings"
)

// Timeline shows one interval for each of several rows on a common time axis.
type Timeline struct {
	Title    string
	X        string  // what the axis shows, with the unit
	From, To float64 // range of the axis
	Zero     string  // name of the event at time 0
	Series   []string
	Rows     []TimelineRow
}

// TimelineRow is one row of a timeline.
type TimelineRow struct {
	Name     string
	Series   int // index into Timeline.Series
	From, To float64
	Label    string    // written to the right of the row
	Ticks    []float64 // times of single events
}

// Sizes of a timeline, in units of its own coordinates.
const (
	rowHeight, barHeight        = 20, 12
	timelineLeft, timelineRight = 130, 80
	timelineTop                 = 24
)

// SVG draws the timeline.
func (t Timeline) SVG() template.HTML {
	axis, end := bounds{t.From, t.To}, timelineTop+len(t.Rows)*rowHeight
	x := func(at float64) float64 {
		return timelineLeft + (min(max(at, t.From), t.To)-t.From)/axis.span()*(wide-timelineLeft-timelineRight)
	}
	escape := template.HTMLEscapeString
	var b strings.Builder
	fmt.Fprintf(&b, `<svg viewBox="0 0 %d %d" role="img" aria-label="%s">`, wide, end+bottom, escape(t.Title))
	for _, at := range axis.marks() {
		fmt.Fprintf(&b, `<path class="grid" d="M%.1f %dV%d"/><text x="%[1]f" y="%[4]d" text-anchor="middle">%s</text>`, x(at), timelineTop, end, end+20, label(at, at))
	}
	for i, row := range t.Rows {
		middle := timelineTop + i*rowHeight + rowHeight/2
		fmt.Fprintf(&b, `<text x="%d" y="%d" text-anchor="end" dy=".35em">%s</text>`, timelineLeft-8, middle, escape(row.Name))
		fmt.Fprintf(&b, `<rect class="s%d bar" x="%.1f" y="%d" width="%.1f" height="%d"/>`, row.Series%colours, x(row.From), middle-barHeight/2, max(1, x(row.To)-x(row.From)), barHeight)
		b.WriteString(`<path class="spread" d="`)
		for _, at := range row.Ticks {
			if at >= t.From && at <= t.To {
				fmt.Fprintf(&b, "M%.1f %dv%d", x(at), middle-barHeight/2, barHeight)
			}
		}
		fmt.Fprintf(&b, `"/><text class="value" x="%d" y="%d" text-anchor="end" dy=".35em">%s</text>`, wide-right, middle, escape(row.Label))
	}
	fmt.Fprintf(&b, `<path class="limit" d="M%.1f %dV%d"/><text class="limit" x="%[1]f" y="%[4]d" text-anchor="middle">%s</text>`, x(0), timelineTop-4, end, timelineTop-9, escape(t.Zero))
	fmt.Fprintf(&b, `<text x="%d" y="%d" text-anchor="end">%s</text></svg>`, wide-timelineRight, end+bottom-4, escape(t.X))
	return template.HTML(b.String())
}

// Legend names the series where there are several.
func (t Timeline) Legend() template.HTML {
	var c Chart
	for _, name := range t.Series {
		c.Series = append(c.Series, Series{Name: name})
	}
	return c.Legend()
}
