package turn

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/telemetry/logqueue"
)

// stalledLog accepts no line until resume is closed.
type stalledLog struct {
	resume chan struct{}
	text   strings.Builder
}

func (l *stalledLog) Write(b []byte) (int, error) {
	<-l.resume
	return l.text.Write(b)
}

func startWithStalledLog(t *testing.T) (*savingServer, *stalledLog) {
	log := &stalledLog{resume: make(chan struct{})}
	return startSaving(t, "", false, func(c *Config) { c.Log = slog.New(slog.NewTextHandler(log, nil)) }), log
}

func (s *savingServer) allocateAndRelease(relayedBytes uint64) {
	c := s.findClient(1, 1)
	s.expect(0, c, methodAllocate, defaultLifetime, request{})
	s.table.get(c.fiveTuple).up.addMany(Counters{Bytes: relayedBytes})
	s.expect(0, c, methodRefresh, 0, request{})
}

func TestUsageLogIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, log := startWithStalledLog(t)
		close(log.resume)
		for range 1500 {
			s.allocateAndRelease(1)
		}
		s.allocateAndRelease(1 << 16)
		s.expect(0, s.findClient(1, 1), methodAllocate, defaultLifetime, request{})
		_ = s.End(s.Allocations()[0].ID)
		time.Sleep(time.Second)
		s.allocateAndRelease(2)
		s.stop()
		for part, want := range map[string]int{"up_bytes=1 ": 1000, "up_bytes=2 ": 1, "up_bytes=65536 ": 1, string(endByOperator): 1} {
			if n := strings.Count(log.text.String(), part); n != want {
				t.Errorf("%d lines with %q, want %d", n, part, want)
			}
		}
		if n := s.Stats().Log.UsageOmitted; n != 500 {
			t.Errorf("%d lines are counted as omitted, want 500", n)
		}
	})
}

func TestStalledLogStopsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, log := startWithStalledLog(t)
		s.allocateAndRelease(1 << 20)
		if !isErrorResponse(s.sendRefresh(s.findClient(1, 1))) { // which logs a refusal
			t.Error("a request gets no response")
		}
		synctest.Wait()
		for range logqueue.MaxLines {
			s.log.Info("filler")
		}
		if n := s.Stats().Log.Lost; n != 1 {
			t.Errorf("%d lines are counted as lost, want 1", n)
		}
		s.stop()
		close(log.resume)
		if synctest.Wait(); !strings.Contains(log.text.String(), "up_bytes=1048576 ") {
			t.Error("the line of usage is lost")
		}
	})
}
