package backups

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	installationRow = "backup/installation"
	// sharedIDMarker, beside the installation ID, shows that a shared database has stored that ID.
	sharedIDMarker = "installation-id-shared"
)

var errReplacedDatabase = errors.New("the database was lost, and another node has created an empty one: " +
	"stop Sotto and restore a backup, or restart it to accept the loss")

// agreeOnInstallation adopts the installation ID of a shared database, so that every node prunes the backups
// of the others. The replacement of a lost database gets a new ID: the earlier backups are then never
// pruned, and a restore notices the change.
func agreeOnInstallation(ctx context.Context, db *store.Store, stateDir string) (string, error) {
	file, marker := filepath.Join(stateDir, regular.InstallationFile), filepath.Join(stateDir, sharedIDMarker)
	own, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	proposal := strings.TrimSpace(string(own))
	if _, err := os.Lstat(marker); err == nil {
		proposal = id.Secret()
	}
	agreed, err := sharedstate.Agree(ctx, db, installationRow, proposal)
	if err != nil {
		return "", err
	}
	return agreed, errors.Join(atomicfile.Put(file, []byte(agreed+"\n"), 0o600), atomicfile.Put(marker, nil, 0o600))
}

// checkInstallation fails if the database no longer has the agreed ID.
func checkInstallation(ctx context.Context, db *store.Store, agreed string) error {
	return db.View(ctx, func(tx *store.Tx) error {
		var stored string
		if _, err := sharedstate.Get(tx, installationRow, time.Time{}, &stored); err != nil || stored == agreed {
			return err
		}
		return errReplacedDatabase
	})
}
