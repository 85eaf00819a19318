package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
)

// WriteConfig configures Write.
type WriteConfig struct {
	Secret
	Output  string // must not exist
	Version string // of this program, for the manifest
}

// Write writes a backup of the target and prints a summary to out. The output file appears only
// once it is complete.
func Write(ctx context.Context, c WriteConfig, target Target, out io.Writer) error {
	if err := target.kind().CheckDirectory(target.Dir, "backup"); err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	recipients, err := c.recipients()
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	part, err := os.CreateTemp(filepath.Dir(c.Output), ".backup-*") // mode 0600
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	defer os.Remove(part.Name())
	var m backup.Manifest
	err = target.asOwner(func() (err error) {
		source := target.source(c.Version)
		source.Now = time.Now()
		m, err = backup.Write(ctx, part, source, recipients...)
		return err
	})
	if err == nil {
		err = part.Sync()
	}
	if err := errors.Join(err, part.Close()); err != nil {
		return err
	}
	if err := os.Link(part.Name(), c.Output); err != nil { // unlike a rename, a link never overwrites
		return fmt.Errorf("backup: %w", err)
	}
	fmt.Fprintf(out, "%s: %s\n", c.Output, summarize(m))
	return writeBlobs(ctx, target, c.Output, out)
}

func summarize(m backup.Manifest) string {
	files, rows := 0, int64(0)
	for _, e := range m.Entries {
		if strings.HasPrefix(e.Name, "files/") {
			files++
		}
	}
	for _, t := range m.Tables {
		rows += t.Rows
	}
	return fmt.Sprintf("%d files and %d rows of %d tables, written by sotto %s at %s", files, rows, len(m.Tables), m.Program, m.Made.Format(time.RFC3339))
}
