package destination

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// hungShare ignores contexts and blocks until its channel is closed.
type hungShare chan struct{}

func (h hungShare) Put(context.Context, string, *os.File) error         { <-h; return nil }
func (h hungShare) List(context.Context) ([]string, error)              { <-h; return []string{"a"}, nil }
func (h hungShare) ListSizes(context.Context) (map[string]int64, error) { <-h; return nil, nil }
func (h hungShare) Remove(context.Context, string) error                { <-h; return nil }
func (h hungShare) Get(context.Context, string) (io.ReadCloser, error)  { return io.NopCloser(h), nil }
func (h hungShare) Read([]byte) (int, error)                            { <-h; return 0, io.EOF }

func TestEveryOperationEndsAtItsDeadline(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "backup"))
	if err != nil || file.Truncate(60*minBytesPerSecond) != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for name, c := range map[string]struct {
		want      time.Duration
		operation func(context.Context, Place) error
	}{
		"upload": {2 * time.Minute, func(ctx context.Context, p Place) error { return p.Put(ctx, "a", file) }},
		"list":   {time.Minute, func(ctx context.Context, p Place) error { _, err := p.List(ctx); return err }},
		"remove": {time.Minute, func(ctx context.Context, p Place) error { return p.Remove(ctx, "a") }},
		"download": {time.Minute, func(ctx context.Context, p Place) error {
			body, err := p.Get(ctx, "a")
			if err != nil {
				return err
			}
			_, err = io.ReadAll(body)
			return errors.Join(err, body.Close())
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			share := make(hungShare)
			place := WithDeadlines(share, time.Minute)
			for range 2 { // the second attempt waits for the abandoned first one
				start := time.Now()
				if err := c.operation(t.Context(), place); !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != c.want {
					t.Errorf("%s: %v after %v, want a timeout after %v", name, err, time.Since(start), c.want)
				}
			}
			close(share)
			if err := c.operation(t.Context(), place); err != nil {
				t.Errorf("%s after the share has recovered: %v", name, err)
			}
		})
	}
}
