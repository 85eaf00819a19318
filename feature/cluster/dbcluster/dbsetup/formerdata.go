package dbsetup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// formerName matches the directories into which a server moves its data before it copies the primary. The
// server's user can create any name there, and root writes the match into a unit file.
var formerName = lazyregexp.New(`^data\.(postgresql-\d+|stale|discarded|before-recovery-\w+)$`)

// parseFormerData returns the path of a directory of former data, or "" for any other data directory.
func parseFormerData(dir string) string {
	if name := filepath.Base(dir); formerName().MatchString(name) {
		return filepath.Join(dbcluster.DataDir, name)
	}
	return ""
}

// findFormerData returns the complete former data in a directory that was written last, or "".
func findFormerData(parent string) (newest string) {
	var writtenAt time.Time
	entries, _ := os.ReadDir(parent) // a machine may never have had data
	for _, entry := range entries {
		dir := filepath.Join(parent, entry.Name())
		if info, err := os.Stat(dir + "/global/pg_control"); err == nil && formerName().MatchString(entry.Name()) && info.ModTime().After(writtenAt) {
			newest, writtenAt = dir, info.ModTime()
		}
	}
	return newest
}

// needsFormerData reports whether this machine has nothing else to offer, and Patroni has no copy to promote.
func (s survey) needsFormerData() bool {
	_, hasCandidate := s.find(func(server serverState) bool { return s.hasQuorum && server.hasPatroni && !server.isEmpty })
	return s.formerData != "" && !hasCandidate
}

// openFormerData starts a standby on former data in place of Patroni. The data stays where it is, because
// Patroni could promote it from the data directory without the operator's consent.
func (m Machine) openFormerData(ctx context.Context, c Cluster, dir string) error {
	return m.openCopy(ctx, c.Version, fmt.Sprintf("Environment=FORMER_DATA=%s FORMER_BIN_DIR=%s\nExecStart=\nExecStart=/bin/sh %s/watch-standby\n",
		dir, locatePostgres(readMajorVersion(dir)), dbcluster.ConfigDir))
}

// restoreFormerData makes former data this machine's copy, unless an interrupted call has. Patroni must be stopped.
func (m Machine) restoreFormerData(ctx context.Context, dir string) error {
	if hasPostgresData() {
		return nil
	}
	if exists(postgresDataDir + "/backup_label") { // an unfinished clone
		if err := os.RemoveAll(postgresDataDir); err != nil {
			return err
		}
	}
	_ = os.Remove(postgresDataDir) // if it is empty
	if err := m.setDataAside(ctx); err != nil {
		return err
	}
	return errors.Join(os.Rename(dir, postgresDataDir), atomicfile.Sync(dbcluster.DataDir))
}

// explainMissingCopy advises a restore only if no server that is on can have former data.
func explainMissingCopy(s survey) error {
	const restore = "restore a backup as docs/reference/cluster.md#losing-every-copy describes"
	if s.hasPeer {
		return errors.New("no server has a copy of the database in use: run this command on each other server that is on, which may have former data. If none has, " + restore)
	}
	return errors.New("no server has a copy of the database: " + restore)
}
