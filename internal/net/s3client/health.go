package s3client

import (
	"context"
	"fmt"
	"net/http"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

const (
	// probeName is fixed, so that an interrupted probe leaves at most one object.
	probeName     = ".sotto-probe"
	probeInterval = 15 * time.Minute
)

// Track reports the bucket as an outside service. key is its configuration key. Any failed request
// starts probes, and only a probe ends a failure, because reads succeed also with a read-only key.
// A versioned bucket that keeps deleted objects for good gets a warning.
func (l Location) Track(set *dependency.Set, key string) {
	expiry := set.Track(dependency.Service{
		Name: "deletion in " + key, Finding: dependency.Warning,
		Remedy: "add a lifecycle rule that expires noncurrent versions, and let the key read the bucket's lifecycle rules",
		Grace:  dependency.NoGrace,
	})
	probe := func(ctx context.Context) error {
		err := l.probe(ctx)
		if err == nil {
			expiry.Record(l.checkExpiry(ctx))
		}
		return err
	}
	l.transport.tracker.Store(set.Track(dependency.Service{
		Name: key, Probe: probe, ProbeInterval: probeInterval,
		Remedy: "check that this node reaches the bucket, and that its key may list, read, write and delete objects",
	}))
}

func (l Location) probe(ctx context.Context) error {
	key := path.Join(l.Prefix, probeName)
	if _, err := l.prober.PutObject(ctx, l.Bucket, key, strings.NewReader("\n"), 1, minio.PutObjectOptions{DisableMultipart: true}); err != nil {
		return fmt.Errorf("write an object: %w", err)
	}
	// The probe of another node may have deleted the object.
	if _, err := l.prober.StatObject(ctx, l.Bucket, key, minio.StatObjectOptions{}); err != nil && minio.ToErrorResponse(err).Code != minio.NoSuchKey {
		return fmt.Errorf("read an object: %w", err)
	}
	if err := removeObject(ctx, l.prober, l.Bucket, key); err != nil {
		return fmt.Errorf("delete an object: %w", err)
	}
	for object := range l.prober.ListObjectsIter(ctx, l.Bucket, minio.ListObjectsOptions{Prefix: key}) {
		if object.Err != nil {
			return fmt.Errorf("list objects: %w", object.Err)
		}
	}
	return ctx.Err() // the listing may have ended early
}

// trackedTransport records the requests that fail.
type trackedTransport struct {
	next    http.RoundTripper
	tracker atomic.Pointer[dependency.Tracker]
}

// RoundTrip implements http.RoundTripper.
func (t *trackedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(r)
	switch {
	case err != nil:
		t.tracker.Load().Record(err)
	case response.StatusCode >= http.StatusBadRequest && (response.StatusCode != http.StatusNotFound || r.Method == http.MethodPut):
		t.tracker.Load().Record(fmt.Errorf("a %s request got status %d", r.Method, response.StatusCode))
	}
	return response, err
}
