// Package units runs the appliance's child services as systemd units, so that no long-running
// process is root and none can read the secrets of another.
//
// Root calls [Prepare], which lays out the directories and writes a [Spec] for each service. A
// service's unit calls [Run] with that file. The appliance calls [Announce] and checks each service
// through datadir.StatusSocket.
//
// Guarantees:
//   - A service gets the arguments and the environment that it would get as a child process. It
//     never reads the configuration file.
//   - The appliance reaches only the sockets that it needs, and none of an operator.
//   - A service restarts whenever a child would: after an upgrade or a change of cluster membership.
package units

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
)

// Spec tells a unit how to run its service. It may hold secrets.
type Spec struct {
	supervisor.Service
	// Backups reports whether the service makes scheduled backups.
	Backups bool
	// DataDir is the appliance's data directory.
	DataDir             string
	LogFormat, LogLevel string
}

// announcement describes the running appliance to the services.
type announcement struct {
	PID  int             `json:"pid"`
	Role enrollment.Role `json:"role"`
	// Settings is the revision of the console's settings, which a restart within one process changes.
	Settings int64 `json:"settings,omitempty"`
}

func announcementFile(data string) string {
	return filepath.Join(datadir.Published(data, "core"), "appliance.json")
}

// Announce tells the services the appliance's role in its cluster. They restart if the role, the
// stored settings or the calling process have changed.
func Announce(data string, role enrollment.Role) error {
	stored, _ := settings.Read(data) // an unreadable copy counts as empty
	text, err := json.Marshal(announcement{os.Getpid(), role, stored.Revision})
	if err == nil {
		err = errors.Join(publishFence(data, pgconfig.GetAcceptedFence()), putPublic(announcementFile(data), text))
	}
	if err != nil {
		return fmt.Errorf("announce the appliance to its services: %w", err)
	}
	return nil
}

// readAnnouncement returns the zero value until an appliance has started.
func readAnnouncement(data string) (a announcement) {
	text, err := atomicfile.Read(announcementFile(data), 4<<10)
	if err != nil || json.Unmarshal(text, &a) != nil {
		return announcement{}
	}
	return a
}

// putPublic writes a world-readable file, unless it is up to date.
func putPublic(path string, content []byte) error {
	if current, err := os.ReadFile(path); err == nil && string(current) == string(content) {
		return nil
	}
	return atomicfile.Put(path, content, 0o644)
}

func setMode(path string, mode os.FileMode) error {
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() == mode {
		return err
	}
	return os.Chmod(path, mode)
}
