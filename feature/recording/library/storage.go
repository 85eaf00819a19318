package library

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/feature/recording/bucket"
)

const (
	encryptedVideoName = "video.enc"
	binaryType         = "application/octet-stream"
)

// storage reads a directory from this node's disk, or else from the bucket.
type storage struct {
	root   string         // may be empty
	bucket *bucket.Bucket // may be nil
}

func (s storage) locate(id string) string { return filepath.Join(s.root, id) }

func (s storage) isOnDisk(id string) bool {
	_, err := os.Stat(s.locate(id))
	return s.root != "" && !errors.Is(err, fs.ErrNotExist)
}

// hasDirectory is like isOnDisk, but the directory of an encrypted video must also have its file.
func (s storage) hasDirectory(id string) bool {
	if validVideoID().MatchString(id) {
		id = filepath.Join(id, encryptedVideoName)
	}
	return s.isOnDisk(id)
}

// listVideos returns the unencrypted videos in a part's directory on disk.
func (s storage) listVideos(id string) map[int]Video {
	videos := map[int]Video{}
	files, _ := os.ReadDir(s.locate(id)) // it may have been deleted
	for _, f := range files {
		if n, ok := parseVideoName(f.Name()); ok {
			if info, err := f.Info(); err == nil {
				videos[n] = Video{State: videoReady, Bytes: info.Size()}
			}
		}
	}
	return videos
}

func (s storage) openFile(ctx context.Context, id, name string) (io.ReadSeekCloser, time.Time, error) {
	var f *os.File
	err := fs.ErrNotExist
	if s.root != "" {
		f, err = os.OpenInRoot(s.locate(id), name)
	}
	if errors.Is(err, fs.ErrNotExist) && s.bucket != nil {
		return s.bucket.Get(ctx, id, name)
	} else if err != nil {
		return nil, time.Time{}, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, time.Time{}, errors.Join(err, f.Close())
	}
	return f, info.ModTime(), nil
}

// serveFile supports range requests.
func (s storage) serveFile(w http.ResponseWriter, r *http.Request, id, name, mediaType string) {
	f, modified, err := s.openFile(r.Context(), id, name)
	if errors.Is(err, fs.ErrNotExist) {
		http.NotFound(w, r)
		return
	} else if err != nil {
		http.Error(w, "the storage of the recording is unavailable", http.StatusServiceUnavailable)
		return
	}
	defer f.Close()
	w.Header().Set("Content-Type", mediaType)
	http.ServeContent(w, r, "", modified, f)
}

func (s storage) listFiles(ctx context.Context, id string) (names []string, err error) {
	if s.bucket != nil && !s.isOnDisk(id) {
		files, err := s.bucket.List(ctx, id)
		for _, f := range files {
			names = append(names, f.Name)
		}
		if err == nil && len(names) == 0 {
			err = fmt.Errorf("part %s is not in the bucket: %w", id, fs.ErrNotExist)
		}
		return names, err
	}
	entries, err := os.ReadDir(s.locate(id))
	for _, e := range entries {
		if e.Type().IsRegular() {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// readFiles visits the files of a part, except its videos.
func (s storage) readFiles(ctx context.Context, id string, visit visitFunc) error {
	names, err := s.listFiles(ctx, id)
	for _, name := range names {
		if _, isVideo := parseVideoName(name); err == nil && !isVideo {
			err = s.visitFile(ctx, id, name, visit)
		}
	}
	return err
}

func (s storage) visitFile(ctx context.Context, id, name string, visit visitFunc) error {
	f, _, err := s.openFile(ctx, id, name)
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err == nil && size > 0 {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		return err
	}
	return visit(name, size, io.LimitReader(f, size))
}

// removeFromDisk renames the directory first, so that no reader finds a part of its files.
func (s storage) removeFromDisk(id string) error {
	if s.root == "" || !validID().MatchString(id) && !validVideoID().MatchString(id) {
		return fmt.Errorf("remove %q: not a directory of a recording", id)
	}
	doomed := s.locate(removedPrefix + id)
	if err := os.RemoveAll(doomed); err != nil {
		return err
	}
	if err := os.Rename(s.locate(id), doomed); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.RemoveAll(doomed)
}

// removedPrefix marks a directory whose removal has begun.
const removedPrefix = ".removed-"
