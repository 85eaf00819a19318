package dbsetup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const (
	// recoveryFile holds a Recovery that is Alone from its first irreversible step until its end.
	recoveryFile = dbcluster.ConfigDir + "/recovery.json"
	// patroniKeys is the prefix of Patroni's keys in etcd.
	patroniKeys = "service/sotto/"
	// givenUpKeys is the prefix of a key for each server that must set its data aside before it joins.
	givenUpKeys = "given-up/"
	// unreportedSetting is [dbcluster.Replication.UnreportedLoss]. Any server can report that loss.
	unreportedSetting = "sotto_unreported_loss"
	// selectDurability makes a commit wait only for a standby that Patroni could promote. A standby that is
	// still missing receives the commit before any later one.
	selectDurability = `SELECT set_config('synchronous_commit', CASE WHEN current_setting('synchronous_standby_names') ~ 'db-' THEN 'on' ELSE 'local' END, false); `
	// countRecovery raises position.Recovery. Its table is in the database postgres, which a restore keeps.
	countRecovery = selectDurability + `CREATE TABLE IF NOT EXISTS sotto_recovery (epoch bigint NOT NULL);
		INSERT INTO sotto_recovery SELECT greatest(max(epoch) + 1, extract(epoch FROM now())::bigint) FROM sotto_recovery`
)

// ReadUnfinishedRecovery returns the recovery that was interrupted on this machine, if there is one.
func ReadUnfinishedRecovery() (r Recovery, ok bool, _ error) {
	text, err := os.ReadFile(recoveryFile)
	if errors.Is(err, fs.ErrNotExist) {
		return r, false, nil
	} else if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil {
		return r, false, fmt.Errorf("read %s: %w", recoveryFile, err)
	}
	return r, true, nil
}

// CheckRecoveryFinished returns an error after an interrupted recovery on this machine.
func CheckRecoveryFinished() error {
	_, isUnfinished, err := ReadUnfinishedRecovery()
	if isUnfinished {
		return errors.New("a recovery of the database, or a replacement of its keys, was interrupted: run `sotto setup recover` to finish it")
	}
	return err
}

func (r Recovery) save() error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return atomicfile.Put(recoveryFile, text, 0o600)
}

// FinishRecovery follows the last step of a recovery that is Alone.
func FinishRecovery() error {
	return errors.Join(os.RemoveAll(recoveryFile), atomicfile.Sync(dbcluster.ConfigDir))
}

// PromoteCopy carries out a recovery that is not Alone: it makes the source the only candidate for
// Patroni's election. A server that is given up loses its membership of etcd, without which its
// Patroni does not start. Follow it with [Machine.ReportLoss].
func (m Machine) PromoteCopy(ctx context.Context, c Cluster, r Recovery) error {
	etcd, err := newEtcdClient(c)
	if err != nil {
		return err
	}
	return await(ctx, stepTimeout, func(ctx context.Context) error {
		if err := etcd.checkQuorum(ctx); err != nil {
			return err
		}
		if err := etcd.updateSettings(ctx, r.markLoss); err != nil {
			return err
		}
		for _, addr := range r.GivenUp {
			if err := etcd.writeKey(ctx, givenUpKeys+formatName(addr), "true"); err != nil {
				return err
			}
			if err := etcd.removeMember(ctx, addr); err != nil {
				return err
			}
		}
		if leader, err := etcd.readKey(ctx, patroniKeys+"leader"); err != nil || leader != "" {
			return err
		}
		// Without these keys, Patroni does not know how far the former primary was ahead.
		for _, key := range []string{"status", "optime", "failover"} {
			if err := etcd.deleteKey(ctx, patroniKeys+key); err != nil {
				return err
			}
		}
		if err := etcd.writeKey(ctx, patroniKeys+"sync", fmt.Sprintf(`{"leader":%q,"sync_standby":null}`, formatName(r.Source))); err != nil {
			return err
		}
		return etcd.updateSettings(ctx, func(settings map[string]any) { delete(settings, "pause") })
	})
}

// markLoss records a possible loss in Patroni's settings. The plan includes any earlier one.
func (r Recovery) markLoss(settings map[string]any) {
	if r.MayLose {
		settings[unreportedSetting] = r.LastWrite.Format(time.RFC3339Nano)
	}
}

// addUnreportedLoss makes a recovery include a loss that Patroni's settings record.
func (e *etcdClient) addUnreportedLoss(ctx context.Context, r *Recovery) error {
	if err := e.checkQuorum(ctx); err != nil {
		return err
	}
	text, err := e.readKey(ctx, patroniKeys+"config")
	if err != nil || text == "" {
		return err
	}
	return r.addMarkedLoss([]byte(text))
}

// addMarkedLoss reads the mark of [Recovery.markLoss] from Patroni's settings.
func (r *Recovery) addMarkedLoss(text []byte) error {
	var settings dbcluster.Replication
	if err := json.Unmarshal(text, &settings); err != nil {
		return fmt.Errorf("read the configuration of Patroni: %w", err)
	}
	if settings.UnreportedLoss != "" {
		lastWrite, _ := time.Parse(time.RFC3339Nano, settings.UnreportedLoss) // zero means unknown
		r.addLoss(lastWrite)
	}
	return nil
}

// addLoss keeps the earlier beginning of two losses, or an unknown one.
func (r *Recovery) addLoss(lastWrite time.Time) {
	if !r.MayLose || lastWrite.Before(r.LastWrite) {
		r.MayLose, r.LastWrite = true, lastWrite
	}
}

