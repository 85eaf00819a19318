package regular

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/control/destination"
)

const (
	minRequestTimeout = 5 * time.Second
	// stepTimeout limits a snapshot, a test restore and a pruning, apart from their transfer time.
	stepTimeout = time.Hour
)

// requestTimeout returns the limit of one request to the destination.
func (c Config) requestTimeout() time.Duration {
	return min(max(c.Every, minRequestTimeout), destination.DefaultTimeout)
}

// runStep runs a step that handles about the given number of bytes, under a deadline.
func runStep(ctx context.Context, name string, bytes int64, step func(context.Context) error) error {
	timeout := stepTimeout + destination.TransferTime(bytes)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := step(ctx)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("%s did not finish within %v: %w", name, timeout, err)
	}
	return err
}
