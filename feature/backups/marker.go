package backups

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

// markerPrefix and a random ID are the name of a marker.
const markerPrefix = "destination-"

// markerRecords are in every backup, so that a restored installation knows the destinations that it has used.
var markerRecords = filepath.Join(datadir.BackupState(""), "*-marker")

// marker tells a destination from whatever else appears at its path, such as an empty mount point. It is
// an empty file among the backups of the appliance, or of a standalone service, which records its name.
type marker struct {
	to       string
	service  string
	stateDir string
	place    destination.Place     // the service's subdirectory
	prepare  func(context.Context) // asks root for access; may be nil

	mu     sync.Mutex
	denied bool // the last attempt had no access
}

// locateState returns the file with one kind of local state about a destination.
func locateState(stateDir, to, kind string) string {
	return filepath.Join(stateDir, fmt.Sprintf("%.6x-%s", sha256.Sum256([]byte(to)), kind))
}

// CheckDirectory fails if the appliance would not write to a directory. It changes nothing.
func CheckDirectory(ctx context.Context, dataDir, to string) error {
	m := marker{to: to, stateDir: datadir.BackupState(dataDir), service: supervisor.Core, place: directory{Folder: place.Folder{In: to, Name: supervisor.Core}}}
	_, err := m.identify(ctx)
	return err
}

// require fails unless the destination has its marker, or may get it now.
func (m *marker) require(ctx context.Context) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	err := m.establish(ctx)
	if errors.Is(err, fs.ErrPermission) && !m.denied && m.prepare != nil {
		m.prepare(ctx)
		err = m.establish(ctx)
	}
	if m.denied = errors.Is(err, fs.ErrPermission); m.denied { // not wrapped, or a service would write by itself
		return fmt.Errorf("user %d cannot write to %s (%s); mount an SMB share with the option uid=%[1]d, or give that user the directory on an NFS server",
			os.Geteuid(), m.to, err.Error())
	}
	return err
}

func (m *marker) establish(ctx context.Context) error {
	name, err := m.identify(ctx)
	if err == nil && name != "" {
		if err = putStream(ctx, m.place, m.stateDir, name, strings.NewReader("")); err == nil {
			err = atomicfile.Put(locateState(m.stateDir, m.to, "marker"), []byte(name), 0o600)
		}
		if destination.IsFull(err) {
			return nil // it is the right destination, and must be pruned first
		}
	}
	if err != nil {
		return err
	}
	return os.RemoveAll(locateState(m.stateDir, m.to, "accept"))
}

// identify returns the name of the marker to write, or "" if the destination has the recorded one.
func (m *marker) identify(ctx context.Context) (string, error) {
	text, _ := atomicfile.Read(locateState(m.stateDir, m.to, "marker"), 255) // missing before the first backup
	recorded := string(text)
	if recorded != "" {
		if file, err := m.place.Get(ctx, recorded); err == nil {
			return "", file.Close()
		}
	}
	files, err := m.place.List(ctx)
	if err != nil && !errors.Is(err, fs.ErrNotExist) || slices.Contains(files, recorded) {
		return "", err
	}
	var unmounted error
	if !isBucket(m.to) {
		if unmounted = mount.Check(m.to); errors.Is(unmounted, mount.ErrNoResponse) {
			return "", unmounted
		}
	}
	status, _ := regular.Read(m.stateDir, m.to) // zero until the first backup
	_, err = os.Lstat(locateState(m.stateDir, m.to, "accept"))
	switch accepted := err == nil; {
	case accepted && recorded != "":
		return recorded, nil // which the other nodes expect
	case accepted, slices.Contains(files, status.File):
	case unmounted != nil: // older backups under a mount point were written by mistake
		return "", m.describeAbsence(unmounted.Error())
	// The status of a destination that each node has for itself may be another node's, which 1.2.0 has copied.
	case (recorded != "" || status.File != "" && !destination.IsPerNode(m.to)) && !m.holdsOwnBackup(ctx, files):
		return "", m.describeAbsence("it has none of this installation's backups")
	}
	if i := slices.IndexFunc(files, func(name string) bool { return strings.HasPrefix(name, markerPrefix) }); i >= 0 {
		return files[i], nil
	}
	return markerPrefix + id.Secret(), nil
}

func (m *marker) describeAbsence(reason string) error {
	accept := "sotto backup --accept-destination " + m.to
	if m.service != supervisor.Core {
		accept = "touch " + locateState(m.stateDir, m.to, "accept")
	}
	remedy := "mount it"
	if isBucket(m.to) {
		remedy = "check the bucket and the prefix"
	}
	return fmt.Errorf("%w, and %s; %s, or run `%s` to use it as it is", destination.ErrNoMarker, reason, remedy, accept)
}

func (m *marker) holdsOwnBackup(ctx context.Context, files []string) bool {
	own, err := atomicfile.Read(filepath.Join(m.stateDir, regular.InstallationFile), 255)
	return err == nil && slices.ContainsFunc(files, func(name string) bool {
		if n, ok := backup.ParseName(name); !ok || !n.On.IsZero() {
			return false
		}
		file, err := m.place.Get(ctx, name)
		if err != nil {
			return false
		}
		defer file.Close()
		installation, _ := regular.ReadInstallationID(file)
		return installation != "" && installation == strings.TrimSpace(string(own))
	})
}

// AcceptDestination lets the running appliance put its marker into a destination, until the result is called.
func (n Node) AcceptDestination(to string) (withdraw func(), _ error) {
	i := slices.IndexFunc(n.Config.Backup.To, func(known string) bool { return filepath.Clean(known) == filepath.Clean(to) })
	if i < 0 {
		return nil, fmt.Errorf("backup: %s is not among the destinations %q", to, n.Config.Backup.To)
	}
	file := locateState(datadir.BackupState(n.Core.Dir), n.Config.Backup.To[i], "accept")
	return func() { _ = os.Remove(file) }, dirowner.Run(n.Core.Dir, func() error { return atomicfile.Put(file, nil, 0o600) })
}
