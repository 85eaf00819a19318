package dbsetup

import (
	"context"
	"fmt"
	"os/exec"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const strictModeScript = dbcluster.ConfigDir + "/require-standby"

func formatStrictModeScript(version int) systemd.File {
	return fillTemplate(strictModeScript, "require-standby", "@BIN_DIR@", locatePostgres(version))
}

// Refresh gives a server this version's scripts, filter and settings of Patroni, without restarting anything.
// The scripts take effect at Patroni's next start. On a machine that is no server, it does nothing.
func (m Machine) Refresh(ctx context.Context, c Cluster) error {
	if !exists(systemd.UnitDir + "/" + patroniUnit) {
		return nil
	}
	changed, err := systemd.PutFiles(formatPatroniFiles(m.Addr, c.Version)...)
	if err == nil && changed && systemd.Control(ctx, "is-active", patroniUnit) == nil {
		err = systemd.Control(ctx, "reload", patroniUnit)
	}
	if err == nil && exists(dbcluster.AllowlistFile) { // otherwise the running appliance keeps no list of the nodes
		err = m.installFilter(ctx, c)
	}
	if err != nil {
		return err
	}
	return m.requireStandby(ctx)
}

// requireStandby turns strict mode on if that is due, instead of leaving it to the next round of the script
// watch-standby. An attempt fails if another server changes Patroni's settings at the same time.
func (m Machine) requireStandby(ctx context.Context) error {
	return await(ctx, catchUpTimeout, func(ctx context.Context) error {
		out, err := exec.CommandContext(ctx, "sh", strictModeScript).CombinedOutput()
		if err != nil {
			return fmt.Errorf("turn Patroni's strict mode on: %w\n%s", err, out)
		}
		_, err = m.Out.Write(out)
		return err
	})
}

// restartHungPatroni restarts this machine's Patroni if its unit runs, but its API completes no handshake, or
// it has lost track of the primary.
func (m Machine) restartHungPatroni(ctx context.Context) error {
	if systemd.Control(ctx, "is-active", patroniUnit) != nil {
		return nil
	}
	observer := dbcluster.NewObserver()
	bounded, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	switch health, _ := observer.ReadHealth(bounded); { // without an answer, it lists no server
	case health.FindServer(m.Addr).Untracked:
		fmt.Fprintln(m.Out, "Restarting Patroni, which has lost track of PostgreSQL.")
	case observer.IsHung(ctx, m.Addr):
		fmt.Fprintln(m.Out, "Restarting Patroni, which does not answer.")
	default:
		return nil
	}
	return systemd.Control(ctx, "restart", patroniUnit)
}

// restartHungEtcd restarts this machine's member of etcd if it runs, but does not answer.
func (m Machine) restartHungEtcd(ctx context.Context) error {
	if !dbcluster.NewObserver().IsEtcdHung(ctx) {
		return nil
	}
	fmt.Fprintln(m.Out, "Restarting etcd, which does not answer.")
	return systemd.Control(ctx, "restart", etcdUnit)
}
