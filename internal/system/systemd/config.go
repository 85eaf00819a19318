package systemd

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// ConfigFile is the configuration file of the units.
const ConfigFile = "/etc/sotto/sotto.toml"

// IsPlaceholder reports whether a configuration still has the package's placeholder for its URL.
func IsPlaceholder(text []byte) bool {
	for line := range bytes.Lines(text) {
		if bytes.HasPrefix(line, []byte(`url = "https://<host name>"`)) {
			return true
		}
	}
	return false
}

// FindConfig returns ConfigFile, or "" if it is missing or a placeholder. It fails if the file
// cannot be read.
func FindConfig() (string, error) {
	switch text, err := os.ReadFile(ConfigFile); {
	case errors.Is(err, fs.ErrNotExist), IsPlaceholder(text):
		return "", nil
	case err != nil:
		return "", err
	}
	return ConfigFile, nil
}

// WriteConfig writes a configuration file that only this user can read. If that is root, the
// appliance's group can read it too.
func WriteConfig(file string, text []byte) error {
	if err := CreatePublicDir(filepath.Dir(file)); err != nil {
		return err
	}
	group, err := user.LookupGroup("sotto")
	if err != nil || os.Geteuid() != 0 {
		return atomicfile.Put(file, text, 0o600) // the appliance has no user of its own
	}
	gid, err := strconv.Atoi(group.Gid)
	if err != nil {
		return err
	}
	return atomicfile.PutForGroup(file, text, gid)
}

// CreatePublicDir creates a directory and its parents so that the units' users can enter them,
// whatever the umask. It does not change those that exist.
func CreatePublicDir(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	dir = filepath.Clean(dir)
	if err := CreatePublicDir(filepath.Dir(dir)); err != nil {
		return err
	}
	staged, err := atomicfile.StageDirectory(filepath.Dir(dir)) // a kill must not leave it with the umask's mode
	if err != nil {
		return fmt.Errorf("create %s: %w", dir, err)
	}
	if err = staged.Chmod(0o755); err == nil {
		err = staged.Replace(dir)
	}
	return errors.Join(err, staged.Discard())
}
