package place

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"strings"

	"github.com/minio/minio-go/v7"

	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/internal/net/s3client"
)

// Bucket is a prefix in a bucket of an S3-compatible store.
type Bucket struct {
	store        *minio.Client
	name, prefix string
	location     s3client.Location
}

// maxAttempts is the number of attempts of a request. After that, the next backup repeats it.
const maxAttempts = 3

// NewBucket returns the destination at https://HOST/BUCKET/PREFIX, with ?region=REGION if the store
// does not report it. key is ID:SECRET. A nil transport selects one that honors HTTPS_PROXY.
func NewBucket(at, key string, transport http.RoundTripper) (*Bucket, error) {
	location, err := s3client.Open(s3client.Config{URL: at, Credentials: key, MaxAttempts: maxAttempts, Transport: transport})
	if err != nil {
		return nil, fmt.Errorf("place: %w", err)
	}
	return &Bucket{location.Client, location.Bucket, location.Prefix, location}, nil
}

func (b *Bucket) key(name string) string { return path.Join(b.prefix, name) }

// Put implements destination.Place.
func (b *Bucket) Put(ctx context.Context, name string, from *os.File) error {
	info, err := from.Stat()
	if err != nil {
		return fmt.Errorf("place: %w", err)
	}
	// Object Lock requires a checksum, and Content-MD5 is the one that all stores understand.
	options := minio.PutObjectOptions{ContentType: "application/octet-stream", NumThreads: 1, SendContentMd5: true}
	options.DisableContentSha256 = info.Size() == 0 // over HTTP, a signed empty body would lack Content-Length
	if _, err := b.store.PutObject(ctx, b.name, b.key(name), from, info.Size(), options); err != nil {
		// S3 has no quotas, so each compatible store has its own code.
		if r := minio.ToErrorResponse(err); r.StatusCode == http.StatusInsufficientStorage || strings.Contains(r.Code, "QuotaExceeded") {
			err = fmt.Errorf("%w: %w", destination.ErrFull, err)
		}
		return fmt.Errorf("place: put %s: %w", name, err)
	}
	return nil
}

// Get implements destination.Place.
func (b *Bucket) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	o, err := b.store.GetObject(ctx, b.name, b.key(name), minio.GetObjectOptions{})
	if err == nil {
		_, err = o.Stat() // it has asked for nothing yet
	}
	if err != nil {
		return nil, fmt.Errorf("place: get %s: %w", name, err)
	}
	return o, nil
}

// List implements destination.Place.
func (b *Bucket) List(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // ends what fills the channel
	prefix := ""
	if b.prefix != "" {
		prefix = b.prefix + "/"
	}
	var out []string
	for o := range b.store.ListObjects(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix}) {
		if o.Err != nil {
			return nil, fmt.Errorf("place: list: %w", o.Err)
		}
		out = append(out, strings.TrimPrefix(o.Key, prefix))
	}
	if err := ctx.Err(); err != nil { // the list may be incomplete
		return nil, fmt.Errorf("place: list: %w", err)
	}
	return out, nil
}

// Remove implements destination.Place.
func (b *Bucket) Remove(ctx context.Context, name string) error {
	if err := b.location.RemoveObject(ctx, b.key(name)); err != nil {
		return fmt.Errorf("place: remove %s: %w", name, err)
	}
	return nil
}
