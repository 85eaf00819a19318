package destination

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
)

const (
	// UnknownSize is the size of each entry of a Place that lists only names.
	UnknownSize = -1
	// MinCheckBytes is the least that a scheduled check reads, if there is that much.
	MinCheckBytes = 16 << 20
)

// ListSizes returns the size of each entry by its name. A directory that does not exist is empty.
func ListSizes(ctx context.Context, place Place) (sizes map[string]int64, err error) {
	if p, ok := place.(interface {
		ListSizes(context.Context) (map[string]int64, error)
	}); ok {
		sizes, err = p.ListSizes(ctx)
	} else {
		var names []string
		names, err = place.List(ctx)
		sizes = map[string]int64{}
		for _, name := range names {
			sizes[name] = UnknownSize
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		return map[string]int64{}, nil
	}
	return sizes, err
}

// ListSizes serves the function of that name.
func (p *timedPlace) ListSizes(ctx context.Context) (map[string]int64, error) {
	return await(ctx, p, "list backups", p.timeout, func(ctx context.Context) (map[string]int64, error) { return ListSizes(ctx, p.place) })
}

// HashFile reads a file, and returns its SHA-256 in hex.
func HashFile(ctx context.Context, place Place, name string) (string, error) {
	content, err := place.Get(ctx, name)
	if err != nil {
		return "", err
	}
	defer content.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, content); err != nil {
		return "", err
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}
