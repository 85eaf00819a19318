package place

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/minio/minio-go/v7"
)

// ListSizes is List with the size of each entry in bytes.
func (f Folder) ListSizes(ctx context.Context) (map[string]int64, error) {
	names, err := f.List(ctx)
	sizes := make(map[string]int64, len(names))
	for _, name := range names {
		if info, err := os.Stat(f.path(name)); err == nil {
			sizes[name] = info.Size()
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("place: %w", err)
		}
	}
	return sizes, err
}

// ListSizes is List with the size of each entry in bytes.
func (b *Bucket) ListSizes(ctx context.Context) (map[string]int64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // stops the goroutine that fills the channel
	prefix := ""
	if b.prefix != "" {
		prefix = b.prefix + "/"
	}
	sizes := map[string]int64{}
	for o := range b.store.ListObjects(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix}) {
		if o.Err != nil {
			return nil, fmt.Errorf("place: list: %w", o.Err)
		}
		sizes[strings.TrimPrefix(o.Key, prefix)] = o.Size
	}
	if err := ctx.Err(); err != nil { // the list may be incomplete
		return nil, fmt.Errorf("place: list: %w", err)
	}
	return sizes, nil
}
