// Package logring keeps the most recent log records of a node's processes in memory, for readers
// who have no access to the machine.
//
// Call [Ring.Attach], and read the records with [Ring.Search].
//
// Guarantees:
//   - Memory is bounded. A busy process does not displace the records of another, nor do records of
//     the level info displace warnings and errors.
//   - Records are redacted before they are kept, so a search cannot probe for a secret.
//   - Debug records and entries of the activity log, which needs another permission, are not kept.
package logring

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// Appliance is the process of the records that name no other.
	Appliance = "appliance"
	// capacity is the number of records for each process and level.
	capacity = 500
	maxRings = 32
)

// LogRecord is a redacted log record.
type LogRecord struct {
	At      time.Time `json:"at"`
	Level   string    `json:"level" enum:"info,warn,error"`
	Process string    `json:"process"`
	Message string    `json:"message"`
	Details string    `json:"details,omitempty" doc:"The attributes, as key=value."`
	Node    string    `json:"node"`
}

// Query selects records.
type Query struct {
	Level   string    `query:"level" enum:"info,warn,error" doc:"Lowest level."`
	Process string    `query:"process" maxLength:"32" doc:"appliance, or a service such as kms."`
	Search  string    `query:"search" maxLength:"200" doc:"Substring of the message or the details, in any case."`
	Before  time.Time `query:"before" doc:"Only older records. For the next page, pass the time of the last record."`
	Limit   int       `query:"limit" minimum:"1" maximum:"500" default:"100"`
}

var levels = []string{"info", "warn", "error"}

func (q Query) matches(r LogRecord) bool {
	return slices.Index(levels, r.Level) >= slices.Index(levels, q.Level) && (q.Process == "" || q.Process == r.Process) &&
		(q.Before.IsZero() || r.At.Before(q.Before)) && strings.Contains(strings.ToLower(r.Message+" "+r.Details), strings.ToLower(q.Search))
}

// SelectNewest sorts records, newest first, and returns at most limit of them.
func SelectNewest(records []LogRecord, limit int) []LogRecord {
	slices.SortFunc(records, func(a, b LogRecord) int { return b.At.Compare(a.At) })
	return records[:max(0, min(limit, len(records)))]
}

type ringKey struct{ process, level string }

// Ring holds records. The zero value is empty, and safe for concurrent use.
type Ring struct {
	mu    sync.Mutex
	rings map[ringKey][]LogRecord
}

// Attach returns a logger that writes to log and to the ring.
func (r *Ring) Attach(log *slog.Logger, process string) *slog.Logger {
	return slog.New(slog.NewMultiHandler(log.Handler(), handler{ring: r, process: process}))
}

func (r *Ring) add(record LogRecord) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.rings == nil {
		r.rings = map[ringKey][]LogRecord{}
	}
	key := ringKey{record.Process, record.Level}
	if records, known := r.rings[key]; known || len(r.rings) < maxRings {
		r.rings[key] = append(records[max(0, len(records)-capacity+1):], record)
	}
}

// Search returns the newest records that match, newest first.
func (r *Ring) Search(q Query) (found []LogRecord) {
	r.mu.Lock()
	for _, records := range r.rings {
		found = append(found, records...)
	}
	r.mu.Unlock()
	return SelectNewest(slices.DeleteFunc(found, func(record LogRecord) bool { return !q.matches(record) }), q.Limit)
}

// handler implements slog.Handler. It flattens groups.
type handler struct {
	ring    *Ring
	process string
	attrs   []slog.Attr
}

func (h handler) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }

func (h handler) WithGroup(string) slog.Handler { return h }

func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	h.attrs = slices.Concat(h.attrs, attrs)
	return h
}

func (h handler) Handle(_ context.Context, r slog.Record) error {
	if r.Message == "activity" {
		return nil
	}
	attrs := slices.AppendSeq(slices.Clone(h.attrs), r.Attrs)
	record := LogRecord{At: r.Time.UTC(), Level: "info", Process: h.process, Message: truncate(RedactText(r.Message), maxMessageBytes)}
	if r.Level >= slog.LevelError {
		record.Level = "error"
	} else if r.Level >= slog.LevelWarn {
		record.Level = "warn"
	}
	if i := slices.IndexFunc(attrs, func(a slog.Attr) bool { return a.Key == "process" }); i >= 0 && h.process == Appliance {
		record.Process = attrs[i].Value.String()
		attrs = slices.Delete(attrs, i, i+1)
	}
	if !isRawOutput(r.Message, attrs) {
		record.Details = formatDetails(attrs, record.Process != Appliance)
		h.ring.add(record)
	}
	return nil
}
