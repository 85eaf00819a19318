// Package whiteboard holds the entries of a meeting's whiteboard in the order of their arrival.
package whiteboard

import (
	"slices"
	"sort"

	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	entryOverhead = 512 // bounds the number of small entries
	pageBytes     = 192 << 10
)

type record struct {
	wire.WhiteboardEntry
	position int64
}

// Log is one whiteboard. It is not safe for concurrent use.
type Log struct {
	ID       string
	records  []record
	position int64
	bytes    int
}

// Measure returns the bytes that entries count for.
func Measure(entries ...wire.WhiteboardEntry) (bytes int) {
	for _, e := range entries {
		bytes += entryOverhead + len(e.Text) + len(e.Sealed)
	}
	return bytes
}

// Bytes returns the size of the stored entries.
func (l *Log) Bytes() int { return l.bytes }

// Append adds entries, and deletes those that they replace or repeat. It changes nothing and returns
// false if the log would grow by more than free bytes.
func (l *Log) Append(entries []wire.WhiteboardEntry, free int) bool {
	replaced := map[string][]string{}
	for _, e := range entries {
		replaced[e.Element] = append(append(replaced[e.Element], e.ID), e.Replaces...)
	}
	isReplaced := func(r record) bool { return slices.Contains(replaced[r.Element], r.ID) }
	growth := Measure(entries...)
	for _, r := range l.records {
		if isReplaced(r) {
			growth -= Measure(r.WhiteboardEntry)
		}
	}
	if growth > free {
		return false
	}
	l.records, l.bytes = slices.DeleteFunc(l.records, isReplaced), l.bytes+growth
	for _, e := range entries {
		e.Replaces = nil
		l.position++
		l.records = append(l.records, record{e, l.position})
	}
	return true
}

// ReadPage answers a request for entries.
func (l *Log) ReadPage(q *wire.WhiteboardRead) *wire.WhiteboardReadOK {
	page := &wire.WhiteboardReadOK{Log: l.ID}
	if q.Log == l.ID {
		page.Position = q.After
	}
	first, bytes := sort.Search(len(l.records), func(i int) bool { return l.records[i].position > page.Position }), 0
	for _, r := range l.records[first:] {
		if page.More = q.Peek || bytes >= pageBytes; page.More {
			break
		}
		page.Entries, page.Position = append(page.Entries, r.WhiteboardEntry), r.position
		bytes += Measure(r.WhiteboardEntry)
	}
	return page
}
