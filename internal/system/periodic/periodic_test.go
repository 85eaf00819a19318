package periodic_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/system/periodic"
)

func TestJobSurvivesFailuresAndRecordsSuccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		start, failures := time.Now().Unix(), 0
		var runs, successes []int64
		job := &periodic.Job{Name: "test", FirstDelay: time.Second, Interval: time.Minute, OnError: func(error) { failures++ }}
		job.Do = func(context.Context) error {
			runs, successes = append(runs, time.Now().Unix()-start), append(successes, job.LastSuccess())
			switch len(runs) {
			case 2:
				return nil
			case 4:
				cancel()
			}
			return errors.New("failed")
		}
		if err := job.Run(ctx); err != nil {
			t.Error(err)
		}
		if !slices.Equal(runs, []int64{1, 61, 121, 181}) || !slices.Equal(successes, []int64{0, 0, start + 61, start + 61}) {
			t.Errorf("runs at %v saw the last successes %v", runs, successes)
		}
		if failures != 2 {
			t.Errorf("%d failures reported, want the two before the cancellation", failures)
		}
	})
}

func TestFirstRunWaitsForInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
		defer cancel()
		want, runs := time.Now().Add(time.Minute).Unix(), 0
		job := &periodic.Job{Interval: time.Minute, Do: func(context.Context) error { runs++; return nil }}
		if err := job.Run(ctx); err != nil || runs != 1 || job.LastSuccess() != want {
			t.Errorf("%d runs, last success %d, error %v; want one at %d", runs, job.LastSuccess(), err, want)
		}
	})
}
