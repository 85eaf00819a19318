// Package datamarker records outside a data directory that it holds an installation, so that no empty one
// starts under the mount point of a missing disk. Call [Write] once there is data, and [Check] before a
// start. Without a configuration file, there is no marker.
package datamarker

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// unitsMarker is not beside the configuration, because sotto-prepare cannot write to /etc.
const unitsMarker = "/var/lib/sotto.installed"

func locateMarker(configFile string) string {
	if filepath.Clean(configFile) == systemd.ConfigFile && os.Geteuid() == 0 {
		return unitsMarker
	}
	return configFile + ".installed"
}

func isRecorded(configFile, dataDir string) bool {
	text, err := os.ReadFile(locateMarker(configFile))
	return configFile != "" && err == nil && string(text) == filepath.Clean(dataDir)+"\n"
}

// Write records the data directory of a configuration.
func Write(configFile, dataDir string) error {
	if configFile == "" || isRecorded(configFile, dataDir) {
		return nil
	}
	if err := atomicfile.Put(locateMarker(configFile), []byte(filepath.Clean(dataDir)+"\n"), 0o644); err != nil {
		return fmt.Errorf("a missing data disk would go unnoticed: %w", err)
	}
	return nil
}

// ReadPackaged returns the recorded data directory of the package's units, or "".
func ReadPackaged() string {
	text, _ := os.ReadFile(unitsMarker) // most machines have none
	return strings.TrimSuffix(string(text), "\n")
}

// Remove allows a start with an empty data directory.
func Remove(configFile string) error {
	if _, err := os.Lstat(locateMarker(configFile)); configFile == "" || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return os.Remove(locateMarker(configFile))
}

// Check fails if the recorded data directory is missing or empty.
func Check(configFile, dataDir string) error {
	if !isRecorded(configFile, dataDir) || !IsEmpty(dataDir) {
		return nil
	}
	return fmt.Errorf("%s held an installation, and is missing or empty: mount its disk or run `sotto restore`; "+
		"to start without that data, delete %s", dataDir, locateMarker(configFile))
}

// IsEmpty reports whether a data directory is missing or has no data.
func IsEmpty(dataDir string) bool {
	entries, err := os.ReadDir(dataDir)
	isData := func(e fs.DirEntry) bool { return e.Name() != "lost+found" && e.Name() != "lock" }
	return errors.Is(err, fs.ErrNotExist) || err == nil && !slices.ContainsFunc(entries, isData)
}

// IsOnRootFileSystem reports whether a directory exists, and is not on a disk of its own.
func IsOnRootFileSystem(dir string) bool {
	var own, root syscall.Stat_t
	return syscall.Stat(dir, &own) == nil && syscall.Stat("/", &root) == nil && own.Dev == root.Dev
}
