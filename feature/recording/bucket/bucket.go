// Package bucket keeps the directories of recordings in an S3-compatible store. Call [Open].
//
// The objects are named PREFIX/DIRECTORY/FILE, so a copy of the prefix is a directory of recordings.
package bucket

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/sotto-edge/sotto/internal/net/s3client"
)

const (
	maxAttempts = 3
	partBytes   = 32 << 20 // of a multipart upload, which has at most 10,000
)

// Bucket is a prefix in a bucket.
type Bucket struct{ s3client.Location }

// File is an object of a directory.
type File struct {
	Name string
	Size int64
}

// Open returns the bucket at https://HOST/BUCKET/PREFIX. credentials is ID:SECRET. It makes no request.
func Open(url, credentials string) (*Bucket, error) {
	location, err := s3client.Open(s3client.Config{URL: url, Credentials: credentials, MaxAttempts: maxAttempts})
	if err != nil {
		return nil, err
	}
	return &Bucket{location}, nil
}

// List returns the files of a directory.
func (b *Bucket) List(ctx context.Context, dir string) (files []File, err error) {
	prefix := path.Join(b.Prefix, dir) + "/"
	for object := range b.Client.ListObjectsIter(ctx, b.Bucket, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		if object.Err != nil {
			return nil, fmt.Errorf("bucket: list %s: %w", dir, object.Err)
		}
		if name := strings.TrimPrefix(object.Key, prefix); filepath.IsLocal(name) && filepath.Base(name) == name {
			files = append(files, File{name, object.Size})
		}
	}
	return files, ctx.Err() // the listing may have ended early
}

// Upload copies the regular files of a local directory that the bucket lacks or has in another size.
func (b *Bucket) Upload(ctx context.Context, dir, source string) error {
	stored, err := b.List(ctx, dir)
	if err != nil {
		return err
	}
	present := map[File]bool{}
	for _, f := range stored {
		present[f] = true
	}
	entries, err := os.ReadDir(source)
	if err != nil {
		return err
	}
	for _, e := range entries {
		info, err := e.Info()
		if err == nil && e.Type().IsRegular() && !present[File{e.Name(), info.Size()}] {
			err = b.Put(ctx, dir, e.Name(), filepath.Join(source, e.Name()))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Put copies one local file.
func (b *Bucket) Put(ctx context.Context, dir, name, source string) error {
	options := minio.PutObjectOptions{ContentType: "application/octet-stream", PartSize: partBytes, NumThreads: 1}
	if info, err := os.Stat(source); err == nil {
		options.DisableContentSha256 = info.Size() == 0 // over HTTP, a signed empty body would lack Content-Length
	}
	if _, err := b.Client.FPutObject(ctx, b.Bucket, path.Join(b.Prefix, dir, name), source, options); err != nil {
		return fmt.Errorf("bucket: put %s/%s: %w", dir, name, err)
	}
	return nil
}

// PutBytes stores a file from memory.
func (b *Bucket) PutBytes(ctx context.Context, dir, name string, content []byte) error {
	options := minio.PutObjectOptions{ContentType: "application/octet-stream", DisableMultipart: true, DisableContentSha256: len(content) == 0}
	if _, err := b.Client.PutObject(ctx, b.Bucket, path.Join(b.Prefix, dir, name), bytes.NewReader(content), int64(len(content)), options); err != nil {
		return fmt.Errorf("bucket: put %s/%s: %w", dir, name, err)
	}
	return nil
}

// Get returns a file and the time of its upload, or an error that wraps fs.ErrNotExist.
func (b *Bucket) Get(ctx context.Context, dir, name string) (io.ReadSeekCloser, time.Time, error) {
	object, err := b.Client.GetObject(ctx, b.Bucket, path.Join(b.Prefix, dir, name), minio.GetObjectOptions{})
	var info minio.ObjectInfo
	if err == nil {
		if info, err = object.Stat(); err == nil {
			return object, info.LastModified, nil
		}
		_ = object.Close() // it returns the same error
	}
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		err = fs.ErrNotExist
	}
	return nil, time.Time{}, fmt.Errorf("bucket: get %s/%s: %w", dir, name, err)
}

// Remove removes the files of a directory.
func (b *Bucket) Remove(ctx context.Context, dir string) error {
	return b.RemoveMatching(ctx, dir, func(string) bool { return true })
}

// RemoveMatching removes the files of a directory whose names match.
func (b *Bucket) RemoveMatching(ctx context.Context, dir string, matches func(name string) bool) error {
	files, err := b.List(ctx, dir)
	if err != nil {
		return err
	}
	for _, f := range files {
		if !matches(f.Name) {
			continue
		}
		if err := b.RemoveObject(ctx, path.Join(b.Prefix, dir, f.Name)); err != nil {
			return fmt.Errorf("bucket: remove %s/%s: %w", dir, f.Name, err)
		}
	}
	return nil
}
