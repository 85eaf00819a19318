package lineage

import (
	"context"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/destination"
)

// Index finds the origins of the backups in one directory of a destination. It caches what it reads.
type Index struct {
	place   destination.Place
	headers map[string]Header
}

// NewIndex returns an empty Index.
func NewIndex(place destination.Place) *Index { return &Index{place, map[string]Header{}} }

// FindOrigin returns the origin of a backup, and reports whether it could be read. An incremental backup
// has that of its full one, which saves most requests.
func (x *Index) FindOrigin(ctx context.Context, name backup.Name) (Header, bool) {
	for _, file := range slices.Compact([]string{name.Full().String(), name.String()}) {
		if h, cached := x.headers[file]; cached {
			return h, true
		}
		content, err := x.place.Get(ctx, file)
		if err != nil {
			continue
		}
		h, valid := ReadHeader(content)
		_ = content.Close() // it was only read
		if valid {
			x.headers[file] = h
			return h, true
		}
	}
	return Header{}, false
}

// Span is a line with the times of its backups, newest first. It has at least one.
type Span struct {
	Header
	Times []time.Time
}

// ListSpans groups backups, which must be sorted newest first, by their origin.
func (x *Index) ListSpans(ctx context.Context, names []backup.Name) (spans []Span) {
	for _, name := range names {
		h, known := x.FindOrigin(ctx, name)
		if !known {
			continue
		}
		i := slices.IndexFunc(spans, func(s Span) bool { return s.ID == h.ID && s.Installation == h.Installation })
		if i < 0 {
			i, spans = len(spans), append(spans, Span{Header: h})
		}
		spans[i].Times = append(spans[i].Times, name.Made)
	}
	return spans
}

// Overlaps reports whether each of two lines of one installation has a backup from after the other began.
func (s Span) Overlaps(other Span) bool {
	return s.Installation == other.Installation && s.ID != other.ID && s.lacksBackupOf(other) && other.lacksBackupOf(s)
}

func (s Span) lacksBackupOf(other Span) bool {
	if s.Rewound && slices.ContainsFunc(other.Times, func(t time.Time) bool { return !s.Inherits(t) }) { // nobody chose to give them up
		return true
	}
	t := other.Times[0]
	return s.Began.Before(t) || s.Times[len(s.Times)-1].Before(t) // the clock may have been ahead at the restore
}
