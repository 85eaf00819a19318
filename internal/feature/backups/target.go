// Package backups implements the backup and restore commands and starts scheduled backups, for the
// appliance and its services. Each process backs itself up, so that none can read the data of another.
//
// A set is one backup of each process, the appliance's first and the KMS's last. A [Coordinator] orders
// the scheduled ones, and [Restore] finds a set by the times in their names.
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
	Files []string     // secrets and certificates, relative to Dir
	Store store.Config // zero: only files
	// OpenBlobs returns the store of the files in messages. It is nil for a service.
	OpenBlobs func() (BlobStore, error)
	// Markers is nil for a service.
	Markers LossMarkers

	ownUser       bool                   // Dir belongs to a service, which may run as its own user
	optional      bool                   // a restore can do without its backup
	enabled       bool                   // the node runs it now
	alone         bool                   // as in inventory
	serviceDirs   []string               // in the appliance's target: the names of its services' directories
	nodeFiles     []string               // as in supervisor.Data
	recordings    string                 // the directory of recordings, in their target
	stateDir      string                 // of scheduled backups; empty: the default in Dir
	configuration []byte                 // to attach; nil: the file in Dir, if there is one
	fillInventory func(*inventory) error // may be nil
}

// LossMarkers record that a database was lost and replaced by an empty one, or was restored.
type LossMarkers interface {
	IsLost() bool
	RecordRestore() error
}

// installationFile is in every backup, so that a restored installation can prune the backups of its
// origin.
var installationFile = filepath.Join(datadir.BackupState(""), regular.InstallationFile)

// TargetOf returns the target of a service.
func TargetOf(data *supervisor.Data) Target {
	return Target{Name: data.Name, Dir: data.Dir, Store: data.Store(), Files: slices.Concat(data.Files, data.NodeFiles), nodeFiles: data.NodeFiles, ownUser: true}
}

func (t Target) hasDatabase() bool { return len(t.Store.Domains) > 0 }

// selectNodeFiles returns the part of a service with a shared database that differs between nodes.
func (t Target) selectNodeFiles() Target {
	t.Files, t.Store, t.stateDir = t.nodeFiles, store.Config{}, filepath.Join(datadir.BackupState(t.Dir), "node")
	return t
}

// locateBackups returns the target's directory within a destination. The nodes of a cluster share only
// those of databases.
func (t Target) locateBackups(node string) string {
	dir := t.Name
	if t.recordings != "" {
		dir = supervisor.Core + "/" + dir
	}
	if node != "" && !t.hasDatabase() {
		dir += "/" + nodePrefix + node
	}
	return dir
}

func (t Target) kind() datadir.Kind { return datadir.Kind(t.Name) }

func (t Target) isKMS() bool { return t.kind() == datadir.KindKMS }

func (t Target) source(version string) backup.Source {
	return backup.Source{Dir: t.Dir, Files: append(slices.Clone(t.Files), installationFile), Store: t.Store, Program: version, Attach: t.collectAttachments}
}

// asOwner runs work with no more privileges than the owner of a service's directory has.
func (t Target) asOwner(work func() error) error {
	if !t.ownUser {
		return work()
	}
	return supervisor.AsOwner(t.Dir, work)
}
