package dbsetup

import (
	"context"
	"errors"
	"net/netip"
	"os"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const filterUnit, filterPathUnit = "sotto-database-filter.service", "sotto-database-filter.path"

func formatFilterFiles(addr netip.Addr) []systemd.File {
	return []systemd.File{
		fillTemplate(dbcluster.ConfigDir+"/apply-allowlist", "apply-allowlist", "@ADDRESS@", addr.String()),
		fillTemplate(systemd.UnitDir+"/"+filterUnit, filterUnit),
		fillTemplate(systemd.UnitDir+"/"+filterPathUnit, filterPathUnit),
	}
}

// installFilter confines the servers to the addresses of [dbcluster.Allowlist], now and after each change. It
// restarts neither of them.
func (m Machine) installFilter(ctx context.Context, c Cluster) error {
	changed, err := systemd.PutFiles(formatFilterFiles(m.Addr)...)
	for _, unit := range []string{etcdUnit, patroniUnit} {
		dropIns := systemd.UnitDir + "/" + unit + ".d"
		changed = changed || !exists(dropIns+"/30-allowlist.conf")
		err = errors.Join(err, systemd.CreatePublicDir(dropIns))
	}
	if changed { // the script otherwise skips an unchanged list
		err = errors.Join(err, os.RemoveAll(dbcluster.AppliedAllowlistFile))
	}
	if err := errors.Join(err, dbcluster.StartAllowlist(c.Hosts)); err != nil {
		return err
	}
	if err := systemd.EnableUnit(ctx, filterPathUnit, false); err != nil {
		return err
	}
	return systemd.AddUnitLog(ctx, systemd.Control(ctx, "restart", filterUnit), filterUnit)
}
