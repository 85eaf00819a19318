//go:build linux

package chaostest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// attemptTimeout is above recoveryLimit, so that the test does not rescue a request that hangs.
	attemptTimeout = time.Minute
	// An attempt that takes longer than stallLimit counts as an outage until it ends.
	stallLimit = 3 * time.Second
)

// A function is something that users do, which the test repeats throughout.
type function struct {
	name     string
	interval time.Duration // between attempts
	use      func(context.Context) error
	attempts journal[attempt]
}

type attempt struct {
	start, end time.Time
	err        error
}

func (a attempt) isOutage() bool { return a.err != nil || a.end.Sub(a.start) > stallLimit }

// A journal is a list that is safe for concurrent use.
type journal[T any] struct {
	mu      sync.Mutex
	entries []T
}

func (j *journal[T]) add(entry T) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.entries = append(j.entries, entry)
}

func (j *journal[T]) list() []T {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.entries)
}

// startTask runs f until stop is called or the test ends.
func startTask(t *testing.T, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var task sync.WaitGroup
	task.Go(func() { f(ctx) })
	t.Cleanup(task.Wait)
	return func() { cancel(); task.Wait() }
}

func (f *function) repeat(ctx context.Context) {
	for run.Sleep(ctx, f.interval) {
		bounded, cancel := context.WithTimeout(ctx, attemptTimeout)
		start := time.Now()
		err := f.use(bounded)
		cancel()
		f.attempts.add(attempt{start, time.Now(), err})
	}
}

// checkWorking returns an error unless the last attempt began after a time and succeeded.
func (f *function) checkWorking(since time.Time) error {
	attempts := f.attempts.list()
	if len(attempts) == 0 || attempts[len(attempts)-1].start.Before(since) {
		return errors.New("no attempt has ended")
	}
	return attempts[len(attempts)-1].err
}

// measureRecovery returns the time from a fault to the success that ended the function's last outage,
// and the last error. It is 0 if no attempt between from and until failed or stalled.
func measureRecovery(attempts []attempt, from, until time.Time) (recovery time.Duration, cause error) {
	failing := false
	for _, a := range attempts {
		if a.end.Before(from) || a.start.After(until) && !failing {
			continue
		}
		if a.err != nil {
			cause = a.err
		}
		if failing || a.isOutage() {
			recovery = a.end.Sub(from)
		}
		failing = a.err != nil
	}
	return recovery, cause
}

// formatOutages lists the attempts that failed or stalled.
func formatOutages(functions []*function) string {
	var lines []string
	for _, f := range functions {
		for _, a := range f.attempts.list() {
			if a.isOutage() {
				lines = append(lines, fmt.Sprintf("%s %s, %.1f s: %v\n", a.start.Format("15:04:05.0"), f.name, a.end.Sub(a.start).Seconds(), a.err))
			}
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

func TestMeasureRecovery(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	good := func(start, end int64) attempt { return attempt{at(start), at(end), nil} }
	bad := func(start, end int64) attempt { return attempt{at(start), at(end), errors.ErrUnsupported} }
	for name, tt := range map[string]struct {
		attempts []attempt
		seconds  float64
	}{
		"failures outside the fault": {[]attempt{bad(-3, -2), good(1, 2), bad(40, 41), good(42, 43)}, 0},
		"stalled":                    {[]attempt{good(-1, 20), good(21, 22)}, 20},
		"second outage":              {[]attempt{bad(1, 2), good(3, 4), bad(30, 31), good(32, 33)}, 33},
		"only after the repair":      {[]attempt{bad(1, 2), bad(40, 41), good(42, 43), good(44, 45)}, 43},
	} {
		if got, _ := measureRecovery(tt.attempts, at(0), at(35)); got.Seconds() != tt.seconds {
			t.Errorf("%s: got %v, want %v s", name, got, tt.seconds)
		}
	}
}

// checkExactlyOnce reports acknowledged items that were not found, and any that were found twice.
func checkExactlyOnce(t *testing.T, what string, acknowledged, found []string) {
	t.Helper()
	counts := map[string]int{}
	for _, item := range found {
		if counts[item]++; counts[item] == 2 {
			t.Errorf("%s: %s is doubled", what, item)
		}
	}
	lost := slices.DeleteFunc(slices.Clone(acknowledged), func(item string) bool { return counts[item] > 0 })
	if len(lost) > 0 || len(acknowledged) == 0 {
		t.Errorf("%s: %d of %d acknowledged are lost: %v", what, len(lost), len(acknowledged), lost)
	}
}
