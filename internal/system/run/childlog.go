package run

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"strings"
	"time"
)

// longestLine is how much of a line of a child is kept together.
const longestLine = 64 << 10

const maxFailureBytes = 500

// logLines passes on what a child writes: lines as slog.JSONHandler makes them as what they were, others, such as the trace of a crash,
// as errors.
type logLines struct {
	log     *slog.Logger
	rest    []byte
	failure string // the last line that reports a fatal error
}

// Write implements io.Writer.
func (l *logLines) Write(p []byte) (int, error) {
	l.rest = append(l.rest, p...)
	for {
		i := bytes.IndexByte(l.rest, '\n')
		if i < 0 && len(l.rest) < longestLine {
			return len(p), nil
		} else if i < 0 {
			i = len(l.rest) - 1
		}
		l.pass(bytes.TrimRight(l.rest[:i+1], "\r\n"))
		l.rest = append(l.rest[:0], l.rest[i+1:]...)
	}
}

// flush passes on what had no end.
func (l *logLines) flush() {
	l.pass(l.rest)
	l.rest = nil
}

func (l *logLines) pass(line []byte) {
	if len(line) == 0 {
		return
	}
	r, ok := parseRecord(line)
	if !ok {
		l.noteFailure(string(line))
		l.log.Error("unstructured child output", "line", string(line))
		return
	}
	if h := l.log.Handler(); h.Enabled(context.Background(), r.Level) {
		_ = h.Handle(context.Background(), r) // as slog.Logger does
	}
}

// noteFailure keeps the line if it is the error that ends a command, or the first line of a crash.
func (l *logLines) noteFailure(line string) {
	if text, ok := strings.CutPrefix(line, "sotto: "); ok || strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ") {
		l.failure = strings.ToValidUTF8(text[:min(len(text), maxFailureBytes)], "")
	}
}

// parseRecord reads a line of slog.JSONHandler. The order of its attributes stays.
func parseRecord(line []byte) (slog.Record, bool) {
	d := json.NewDecoder(bytes.NewReader(line))
	d.UseNumber()
	if t, err := d.Token(); err != nil || t != json.Delim('{') {
		return slog.Record{}, false
	}
	var r slog.Record
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return r, false
		}
		var value any
		if err := d.Decode(&value); err != nil {
			return r, false
		}
		text, _ := value.(string)
		switch name {
		case slog.TimeKey:
			r.Time, err = time.Parse(time.RFC3339Nano, text)
		case slog.LevelKey:
			err = r.Level.UnmarshalText([]byte(text))
		case slog.MessageKey:
			r.Message = text
		default:
			r.AddAttrs(slog.Any(name.(string), value))
		}
		if err != nil {
			return r, false
		}
	}
	return r, r.Message != ""
}