// updateSettings changes Patroni's dynamic configuration.
func (e *etcdClient) updateSettings(ctx context.Context, change func(map[string]any)) error {
	text, err := e.readKey(ctx, patroniKeys+"config")
	if err != nil {
		return err
	}
	changed, err := changeSettings([]byte(text), change)
	if err != nil {
		return err
	}
	return e.writeKey(ctx, patroniKeys+"config", changed)
}

func changeSettings(text []byte, change func(map[string]any)) (string, error) {
	var settings map[string]any
	if json.Unmarshal(text, &settings) != nil || len(settings) == 0 {
		return "", errors.New("etcd lacks the configuration of Patroni")
	}
	change(settings)
	text, err := json.Marshal(settings)
	return string(text), err
}

// ReportLoss waits for the primary. If this recovery or an interrupted one may have lost writes, it then makes
// the processes treat each database as one that went back in time.
func (m Machine) ReportLoss(ctx context.Context, c Cluster, r Recovery) error {
	etcd, err := newEtcdClient(c)
	if err != nil {
		return err
	}
	return systemd.AddUnitLog(ctx, await(ctx, stepTimeout, func(ctx context.Context) error {
		primary, err := etcd.findWritable(ctx, r)
		if err != nil {
			return err
		}
		if err := etcd.addUnreportedLoss(ctx, &r); err != nil || !r.MayLose {
			return err
		}
		if _, err := etcd.queryServer(ctx, primary, "postgres", countRecovery); err != nil {
			return err
		}
		row, err := etcd.queryServer(ctx, primary, "postgres", "SELECT string_agg(datname, ' ') FROM pg_database WHERE datname ~ '^sotto_[a-z]+$'")
		if err != nil {
			return err
		}
		for database := range strings.FieldsSeq(row[0]) {
			if _, err := etcd.queryServer(ctx, primary, database, selectDurability+store.FormatLossReport(r.LastWrite)); err != nil {
				return fmt.Errorf("report the loss in %s: %w", database, err)
			}
		}
		return etcd.updateSettings(ctx, func(settings map[string]any) { delete(settings, unreportedSetting) })
	}), patroniUnit)
}

// ReportEarlierLoss finishes a recovery with a quorum that was interrupted on any machine, and reports
// whether there was one. The database must have a primary.
func (m Machine) ReportEarlierLoss(ctx context.Context, c Cluster) (bool, error) {
	etcd, err := newEtcdClient(c)
	if err != nil {
		return false, err
	}
	r := Recovery{Source: m.Addr}
	if err := await(ctx, startTimeout, func(ctx context.Context) error { return etcd.addUnreportedLoss(ctx, &r) }); err != nil || !r.MayLose {
		return false, err
	}
	fmt.Fprintln(m.Out, "Finishing a recovery of the database that was interrupted.")
	if err := m.ReportLoss(ctx, c, r); err != nil {
		return false, err
	}
	fmt.Fprintln(m.Out, "It may have lost writes. Follow the remedy of the fault database_rewound.")
	return true, nil
}

// CheckOff returns an error if a server that an interrupted recovery has given up is on again, or if
// those that it has left can form a quorum. They may have taken writes since.
func (r Recovery) CheckOff(ctx context.Context, request Request) error {
	voters := slices.DeleteFunc(slices.Clone(r.Left), func(addr netip.Addr) bool { return !isListening(ctx, addr, dbcluster.EtcdClientPort) })
	if len(voters) > 1 {
		name := request.GetName(voters[0])
		return fmt.Errorf("the other servers may have a primary again. To keep what they have stored since, remove this node on node %s with `sotto ctl node remove`, "+
			"and %s. To discard that, run `systemctl stop sotto-patroni sotto-etcd` on each of them, and this command again", name, FormatRejoinAdvice(name))
	}
	for _, addr := range r.GivenUp {
		if name := request.GetName(addr); isListening(ctx, addr) {
			return fmt.Errorf("an interrupted recovery has given node %s up, but it is on again. To keep what it has stored since, remove this node there "+
				"with `sotto ctl node remove`, and %s. To discard that, switch it off, and run this command again", name, FormatRejoinAdvice(name))
		}
	}
	return nil
}

// findWritable returns the primary. Patroni may have elected another server than the source.
func (e *etcdClient) findWritable(ctx context.Context, r Recovery) (netip.Addr, error) {
	for _, host := range append([]netip.Addr{r.Source}, e.hosts...) {
		if server := e.surveyServer(ctx, host); server.isLeader && server.isWritable {
			return host, nil
		}
	}
	return netip.Addr{}, errors.New("no server has become the primary")
}

// setAsideIfGivenUp precedes the join of etcd, which would let Patroni rewind this machine's data.
func (m Machine) setAsideIfGivenUp(ctx context.Context, etcd *etcdClient) error {
	key := givenUpKeys + formatName(m.Addr)
	if value, err := etcd.readKey(ctx, key); err != nil || value == "" {
		return err
	}
	switch health, err := dbcluster.NewObserver().ReadHealth(ctx); {
	case err != nil:
		return err
	case !health.HasPrimary():
		return errors.New("a recovery has given this server up, but the database has no primary: run `sotto setup recover` on another server")
	case !health.FindServer(m.Addr).IsWorking(): // it works if it has returned before that recovery could remove it
		if err := m.setDataAside(ctx); err != nil {
			return err
		}
	}
	return etcd.deleteKey(ctx, key)
}
