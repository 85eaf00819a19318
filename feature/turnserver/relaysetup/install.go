package relaysetup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/runningconfig"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/cluster/keepalived"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// earlierState is what a rollback restores.
type earlierState struct {
	links     tlscert.Files
	isStarted bool
	config    []byte // read before the start, because an interrupted one may replace the copy
}

// install starts the relay with the plan, or restores what ran before.
func (p *plan) install(ctx context.Context) error {
	ctx, stop := run.UntilSignal(ctx) // an interruption also rolls back
	defer stop()
	before := earlierState{links: readLinks(), isStarted: systemd.Relay.IsStarted(ctx), config: runningconfig.Read(systemd.RelayConfigFile, time.Time{})}
	if err := p.start(ctx); err != nil {
		return errors.Join(err, p.rollBack(context.WithoutCancel(ctx), before))
	}
	if p.replacesCoturn {
		p.report("coturn", "stopped; `sotto-turn setup undo` goes back to it")
	}
	return systemd.Control(ctx, "enable", systemd.RelayUnit)
}

func (p *plan) start(ctx context.Context) error {
	if err := errors.Join(systemd.CreatePublicDir(configDir), linkCertificate(p.Certificate), p.keepCopyUntilIssuance(dataDir)); err != nil {
		return err
	}
	forgetIssuanceError()
	if p.canReload() {
		if !bytes.Equal(p.previous, p.file.Bytes()) {
			if err := writeForRelay(systemd.RelayConfigFile, p.file.Bytes()); err != nil {
				return err
			}
		}
		return systemd.Control(ctx, "reload", systemd.RelayUnit) // keeps the allocations, and retries ACME
	}
	if p.replacesCoturn {
		if err := overrideCoturn(ctx); err != nil {
			return err
		}
	}
	if err := writeForRelay(systemd.RelayConfigFile, p.file.Bytes()); err != nil {
		return err
	}
	if p.replacesCoturn {
		if err := systemd.Control(ctx, "stop", coturnUnit); err != nil {
			return err
		}
	}
	return systemd.Relay.Restart(ctx)
}

// canReload reports whether the running relay can take the plan up without a restart. A member that only
// copies credentials and rules must keep its calls over TCP too.
func (p *plan) canReload() bool {
	// Joining a cluster rewrites the seed, so this also finds a join that was killed before its restart.
	if !p.wasRunning || p.replacesCoturn || dirlock.IsEditedSinceStart(dataDir, datadir.Seed(dataDir)) {
		return false
	}
	if p.isMember {
		running, _ := dirlock.ReadInstance(dataDir)
		return p.changesOnlyReloadedKeys(running)
	}
	return bytes.Equal(p.previous, p.file.Bytes()) && !dirlock.IsEditedSinceStart(dataDir, systemd.RelayConfigFile)
}

// changesOnlyReloadedKeys compares the plan with a running relay. The age of the file cannot tell what that
// runs with, because an earlier join may have reloaded it.
func (p *plan) changesOnlyReloadedKeys(running dirlock.Instance) bool {
	return running.Settings == config.DigestRestartKeys(p.relay.Static) &&
		len(config.NeedsRestart(p.readPrevious().WithReloaded(p.relay.Static), p.relay.Static)) == 0
}

func (p *plan) rollBack(ctx context.Context, before earlierState) error {
	err := errors.Join(systemd.Control(ctx, "stop", systemd.RelayUnit), linkCertificate(before.links))
	switch {
	case p.previous == nil:
		err = errors.Join(err, os.RemoveAll(systemd.RelayConfigFile))
	case !before.isStarted:
		err = errors.Join(err, writeForRelay(systemd.RelayConfigFile, p.previous))
	default:
		note, restoreErr := runningconfig.Restore(systemd.RelayConfigFile, p.previous, before.config, writeForRelay, func() error { return systemd.Relay.Restart(ctx) })
		if note != "" {
			p.report("Relay", "%s", note)
		}
		err = errors.Join(err, restoreErr)
	}
	if p.replacesCoturn {
		err = errors.Join(err, p.resumeCoturn(ctx))
	}
	if err != nil {
		return fmt.Errorf("restore the previous state: %w", err)
	}
	p.report("Relay", "the changes were undone")
	return nil
}

// Undo stops the relay, ends its membership, sets its configuration aside, and starts coturn if [Run] has stopped it.
func Undo(ctx context.Context, out io.Writer) error {
	if err := checkUnit(ctx); err != nil {
		return err
	}
	if !exists(systemd.RelayConfigFile) && !exists(coturnOverride) {
		return errors.New("there is no setup to undo")
	}
	c := Config{Stderr: out}
	if err := keepalived.RemoveForRelay(ctx); err != nil { // first, so that a standby takes the calls over
		return err
	}
	if err := systemd.Control(ctx, "disable", "--now", systemd.RelayUnit); err != nil {
		return err
	}
	if err := c.leaveCluster(ctx); err != nil {
		return err
	}
	if err := errors.Join(os.RemoveAll(certificateCopy), runningconfig.Remove(systemd.RelayConfigFile)); err != nil {
		return err
	}
	atomicfile.RemoveAbandoned(configDir)
	if exists(systemd.RelayConfigFile) {
		const kept = systemd.RelayConfigFile + ".undone"
		if err := os.Rename(systemd.RelayConfigFile, kept); err != nil {
			return err
		}
		c.report("Relay", "stopped; its configuration is now %s", kept)
	}
	return c.resumeCoturn(ctx)
}

// writeForRelay writes a file that only root and the relay can read.
func writeForRelay(name string, text []byte) error {
	group, err := user.LookupGroup(unitGroup)
	if err != nil {
		return err
	}
	gid, err := strconv.Atoi(group.Gid)
	if err != nil {
		return err
	}
	return atomicfile.PutForGroup(name, text, gid)
}

func exists(name string) bool {
	_, err := os.Lstat(name)
	return err == nil
}
