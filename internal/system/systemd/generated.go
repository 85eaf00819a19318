package systemd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// UnitDir holds the units that setup writes.
const UnitDir = "/etc/systemd/system"

// File is a unit or a configuration file that setup writes. It holds no secret.
type File struct {
	Path, Content string
	Mode          fs.FileMode // 0644 if it is zero
}

// PutFiles writes the files whose content differs, and reports whether there were any.
func PutFiles(files ...File) (changed bool, _ error) {
	for _, f := range files {
		if old, err := os.ReadFile(f.Path); err == nil && string(old) == f.Content {
			continue
		}
		if f.Mode == 0 {
			f.Mode = 0o644
		}
		if err := errors.Join(CreatePublicDir(filepath.Dir(f.Path)), atomicfile.Put(f.Path, []byte(f.Content), f.Mode)); err != nil {
			return changed, err
		}
		changed = true
	}
	return changed, nil
}

// EnableUnit enables and starts a unit whose file may be new. With restart, it restarts a running one.
func EnableUnit(ctx context.Context, unit string, restart bool) error {
	if err := Control(ctx, "enable", unit); err != nil { // which reloads the unit files
		return err
	}
	action := "start"
	if restart {
		action = "restart"
	}
	return AddUnitLog(ctx, Control(ctx, action, unit), unit)
}

// AddUnitLog appends the end of a unit's log to an error, unless that is nil.
func AddUnitLog(ctx context.Context, err error, unit string) error {
	if err == nil {
		return nil
	}
	journal, _ := runTool(context.WithoutCancel(ctx), nil, "journalctl", "--quiet", "--output=cat", "--boot", "--lines=8", "--unit="+unit)
	return fmt.Errorf("%w\nThe log of %s ends with:\n%s", err, unit, bytes.TrimSpace(journal))
}

// CreateUser creates a system user with a group of the same name, unless it exists.
func CreateUser(ctx context.Context, name, description string) error {
	_, err := runTool(ctx, nil, "systemd-sysusers", "--inline", fmt.Sprintf("u %s - %q -", name, description))
	return err
}

// FormatSettings returns the lines of a unit that receives the credential.
func (c Credential) FormatSettings() string { return strings.Join(c.listSettings(), "\n") }
