package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/cmd/internal/sipserver"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/exposure"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/feature/sip/attach"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
)

type sipCommand struct {
	Serve   sipServe   `cmd:"" default:"withargs" help:"Run a gateway that connects to sip.server_url."`
	Backup  sipBackup  `cmd:"" help:"Write the gateway's settings, CDRs and key to an encrypted file. The gateway may be running."`
	Restore sipRestore `cmd:"" help:"Restore a backup of the gateway, or verify it (--verify)."`
	Key     sipKey     `cmd:"" help:"Print the key of the gateway's database, for sip.secret_key of a gateway on another machine, or replace it (--replace)."`
	Child   sipChild   `cmd:"" hidden:"" help:"Run the gateway of a server on this machine. The server starts this."`
}

// sipLocation selects the configuration file and the gateway's data directory.
type sipLocation struct {
	Config string `env:"SOTTO_CONFIG" help:"Configuration file with the [sip] section." placeholder:"FILE"`
	Data   string `help:"Data directory of the gateway (default: sip in server.data_dir)." placeholder:"DIR"`
}

func (l sipLocation) Load(env environment) (config.Config, string, error) {
	cfg, data, err := location(l).Load(env)
	return cfg, cmp.Or(l.Data, datadir.SIP(data)), err
}

type sipServe struct {
	sipLocation
	CPUProfile string `name:"cpu-profile" hidden:"" placeholder:"FILE" help:"File for CPU profiles; SIGUSR2 starts and stops profiling."`
}

// Run serves until SIGINT, SIGTERM or SIGUSR1.
func (c sipServe) Run(env environment) error {
	return location(c.sipLocation).RunServer(env, func(opts daemon.Options) error {
		gateway := sipserver.Config{
			Dir: cmp.Or(c.Data, datadir.SIP(opts.DataDir)), Backups: backups.ScheduleOf(opts.Config.Backup), Version: version, Log: slog.Default(),
			CPUProfile: c.CPUProfile, PublicAddresses: opts.Config.Media.PublicAddresses, Site: attach.DescribeSite(opts.Config.Cluster),
		}
		if opts.Config.Log.Format != "json" {
			gateway.Stdout = env.Out // for the banner
		}
		return sipserver.Run(context.Background(), gateway, opts.Config.SIP)
	})
}

type sipChild struct {
	Data    string        `required:"" help:"Data directory of the gateway." placeholder:"DIR"`
	Backups scheduleFlags `embed:"" prefix:"backup-"`
}

// Run serves until the parent exits, or SIGINT or SIGTERM.
func (c sipChild) Run(env environment) error {
	return sipserver.RunChild(context.Background(), sipserver.Config{
		Dir: c.Data, Backups: backups.Schedule(c.Backups), Version: version, Stderr: env.Err,
	})
}

type sipBackup struct {
	sipLocation
	backupFlags
}

// Run backs up a gateway.
func (c sipBackup) Run(env environment) error {
	cfg, dir, err := c.Load(env)
	if err != nil {
		return err
	}
	return c.write(env, backups.TargetOf(service.SIPData(dir, cfg.SIP.Database)))
}

type sipRestore struct {
	sipLocation
	restoreFlags
}

// Run restores or verifies a backup of a gateway.
func (c sipRestore) Run(env environment) error {
	cfg, data, err := location(c.sipLocation).Load(env)
	if err != nil {
		return err
	}
	gateway := service.SIPData(cmp.Or(c.Data, datadir.SIP(data)), cfg.SIP.Database)
	return c.restore(env, backups.TargetOf(gateway).AssignNode(data))
}

type sipKey struct {
	sipLocation
	Replace     bool   `help:"Encrypt the database under a new key, and print no key. Every gateway of the database must be stopped."`
	PreviousKey string `type:"existingfile" placeholder:"FILE" help:"With --replace, after you have changed sip.secret_key: file with its previous value."`
}

// Run prints the key, which it decrypts if the machine's keys are protected.
func (c sipKey) Run(env environment) error {
	cfg, dir, err := c.Load(env)
	if err != nil {
		return err
	}
	if c.Replace {
		return c.replaceKey(env, dir, cfg.SIP)
	} else if c.PreviousKey != "" {
		return errors.New("sip: --previous-key needs --replace")
	}
	key := []byte(cfg.SIP.SecretKey + "\n")
	if cfg.SIP.SecretKey == "" {
		if err := dirowner.Run(dir, func() (err error) {
			key, err = secretfile.Read(filepath.Join(dir, datadir.SIPSecretKey))
			return err
		}); err != nil {
			return fmt.Errorf("sip: read the key, which the gateway creates at its first start: %w", err)
		}
	}
	exposure.Warn(env.Err, "the key", exposure.Stdout)
	_, err = env.Out.Write(key)
	return err
}

func (c sipKey) replaceKey(env environment, dir string, settings config.SIP) (err error) {
	var previous []byte
	if c.PreviousKey != "" {
		if previous, err = os.ReadFile(c.PreviousKey); err != nil {
			return err
		}
	}
	if _, err := os.Stat(dir); err != nil { // root must not create it
		return fmt.Errorf("sip: no gateway has run here: %w", err)
	}
	if err := dirowner.Run(dir, func() error { return sipserver.ReplaceKey(context.Background(), dir, settings, previous) }); err != nil {
		return err
	}
	fmt.Fprintln(env.Out, "The database is encrypted under the new key. Give that key to any other gateway of this database before you start it.")
	return nil
}
