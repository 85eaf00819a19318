package appliance

import (
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/internal/store"
)

// openCopies opens what the node keeps on its disk for a time without the database.
func (a *Appliance) openCopies() (err error) {
	key := a.Seed.Derive("local copies").Key()
	a.Copies, err = localcopy.Open(a.DataDir, key, time.Duration(a.Settings.Cluster.AutonomyHours)*time.Hour)
	if err == nil && store.Remote(a.Settings.Store.Database) {
		a.outageFiles, err = localcopy.OpenLasting(filepath.Join(a.DataDir, "outage"), key)
	}
	return err
}
