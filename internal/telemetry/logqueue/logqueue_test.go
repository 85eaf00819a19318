package logqueue

import (
	"fmt"
	"io"
	"log/slog"
	"regexp"
	"testing"
	"testing/synctest"
	"time"
)

func TestLinesKeepTheirOrderThroughAStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, out := io.Pipe()
		q := new(Queue)
		log := q.WrapLogger(slog.New(slog.NewTextHandler(out, nil)))
		nested, flushNested := Ensure(log.With("for", "turn"))
		nested.Info("first")
		fmt.Fprintln(q.WrapWriter(out), "banner")
		log.Info("last")

		began := time.Now()
		flushNested()
		if q.Flush(); time.Since(began) != flushTimeout {
			t.Errorf("the exit has waited for %s, want %s", time.Since(began), flushTimeout)
		}
		go func() {
			q.Flush()
			_ = out.Close()
		}()
		if text, _ := io.ReadAll(in); !regexp.MustCompile(`msg=first for=turn\nbanner\n.* msg=last\n$`).Match(text) {
			t.Errorf("the log is %q", text)
		}
		log.Info("after the reader has gone")
		if q.Flush(); CountLost(nested) != 1 {
			t.Errorf("%d lines are counted as lost, want 1", CountLost(nested))
		}
	})
}
