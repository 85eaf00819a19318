package run

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestBackoffWithoutSteady(t *testing.T) {
	b := Backoff{Shortest: time.Second, Longest: 16 * time.Second}
	for range 4 {
		b.Next(time.Hour)
	}
	if wait := b.Next(time.Hour); wait < 8*time.Second {
		t.Errorf("fifth wait: %v", wait)
	}
	b.Reset()
	if wait := b.Next(0); wait >= 1500*time.Millisecond {
		t.Errorf("after Reset: %v", wait)
	}
}

func TestSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		if !Sleep(ctx, 2*time.Second) || time.Since(start) != 2*time.Second {
			t.Errorf("the full sleep ended after %v", time.Since(start))
		}
		if Sleep(ctx, time.Hour) || time.Since(start) != 3*time.Second {
			t.Errorf("the interrupted sleep ended after %v", time.Since(start))
		}
	})
}
