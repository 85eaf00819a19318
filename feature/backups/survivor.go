package backups

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// keepNodeIdentity keeps the certificates and secrets of a surviving cluster member when another member has
// written the appliance's backup. Otherwise both would start under one name.
func (j *restoreJob) keepNodeIdentity() {
	if j.target.Name != supervisor.Core {
		return
	}
	name := readNodeName(j.target.Dir)
	if name == "" || name == j.inventory.Node || !j.isOfOwnCluster() {
		return
	}
	j.inventory.Node = name
	j.omitPresentFiles(settings.FileName, installationFile) // these two belong to the database
}

func (j *restoreJob) isOfOwnCluster() bool {
	file := filepath.Join(datadir.Cluster(""), pki.AuthorityFile)
	authority, err := os.ReadFile(filepath.Join(j.target.Dir, file))
	sum := sha256.Sum256(authority)
	return err == nil && slices.ContainsFunc(j.staged.Manifest.Entries, func(e backup.Entry) bool {
		return e.Name == "files/"+file && e.SHA256 == hex.EncodeToString(sum[:])
	})
}

// endMembership makes a single server of a member that was restored into SQLite, on which no member starts.
func (r *restorer) endMembership() error {
	if r.cfg.Verify || len(r.jobs) == 0 {
		return nil
	}
	t := r.jobs[0].target
	if !t.SingleServer || !t.hasDatabase() || !pki.Exists(datadir.Cluster(t.Dir)) {
		return nil
	}
	fmt.Fprintln(r.out, "note: store.database is empty, so this machine is now a single server, and no member of the cluster")
	return t.asOwner(func() error { return os.RemoveAll(datadir.Cluster(t.Dir)) })
}
