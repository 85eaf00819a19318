// Package backups implements the backup and restore commands and starts scheduled backups, for the
// appliance and its services. Each process backs itself up, so that none can read the data of another.
package backups

import (
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/datadir"
	"github.com/sotto-edge/sotto/internal/store"
)

// Target is the data of one trust domain.
type Target struct {
	Name  string // "core", or that of a service
	Dir   string
	Files []string // secrets and certificates, relative to Dir
	Store store.Config
	// Optional means that a restore passes over the target if it has no backup.
	Optional bool
	// OpenBlobs returns the store of the files in messages. It is nil for a service.
	OpenBlobs func() (BlobStore, error)
	// Markers is nil for a service.
	Markers LossMarkers

	ownUser bool // Dir belongs to a service, which may run as its own user
}

// LossMarkers record that a database was lost and replaced by an empty one.
type LossMarkers interface {
	IsLost() bool
	ClearLoss() error
}

// installationFile is in every backup, so that a restored installation can prune the backups of its
// origin.
var installationFile = filepath.Join(datadir.BackupState(""), regular.InstallationFile)

// TargetOf returns the target of a service.
func TargetOf(data *supervisor.Data) Target {
	return Target{Name: data.Name, Dir: data.Dir, Store: data.Store(), Files: data.Files, ownUser: true}
}

func (t Target) kind() datadir.Kind { return datadir.Kind(t.Name) }

func (t Target) isKMS() bool { return t.kind() == datadir.KindKMS }

func (t Target) source(version string) backup.Source {
	return backup.Source{Dir: t.Dir, Files: append(slices.Clone(t.Files), installationFile), Store: t.Store, Program: version}
}

// asOwner runs work with no more privileges than the owner of a service's directory has.
func (t Target) asOwner(work func() error) error {
	if !t.ownUser {
		return work()
	}
	return supervisor.AsOwner(t.Dir, work)
}
