package place

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// Bucket is a folder in a bucket of an S3-compatible store.
type Bucket struct {
	store        *minio.Client
	name, folder string
}

// tries is how often a request is made: what fails then waits for the next backup.
const tries = 3

// NewBucket returns the folder that a URL names: https://host/bucket/folder, with ?region=… where the store does not say it. key is the
// id and the secret of who may write there, with a colon between. A nil transport is the library's own.
func NewBucket(at, key string, transport http.RoundTripper) (*Bucket, error) {
	u, err := url.Parse(at)
	if err != nil {
		return nil, fmt.Errorf("place: %w", err)
	}
	id, secret, ok := strings.Cut(strings.TrimSpace(key), ":")
	if !ok || id == "" || secret == "" {
		return nil, errors.New("place: credentials: want ID:SECRET")
	}
	bucket, folder, _ := strings.Cut(strings.Trim(u.Path, "/"), "/")
	if bucket == "" {
		return nil, fmt.Errorf("place: %s: want https://host/bucket or https://host/bucket/prefix", at)
	}
	store, err := minio.New(u.Host, &minio.Options{
		Creds: credentials.NewStaticV4(id, secret, ""), Secure: u.Scheme == "https", Region: u.Query().Get("region"), Transport: transport, MaxRetries: tries,
	})
	if err != nil {
		return nil, fmt.Errorf("place: %w", err)
	}
	return &Bucket{store, bucket, folder}, nil
}

func (b *Bucket) key(name string) string { return path.Join(b.folder, name) }

// Put implements regular.Place.
func (b *Bucket) Put(ctx context.Context, name string, from *os.File) error {
	info, err := from.Stat()
	if err != nil {
		return fmt.Errorf("place: %w", err)
	}
	// Object Lock requires a checksum, and Content-MD5 is the one that all stores understand.
	options := minio.PutObjectOptions{ContentType: "application/octet-stream", NumThreads: 1, SendContentMd5: true}
	if _, err := b.store.PutObject(ctx, b.name, b.key(name), from, info.Size(), options); err != nil {
		return fmt.Errorf("place: put %s: %w", name, err)
	}
	return nil
}

// Get implements regular.Place.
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

// List implements regular.Place.
func (b *Bucket) List(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // ends what fills the channel
	prefix := ""
	if b.folder != "" {
		prefix = b.folder + "/"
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

// Remove implements regular.Place.
func (b *Bucket) Remove(ctx context.Context, name string) error {
	if err := b.store.RemoveObject(ctx, b.name, b.key(name), minio.RemoveObjectOptions{}); err != nil {
		return fmt.Errorf("place: remove %s: %w", name, err)
	}
	return nil
}
