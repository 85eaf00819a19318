package destination

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
)

// MinCheckBytes is the least that a scheduled check reads, if there is that much.
const MinCheckBytes = 16 << 20

// ListSizes returns the size of each entry by its name. A directory that does not exist is empty.
func ListSizes(ctx context.Context, place Place) (map[string]int64, error) {
	sizes, err := place.ListSizes(ctx)
	if errors.Is(err, fs.ErrNotExist) {
		return map[string]int64{}, nil
	}
	return sizes, err
}

// ListSizes implements Place.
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
