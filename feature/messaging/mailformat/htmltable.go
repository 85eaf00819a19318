package mailformat

import (
	"slices"
	"strconv"
	"strings"
)

const (
	maxColumns   = 64
	maxCellBytes = 2000 // a table with a longer cell lays out a page
)

// htmlTable locates the cells of the innermost open table in the output. They are written as running
// text, which suits a table that lays out a page, and are rewritten if they turn out to form a grid.
type htmlTable struct {
	start       int // of the first cell
	cells       []htmlCell
	row, column int             // of the next cell
	freeFrom    [maxColumns]int // the first row of each column that no cell spans
}

type htmlCell struct {
	row, column int
	start, end  int // start is -1 until the cell has text
}

func (w *htmlWriter) applyTableTag(t tag) {
	w.closeLink()
	w.closeStrike()
	switch t.name {
	case "table":
		if t.isEnd {
			w.closeTable()
		} else {
			w.abandonTable()
			w.table = new(htmlTable)
		}
		w.breakLine(2)
	case "tr":
		if w.breakLine(1); w.table != nil && (!t.isEnd || w.table.row == 0) {
			w.table.row, w.table.column = w.table.row+1, 0
		}
	default:
		if w.separator = " | "; w.table != nil && !t.isEnd {
			w.openCell(readSpan(t, "rowspan"), readSpan(t, "colspan"))
		}
	}
}

func readSpan(t tag, name string) int {
	span, _ := strconv.ParseUint(t.attributes[name], 10, 16) // usually absent
	return max(1, int(span))
}

// abandonTable leaves the open table as running text.
func (w *htmlWriter) abandonTable() {
	w.lossy, w.table = w.lossy || w.table != nil, nil
}

func (w *htmlWriter) openCell(rows, columns int) {
	t := w.table
	for t.column < maxColumns && t.freeFrom[t.column] > t.row {
		t.column++
	}
	if t.column == maxColumns {
		w.abandonTable()
		return
	}
	if len(t.cells) == 0 {
		t.start = len(w.out)
	} else {
		t.cells[len(t.cells)-1].end = len(w.out)
	}
	t.cells = append(t.cells, htmlCell{row: t.row, column: t.column, start: -1})
	for end := min(t.column+columns, maxColumns); t.column < end; t.column++ {
		t.freeFrom[t.column] = t.row + rows
	}
	w.lossy = w.lossy || rows > 1 || columns > 1
}

// markText records the offset of the first text in the open cell.
func (t *htmlTable) markText(offset int) {
	if t != nil && len(t.cells) > 0 && t.cells[len(t.cells)-1].start < 0 {
		t.cells[len(t.cells)-1].start = offset
	}
}

// closeTable rewrites a grid as a Markdown table, without the empty rows and columns that serve as margins.
func (w *htmlWriter) closeTable() {
	t := w.table
	if w.table = nil; t == nil || len(t.cells) == 0 {
		return
	}
	t.cells[len(t.cells)-1].end = len(w.out)
	cells := slices.DeleteFunc(t.cells, func(c htmlCell) bool { return c.start < 0 })
	var rows, columns []int
	for _, c := range cells {
		rows, columns = append(rows, c.row), append(columns, c.column)
	}
	slices.Sort(columns)
	if rows, columns = slices.Compact(rows), slices.Compact(columns); len(rows) < 2 || len(columns) < 2 {
		return
	}
	const maxGrowth = 4 // from filling in the cells that the source omits
	if len(rows)*len(columns) > maxGrowth*len(t.cells) || slices.ContainsFunc(cells, func(c htmlCell) bool { return c.end-c.start > maxCellBytes }) {
		w.lossy = true
		return
	}
	grid := make([]string, len(rows)*len(columns))
	for _, c := range cells {
		row, _ := slices.BinarySearch(rows, c.row)
		grid[row*len(columns)+slices.Index(columns, c.column)] = w.formatCell(c)
	}
	grid = slices.Insert(grid, len(columns), slices.Repeat([]string{"---"}, len(columns))...)
	w.out, w.breaks, w.marker, w.structured = w.out[:t.start], 2, "", true
	for row := range slices.Chunk(grid, len(columns)) {
		w.writePrefix()
		w.out, w.breaks = append(w.out, "| "+strings.Join(row, " | ")+" |"...), 1
	}
}

// formatCell returns the text of a cell as one line.
func (w *htmlWriter) formatCell(c htmlCell) string {
	text := strings.ReplaceAll(string(w.out[c.start:c.end]), "\n"+w.formatQuotes(), "\n")
	lines := strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
	return strings.ReplaceAll(strings.Join(lines, " / "), "|", `\|`)
}
