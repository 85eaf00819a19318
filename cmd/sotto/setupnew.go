package main

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/exposure"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/feature/identity/password"
	"github.com/sotto-edge/sotto/feature/setup"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

type setupNew struct{ setup.Answers }

// Run sets up a new installation.
func (c setupNew) Run(env environment, parent *setupCommand) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	return setup.Run(ctx, setup.Config{
		Answers: c.Answers, ConfigFile: parent.Config, Stdin: env.In, Stdout: env.Out, Stderr: env.Err, CheckPassword: password.Check,
		HoldsForeignBackups: backups.HoldsForeignBackups, Describe: service.Describe,
	})
}

type setupSealKey struct {
	Action string `arg:"" enum:"protect,unprotect,print" help:"protect encrypts the seal key and the services' keys, and restarts the services that need it. After a change of the seal, it also replaces the storage keys. unprotect puts the keys back into plain files, and print shows the seal key."`
	Kit    string `type:"existingfile" placeholder:"FILE" help:"Recovery kit or copy of the seal key, or - for standard input. It replaces a damaged or missing key."`
}

// Run moves or prints the seal key.
func (c setupSealKey) Run(env environment, parent *setupCommand) error {
	cfg, dir, err := location{Config: parent.Config}.Load(env)
	if err != nil {
		return err
	}
	err = setup.ManageSealKey(context.Background(), c.Action, c.Kit, describeSetupNode(cfg, parent.Config, dir), env.Out)
	if err == nil && c.Action == "print" {
		exposure.Warn(env.Err, "the seal key", exposure.Stdout)
	}
	return err
}

func describeSetupNode(cfg config.Config, configFile, dir string) setup.Node {
	return setup.Node{ConfigFile: configFile, DataDir: dir, Services: service.Describe(cfg, dir), UsesShares: cfg.KMS.Sealed, BackupKeys: cfg.Backup.Keys}
}

type setupKernelForwarding struct {
	State string `arg:"" enum:"on,off" help:"on grants sotto.service CAP_BPF, CAP_NET_ADMIN and CAP_PERFMON, and off revokes them."`
}

// Run grants or revokes the capabilities.
func (c setupKernelForwarding) Run(env environment, parent *setupCommand) error {
	return hostsetup.SetKernelForwarding(context.Background(), systemd.Appliance, c.State == "on", parent.Config, env.Out)
}
