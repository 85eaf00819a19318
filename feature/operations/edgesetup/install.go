package edgesetup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/control/runningconfig"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// install starts the server with the plan, or restores what ran before.
func (p *plan) install(ctx context.Context) error {
	wasGranted, err := unit.GrantsKernelForwarding(ctx)
	if err != nil {
		return err
	}
	if err := p.prepareBackups(); err != nil {
		return err
	}
	isStarted, ran := unit.IsStarted(ctx), p.readRunningConfig()
	if err := p.start(ctx, wasGranted); err != nil {
		return errors.Join(err, p.rollBack(context.WithoutCancel(ctx), wasGranted, isStarted, ran))
	}
	return systemd.Control(ctx, "enable", unit.Unit())
}

// readRunningConfig ignores a copy from before an upgrade in place, which reads the file without the unit.
func (p *plan) readRunningConfig() []byte {
	var started time.Time
	if p.running != nil {
		started, _ = dirlock.ReadStartTime(p.server.DataDir) // the server may have just stopped
	}
	return runningconfig.Read(systemd.ConfigFile, started)
}

func (p *plan) changesForwarding(wasGranted bool) bool {
	return p.KernelForwarding != nil && *p.KernelForwarding != wasGranted
}

func (p *plan) start(ctx context.Context, wasGranted bool) error {
	raisesLimits := p.checkBufferLimits()
	mustRestart := p.running == nil || raisesLimits || p.changesForwarding(wasGranted) || !bytes.Equal(p.previous, p.file.Bytes()) ||
		dirlock.IsEditedSinceStart(p.server.DataDir, systemd.ConfigFile)
	if mustRestart {
		// This precedes the other changes, because the file's time tells the run after a kill that a restart is due.
		if err := systemd.WriteConfig(systemd.ConfigFile, p.file.Bytes()); err != nil {
			return err
		}
	}
	if err := hostsetup.ConfigureForwarding(ctx, unit, p.KernelForwarding, p.Stderr); err != nil {
		return err
	}
	if raisesLimits {
		p.raiseBufferLimits()
	}
	if !mustRestart {
		p.report("Server", "keeps running, because nothing has changed")
		return systemd.Control(ctx, "reload", unit.Unit()) // retries ACME
	}
	if err := unit.Restart(ctx); err != nil {
		return err
	}
	p.report("Server", "running with %s", systemd.ConfigFile)
	return nil
}

func (p *plan) rollBack(ctx context.Context, wasGranted, wasStarted bool, ran []byte) error {
	err := systemd.Control(ctx, "stop", unit.Unit())
	if p.changesForwarding(wasGranted) {
		err = errors.Join(err, unit.SetKernelForwarding(ctx, wasGranted))
	}
	switch {
	case !p.file.Exists:
		err = errors.Join(err, os.RemoveAll(systemd.ConfigFile))
	case !wasStarted:
		err = errors.Join(err, systemd.WriteConfig(systemd.ConfigFile, p.previous))
	default:
		note, restoreErr := runningconfig.Restore(systemd.ConfigFile, p.previous, ran, systemd.WriteConfig, func() error { return unit.Restart(ctx) })
		if note != "" {
			p.report("Server", "%s", note)
		}
		err = errors.Join(err, restoreErr)
	}
	if err != nil {
		return fmt.Errorf("restore the previous state: %w", err)
	}
	p.report("Server", "the changes were undone")
	return nil
}
