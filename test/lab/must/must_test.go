package must

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// recorder notes the failure instead of ending the test.
type recorder struct {
	*testing.T
	failure string
}

func (r *recorder) Fatal(args ...any) { r.failure = fmt.Sprint(args...) }

func TestFailures(t *testing.T) {
	broken := errors.New("broken")
	for name, c := range map[string]struct {
		step func(T)
		want string
	}{
		"no error":           {func(t T) { Succeed(t, nil, nil) }, ""},
		"second error":       {func(t T) { Succeed(t, nil, broken) }, "broken"},
		"failed call":        {func(t T) { Get(0, broken)(t) }, "broken"},
		"true condition":     {func(t T) { WaitFor(t, "a reply", func() bool { return true }) }, ""},
		"false condition":    {func(t T) { WaitFor(t, "a reply", func() bool { return false }) }, "still waiting for a reply"},
		"persistent failure": {func(t T) { Eventually(t, func() error { return broken }) }, "broken"},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := &recorder{T: t}
			if c.step(r); !strings.HasSuffix(r.failure, c.want) || (r.failure == "") != (c.want == "") {
				t.Errorf("%s: got the failure %q, want %q", name, r.failure, c.want)
			}
		})
	}
}

func TestPollKeepsTheErrorBeforeTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		refused, attempts := errors.New("refused"), 0
		err := Poll(ctx, func() error {
			if attempts++; attempts < 3 {
				return refused
			}
			<-ctx.Done()
			return ctx.Err()
		})
		if !errors.Is(err, refused) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	})
}
