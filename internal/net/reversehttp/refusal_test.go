package reversehttp

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestRefusalsAreLoggedOnceAMinuteAndExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var refusals Refusals
		var log strings.Builder
		cause := errors.New("too old")
		for range 45 {
			refusals.Record("198.18.0.1:1", cause, slog.New(slog.NewTextHandler(&log, nil)))
			time.Sleep(2 * time.Second)
		}
		if lines := strings.Count(log.String(), "too old"); lines != 2 || !errors.Is(refusals.FindRecent(), cause) {
			t.Errorf("%d lines in 90 s, and the cause %v", lines, refusals.FindRecent())
		}
		time.Sleep(time.Minute)
		if err := refusals.FindRecent(); err != nil {
			t.Errorf("the refusal outlasts the process: %v", err)
		}
	})
}
