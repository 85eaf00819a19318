package blobs

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/minio/minio-go/v7"

	"github.com/sotto-edge/sotto/internal/net/s3client"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

// maxAttempts is low because clients repeat their requests.
const maxAttempts = 2

// Bucket is a Store under a prefix in a bucket of an S3-compatible service.
type Bucket struct {
	s3           minio.Core
	name, prefix string
	location     s3client.Location
}

// NewBucket returns the Store at https://HOST/BUCKET/PREFIX, where the prefix and ?region=REGION are
// optional. key is ID:SECRET. It makes no request.
func NewBucket(address, key string) (*Bucket, error) {
	location, err := s3client.Open(s3client.Config{URL: address, Credentials: key, MaxAttempts: maxAttempts})
	if err != nil {
		return nil, fmt.Errorf("blobs: %w", err)
	}
	return &Bucket{minio.Core{Client: location.Client}, location.Bucket, location.Prefix, location}, nil
}

// Put implements Store.
func (b *Bucket) Put(ctx context.Context, name Name, content io.Reader, size int64) error {
	options := minio.PutObjectOptions{ContentType: "application/octet-stream", DisableMultipart: true}
	if _, err := b.s3.Client.PutObject(ctx, b.name, path.Join(b.prefix, name.Path()), content, size, options); err != nil {
		return fmt.Errorf("blobs: put %s: %w", name, err)
	}
	return nil
}

// Get implements Store.
func (b *Bucket) Get(ctx context.Context, name Name) (io.ReadCloser, int64, error) {
	body, info, _, err := b.s3.GetObject(ctx, b.name, path.Join(b.prefix, name.Path()), minio.GetObjectOptions{})
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		err = fs.ErrNotExist
	}
	if err != nil {
		return nil, 0, fmt.Errorf("blobs: get %s: %w", name, err)
	}
	return body, info.Size, nil
}

// Remove implements Store.
func (b *Bucket) Remove(ctx context.Context, name Name) error {
	return b.removeObject(ctx, path.Join(b.prefix, name.Path()))
}

// RemoveFile implements Store.
func (b *Bucket) RemoveFile(ctx context.Context, file string) error {
	for object := range b.s3.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: path.Join(b.prefix, filePath(file)) + "/", Recursive: true}) {
		if object.Err != nil {
			return fmt.Errorf("blobs: list %s: %w", file, object.Err)
		}
		if err := b.removeObject(ctx, object.Key); err != nil {
			return err
		}
	}
	return ctx.Err() // the listing may have ended early
}

// List implements Store.
func (b *Bucket) List(ctx context.Context, shard string) (map[Name]int64, error) {
	sizes, prefix := map[Name]int64{}, path.Join(b.prefix, shard)+"/"
	for object := range b.s3.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		if object.Err != nil {
			return nil, fmt.Errorf("blobs: list %s: %w", prefix, object.Err)
		}
		sizes[parsePath(shard+"/"+strings.TrimPrefix(object.Key, prefix))] = object.Size
	}
	return sizes, ctx.Err() // the listing may have ended early
}

// Track reports the bucket as an outside service, under its configuration key.
func (b *Bucket) Track(set *dependency.Set, key string) { b.location.Track(set, key) }

func (b *Bucket) removeObject(ctx context.Context, key string) error {
	if err := b.location.RemoveObject(ctx, key); err != nil {
		return fmt.Errorf("blobs: remove %s: %w", key, err)
	}
	return nil
}
