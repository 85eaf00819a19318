package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/exposure"
	"github.com/sotto-edge/sotto/control/kitrecord"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

// secretFlags converts to backups.Secret.
type secretFlags struct {
	PassphraseFile string `xor:"secret" required:"" type:"existingfile" placeholder:"FILE" help:"File whose first line is the passphrase (at least 12 characters)."`
	KeyFile        string `xor:"secret" required:"" type:"existingfile" placeholder:"FILE" help:"File with age keys, the recovery kit, or - for standard input. Public keys (age1…) are enough to back up; restoring requires the private keys."`
}

// backupFlags are common to the three backup commands.
type backupFlags struct {
	secretFlags
	Output string `required:"" placeholder:"FILE" help:"File to write. It must not exist."`
}

func (f backupFlags) write(env environment, target backups.Target) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	return backups.Write(ctx, backups.WriteConfig{Secret: backups.Secret(f.secretFlags), Output: f.Output, Version: version}, target, env.Out)
}

type backupCommand struct {
	location
	Directory      string `xor:"output" placeholder:"DIR" help:"Write the set into this new or empty directory instead. The appliance need not be running."`
	Output         string `xor:"output" placeholder:"FILE" help:"Write only the appliance's part, without its services, to this file. It must not exist."`
	PassphraseFile string `xor:"secret" type:"existingfile" placeholder:"FILE" help:"File whose first line is the passphrase (at least 12 characters)."`
	KeyFile        string `xor:"secret" type:"existingfile" placeholder:"FILE" help:"File with age keys; public ones (age1…) are enough (default with --directory: backup.keys)."`

	AcceptDestination string `xor:"output" placeholder:"DEST" help:"Use this destination although it lacks its marker, as after the replacement of its disk."`
}

// Validate checks the combination of flags.
func (c backupCommand) Validate() error {
	switch secret := c.PassphraseFile + c.KeyFile; {
	case c.Output != "" && secret == "":
		return errors.New("--output needs --passphrase-file or --key-file")
	case c.Output+c.Directory == "" && secret != "":
		return errors.New("--passphrase-file and --key-file need --directory or --output")
	}
	return nil
}

// Run writes a set, or the appliance's part alone.
func (c backupCommand) Run(env environment) error {
	node, err := loadNode(c.location, env)
	if err != nil {
		return err
	}
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	secret := secretFlags{c.PassphraseFile, c.KeyFile}
	if c.Output != "" {
		return backupFlags{secret, c.Output}.write(env, node.ListTargets()[0])
	}
	defer node.ReportSeparateServices(env.Out)
	if c.Directory != "" {
		return node.WriteSet(ctx, backups.Secret(secret), c.Directory, env.Out)
	}
	return appliance.RequestBackups(ctx, node, (&ctlCommand{location: c.location}).ProvideClient(env), c.AcceptDestination, env.Out)
}

func loadNode(l location, env environment) (backups.Node, error) {
	cfg, dir, err := l.Load(env)
	return service.DescribeNode(cfg, l.Config, dir, version), err
}

type recoveryKitCommand struct {
	location
	KeyFile     string `required:"" type:"existingfile" placeholder:"FILE" help:"The previous recovery kit, a file with a private key of backup.keys, or - for standard input."`
	OfficerFile string `type:"existingfile" placeholder:"FILE" help:"File with the single administrator's officer credential (default: that of the previous kit)."`
}

// Run prints the kit.
func (c recoveryKitCommand) Run(env environment) error {
	node, err := loadNode(c.location, env)
	if err != nil {
		return err
	}
	kit, err := node.BuildKit(c.KeyFile, c.OfficerFile)
	if err == nil {
		_, err = env.Out.Write(kit.Encode())
	}
	if err != nil {
		return err
	}
	exposure.Warn(env.Err, "the recovery kit", exposure.Stdout)
	if err := kitrecord.Write(node.Core.Dir, kit, sealkey.Identify(kit.SealKey), exposure.IsOnDisk(c.KeyFile, exposure.Stdout)); err != nil {
		fmt.Fprintln(env.Err, "warning:", err)
	}
	return nil
}

// scheduleFlags converts to backups.Schedule.
type scheduleFlags struct {
	Keys        []string      `name:"key" sep:"none" help:"Public age key (age1…) to encrypt scheduled backups for. Repeatable." placeholder:"KEY"`
	To          []string      `name:"to" sep:"none" help:"Destination of scheduled backups: a directory, or https://host/bucket/prefix of an S3-compatible store. Repeatable. If unset, no backups are scheduled." placeholder:"DEST"`
	Credentials string        `type:"existingfile" help:"File with the ID:SECRET of an access key that may read, write, list and delete in the bucket." placeholder:"FILE"`
	AccessKey   string        `kong:"-"`
	Every       time.Duration `default:"1h" help:"Interval between backups. An incremental backup has the changes since the last full one." placeholder:"1h"`
	Full        time.Duration `default:"24h" help:"Interval between full backups." placeholder:"24h"`
	Keep        time.Duration `default:"504h" help:"Retention period of backups." placeholder:"504h"`
}

func (f scheduleFlags) start(p *service.Process, data *supervisor.Data) error {
	return backups.Schedule(f).Start(p.Group, backups.TargetOf(data), version, p.Log)
}
