package release

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/version"
)

const (
	maxFeedBytes = 64 << 10
	// MaxFileBytes limits a download, and the binary in it.
	MaxFileBytes = 1 << 30
	maxClockSkew = time.Hour
)

// The kinds of files.
const (
	Package = "deb"
	Tarball = "tarball"
)

// Feed offers one version. Unknown fields are ignored, so that later releases can add some.
type Feed struct {
	Version   string    `json:"version"`
	Published time.Time `json:"published"`
	Expires   time.Time `json:"expires"`
	Files     []File    `json:"files"`
}

// File is a file in the feed's directory.
type File struct {
	Kind   string `json:"kind"`
	Arch   string `json:"arch"`
	Name   string `json:"name"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

func parseFeed(text []byte) (f Feed, err error) {
	if err := json.Unmarshal(text, &f); err != nil {
		return f, err
	}
	if !version.IsValid(f.Version) {
		return f, fmt.Errorf("invalid version %.70q", f.Version)
	}
	if f.Published.IsZero() || !f.Expires.After(f.Published) {
		return f, errors.New("want a time of publication and a later expiry")
	}
	for _, file := range f.Files {
		digest, err := hex.DecodeString(file.SHA256)
		if err != nil || len(digest) != 32 || file.Size <= 0 || file.Size > MaxFileBytes || !isFileName(file.Name) {
			return f, fmt.Errorf("file %.100q: want a plain name, a SHA-256 digest and a size of up to 1 GiB", file.Name)
		}
	}
	return f, nil
}

func isFileName(name string) bool {
	const allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"
	return name != "" && name[0] != '.' && strings.Trim(name, allowed) == ""
}

// checkFreshness refuses a feed that has been replayed or withheld.
func (f Feed) checkFreshness(newest, now time.Time) error {
	switch {
	case f.Published.Before(newest):
		return fmt.Errorf("it is older than the feed of %s, which was seen before", newest.Format(time.RFC3339))
	case f.Published.After(now.Add(maxClockSkew)):
		return errors.New("it was published in the future; check the clock")
	case now.After(f.Expires):
		return fmt.Errorf("it expired at %s", f.Expires.Format(time.RFC3339))
	}
	return nil
}

// findFile returns the file of a kind for this machine.
func (f Feed) findFile(kind string) (File, error) {
	for _, file := range f.Files {
		if file.Kind == kind && file.Arch == runtime.GOARCH {
			return file, nil
		}
	}
	return File{}, fmt.Errorf("the feed has no %s for %s", kind, runtime.GOARCH)
}
