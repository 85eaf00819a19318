package s3client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/lifecycle"
)

var errVersionsKept = errors.New("the bucket is versioned, and keeps what Sotto deletes")

// markerTransport notes whether the last deletion has only added a delete marker, which minio-go does
// not report.
type markerTransport struct {
	next        http.RoundTripper
	addedMarker atomic.Bool
}

// RoundTrip implements http.RoundTripper.
func (t *markerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(r)
	if err == nil && r.Method == http.MethodDelete {
		// While versioning is suspended, a marker with the version null replaces the object.
		t.addedMarker.Store(response.Header.Get("X-Amz-Delete-Marker") == "true" && response.Header.Get("X-Amz-Version-Id") != "null")
	}
	return response, err
}

// checkExpiry fails if the object that the last probe has deleted stays in the bucket for good.
func (l Location) checkExpiry(ctx context.Context) error {
	if !l.markers.addedMarker.Load() {
		return nil
	}
	rules, err := l.prober.GetBucketLifecycle(ctx, l.Bucket)
	switch {
	case err == nil && slices.ContainsFunc(rules.Rules, l.expiresVersions):
		return nil
	case err == nil, minio.ToErrorResponse(err).StatusCode == http.StatusNotFound:
		return errVersionsKept
	}
	return fmt.Errorf("the bucket is versioned, and its lifecycle rules cannot be read: %w", err)
}

// expiresVersions reports whether a rule removes every noncurrent version under the prefix.
func (l Location) expiresVersions(r lifecycle.Rule) bool {
	filter, and, expiration := r.RuleFilter, r.RuleFilter.And, r.NoncurrentVersionExpiration
	isSelective := !filter.Tag.IsEmpty() || len(and.Tags) > 0 ||
		max(filter.ObjectSizeLessThan, filter.ObjectSizeGreaterThan, and.ObjectSizeLessThan, and.ObjectSizeGreaterThan) > 0
	return r.Status == "Enabled" && !expiration.IsDaysNull() && expiration.NewerNoncurrentVersions == 0 && !isSelective &&
		strings.HasPrefix(l.Prefix+"/", r.Prefix+filter.Prefix+and.Prefix) // a rule has at most one of them
}
