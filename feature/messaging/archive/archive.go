// Package archive copies a compliance feed, with its files, into a directory on the officer's machine.
package archive

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// followWait is how long one request waits for changes.
const followWait = 20 * time.Second

// Config configures Copy.
type Config struct {
	Feed, Dir string
	Follow    bool        // keep waiting for changes until the context ends
	Warn      func(error) // receives the files that are deleted or cannot be decrypted
}

// Copy stores the pending events of a feed and returns their number. It acknowledges a page only
// after it is on disk, so an interruption repeats events and loses none.
func Copy(ctx context.Context, compliance messaging.Compliance, c Config) (events int, _ error) {
	var wait time.Duration
	if c.Follow {
		wait = followWait
	}
	for cursor := ""; ; {
		page, err := compliance.Events(ctx, c.Feed, cursor, wait)
		if err == nil && len(page.Records) > 0 {
			err = c.storePage(ctx, compliance, page)
		}
		if c.Follow && ctx.Err() != nil || err == nil && !c.Follow && len(page.Records) == 0 {
			return events, nil
		} else if err != nil {
			return events, err
		}
		cursor, events = page.Cursor, events+len(page.Records)
	}
}

func (c Config) storePage(ctx context.Context, compliance messaging.Compliance, page messaging.Records) error {
	for _, r := range page.Records {
		for _, f := range r.Files {
			name := filepath.Join(c.Dir, filepath.FromSlash(r.Path(f)))
			if _, err := os.Stat(name); err == nil {
				continue
			}
			err := storeStream(name, compliance.OpenFile(ctx, r, f))
			if refusal, ok := errors.AsType[*messaging.Error](err); ok && refusal.Code == "not_found" || errors.Is(err, messaging.ErrUnreadable) {
				c.Warn(fmt.Errorf("%s is not archived: %w", r.Path(f), err))
			} else if err != nil {
				return err
			}
		}
	}
	encoded, err := json.Marshal(map[string]any{"records": page.Records, "spaces": page.Spaces})
	if err != nil {
		return err
	}
	now := time.Now().UTC()
	name := filepath.Join(c.Dir, "events", now.Format(time.DateOnly), now.Format("150405.000000-")+rand.Text()[:8]+".json")
	return storeStream(name, bytes.NewReader(encoded))
}

// storeStream creates a file and its directories durably, or not at all.
func storeStream(name string, content io.Reader) error {
	if err := atomicfile.Folder(filepath.Dir(name)); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(name), ".partial-")
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return errors.Join(os.Rename(file.Name(), name), atomicfile.Sync(filepath.Dir(name)))
}
