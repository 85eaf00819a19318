package backups

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// rejectedSpan holds the backups that a restore with --at has passed over. They are the newest ones until the
// restored state is backed up.
type rejectedSpan struct {
	After  time.Time `json:"after"`
	Before time.Time `json:"before"`
}

func (t Target) locateRejectedSpan() string {
	return filepath.Join(datadir.BackupState(t.Dir), "rejected.json")
}

func (j *restoreJob) recordRejectedSpan() error {
	if j.cfg.At.IsZero() || !j.target.hasDatabase() {
		return nil
	}
	if err := atomicfile.Folder(datadir.BackupState(j.target.Dir)); err != nil {
		return err
	}
	return putJSON(j.target.locateRejectedSpan(), rejectedSpan{j.cfg.At, time.Now().Truncate(time.Second)}, 0o600)
}

// checkRejectedSpan fails if the job has selected a rejected backup by default.
func (j *restoreJob) checkRejectedSpan() error {
	var span rejectedSpan
	text, _ := atomicfile.Read(j.target.locateRejectedSpan(), maxStatusBytes) // absent without an earlier --at
	if j.cfg.At.IsZero() && json.Unmarshal(text, &span) == nil && j.file.Made.After(span.After) && j.file.Made.Before(span.Before) {
		return fmt.Errorf("restore: an earlier restore passed over %s: pass `--at %s` again, or `--at %s` to use that backup",
			j.name, formatTime(span.After), formatTime(time.Now()))
	}
	return nil
}
