package main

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
	"github.com/sotto-edge/sotto/internal/atomicfile"
)

const archiveWait = 20 * time.Second

type complianceArchive struct {
	officerFlags
	Feed   string `arg:"" help:"Name of the feed. A new one begins with the existing history."`
	Out    string `required:"" help:"Directory for the events and files. They are not encrypted." placeholder:"DIR"`
	Follow bool   `help:"Keep waiting for changes until interrupted."`
}

// Run acknowledges a page only after it is on disk, so an interruption repeats events and loses none.
func (c complianceArchive) Run(env environment) error {
	return c.runSignedIn(func(ctx context.Context, client *messaging.Client) error {
		var wait time.Duration
		if c.Follow {
			wait = archiveWait
		}
		for cursor, events := "", 0; ; {
			page, err := client.Compliance().Events(ctx, c.Feed, cursor, wait)
			if err == nil && len(page.Records) > 0 {
				err = c.storePage(ctx, env, client.Compliance(), page)
			}
			if c.Follow && ctx.Err() != nil || err == nil && !c.Follow && len(page.Records) == 0 {
				_, err := fmt.Fprintf(env.out, "events: %d\n", events)
				return err
			} else if err != nil {
				return err
			}
			cursor, events = page.Cursor, events+len(page.Records)
		}
	})
}

func (c complianceArchive) storePage(ctx context.Context, env environment, compliance messaging.Compliance, page messaging.Records) error {
	for _, r := range page.Records {
		for _, f := range r.Files {
			name := filepath.Join(c.Out, filepath.FromSlash(r.Path(f)))
			if _, err := os.Stat(name); err == nil {
				continue
			}
			err := storeStream(name, compliance.OpenFile(ctx, r, f))
			if refusal, ok := errors.AsType[*messaging.Error](err); ok && refusal.Code == "not_found" || errors.Is(err, messaging.ErrUnreadable) {
				fmt.Fprintf(env.err, "sotto: %s is not archived: %v\n", r.Path(f), err)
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
	name := filepath.Join(c.Out, "events", now.Format(time.DateOnly), now.Format("150405.000000-")+rand.Text()[:8]+".json")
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
