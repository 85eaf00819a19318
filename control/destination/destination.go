// Package destination puts deadlines on the operations of a backup destination.
//
// Call [WithDeadlines]. An operation returns at its deadline even if the destination ignores its
// context, as a hung network file system does. Such an operation keeps a goroutine until it ends,
// and later ones wait for it within their own deadlines.
package destination

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"
)

const (
	// DefaultTimeout is the usual limit of one request, and of a pause in a download.
	DefaultTimeout = 10 * time.Minute
	// minBytesPerSecond is the slowest transfer that is waited for.
	minBytesPerSecond = 100 << 10
)

// Place is a directory or a bucket that keeps backups.
type Place interface {
	// Put stores the content of a file, whole or not at all.
	Put(ctx context.Context, name string, from *os.File) error
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	// List returns the names of all entries, in any order.
	List(ctx context.Context) ([]string, error)
	// ListSizes is List with the size of each entry in bytes.
	ListSizes(ctx context.Context) (map[string]int64, error)
	Remove(ctx context.Context, name string) error
}

// TransferTime returns the time that is allowed for a transfer, in addition to the timeout.
func TransferTime(bytes int64) time.Duration {
	return time.Duration(bytes/minBytesPerSecond) * time.Second
}

// WithDeadlines returns a Place whose operations fail after the timeout. An upload also gets its
// TransferTime.
func WithDeadlines(place Place, timeout time.Duration) Place {
	return &timedPlace{place: place, timeout: timeout, busy: make(chan struct{}, 1)}
}

type timedPlace struct {
	place   Place
	timeout time.Duration
	busy    chan struct{} // holds an element while an operation runs
	source  *Source       // may be nil
}

// await runs an operation and waits for its result until the timeout.
func await[T any](ctx context.Context, p *timedPlace, step string, timeout time.Duration, operation func(context.Context) (T, error)) (none T, _ error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("no response within %v: %w", timeout, context.DeadlineExceeded))
	defer cancel()
	if p.source.IsStalled() {
		return none, fmt.Errorf("%s: %w", step, ErrStalled)
	} else if p.source != nil {
		var stop func()
		ctx, stop = p.source.watch(ctx)
		defer stop()
	}
	select {
	case p.busy <- struct{}{}:
	case <-ctx.Done():
		return none, fmt.Errorf("%s: %w", step, context.Cause(ctx))
	}
	var value T
	done := make(chan error, 1)
	go func() {
		var err error
		value, err = operation(ctx)
		<-p.busy
		done <- err
	}()
	select {
	case err := <-done:
		if err == nil || ctx.Err() == nil {
			return value, err
		}
	case <-ctx.Done():
	}
	return none, fmt.Errorf("%s: %w", step, context.Cause(ctx))
}

// Put implements Place.
func (p *timedPlace) Put(ctx context.Context, name string, from *os.File) error {
	info, err := from.Stat()
	if err != nil {
		return err
	}
	_, err = await(ctx, p, "upload "+name, p.timeout+TransferTime(info.Size()), func(ctx context.Context) (any, error) {
		return nil, p.place.Put(ctx, name, from)
	})
	return err
}

// List implements Place.
func (p *timedPlace) List(ctx context.Context) ([]string, error) {
	return await(ctx, p, "list backups", p.timeout, p.place.List)
}

// Remove implements Place.
func (p *timedPlace) Remove(ctx context.Context, name string) error {
	_, err := await(ctx, p, "remove "+name, p.timeout, func(ctx context.Context) (any, error) { return nil, p.place.Remove(ctx, name) })
	return err
}

// Get implements Place. The timeout applies to each Read.
func (p *timedPlace) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	d := &download{place: p, step: "download " + name}
	d.ctx, d.cancel = context.WithCancel(ctx)
	var err error
	if d.body, err = await(ctx, p, d.step, p.timeout, func(context.Context) (io.ReadCloser, error) { return p.place.Get(d.ctx, name) }); err != nil {
		d.cancel()
		return nil, err
	}
	return d, nil
}

// download is the body of a Get.
type download struct {
	place  *timedPlace
	step   string
	ctx    context.Context
	cancel context.CancelFunc
	body   io.ReadCloser
	buffer []byte // an abandoned Read must not write to the caller's
	err    error
}

// Read implements io.Reader.
func (d *download) Read(p []byte) (n int, _ error) {
	if d.err != nil {
		return 0, d.err
	}
	if len(d.buffer) < len(p) {
		d.buffer = make([]byte, len(p))
	}
	buffer := d.buffer[:len(p)]
	n, d.err = await(d.ctx, d.place, d.step, d.place.timeout, func(context.Context) (int, error) { return d.body.Read(buffer) })
	return copy(p, buffer[:n]), d.err
}

// Close implements io.Closer. It does not wait, because closing blocks during an abandoned Read.
func (d *download) Close() error {
	d.cancel()
	go func() { _ = d.body.Close() }() // the file was only read
	return nil
}
