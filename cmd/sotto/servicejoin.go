package main

import (
	"cmp"
	"context"
	"os"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// instanceFlags locate this node's instance of a service.
type instanceFlags struct {
	Config   string `help:"Configuration file of the appliance that runs the service. It supplies the defaults of the other flags. Without --data, the default is the variable SOTTO_CONFIG or /etc/sotto/sotto.toml." placeholder:"FILE"`
	Data     string `help:"Data directory of the service (default: kms or identity in the appliance's data directory)." placeholder:"DIR"`
	Database string `help:"PostgreSQL connection string of the service." placeholder:"DATABASE"`
	Domain   string `help:"Email domain of the service (default: localhost)." placeholder:"DOMAIN"`
}

// locate fills in the flags that are not set from the appliance's configuration. With --data
// alone the service is standalone, and must not get the database of the appliance in SOTTO_CONFIG.
func (f instanceFlags) locate(env environment, kind datadir.Kind) (enrollment.Instance, error) {
	in := service.NewInstance(enrollment.Instance{Service: kind, Dir: f.Data, Database: f.Database, Domain: cmp.Or(f.Domain, "localhost")})
	if f.Config == "" && f.Data != "" {
		return in, nil
	}
	cfg, data, err := location{Config: cmp.Or(f.Config, env.Getenv(cli.ConfigVariable))}.Load(env)
	database, domain := cfg.KMS.Database, cfg.KMS.Domain
	if kind == datadir.KindIdentity {
		database, domain = cfg.Identity.Database, cfg.Identity.Domain
	}
	in.Dir, in.Database, in.Domain = cmp.Or(f.Data, datadir.OfService(data, string(kind))), cmp.Or(f.Database, database), cmp.Or(f.Domain, domain, "localhost")
	return in, err
}

// run calls work with the located instance.
func (f instanceFlags) run(env environment, service datadir.Kind, sealKey string, work func(context.Context, enrollment.Instance) error) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	in, err := f.locate(env, service)
	if err != nil {
		return err
	}
	in.SealKey = cmp.Or(sealKey, datadir.KMSSealKey(in.Dir))
	return work(ctx, in)
}

type inviteFlags struct {
	instanceFlags
	Lifetime time.Duration `default:"1h" help:"Time after which the bundle expires, at most 24h." placeholder:"1h"`
}

func (f inviteFlags) invite(env environment, service datadir.Kind, sealKey string) error {
	return f.run(env, service, sealKey, func(ctx context.Context, in enrollment.Instance) error {
		return in.Invite(ctx, f.Lifetime, env.Out)
	})
}

type joinFlags struct {
	instanceFlags
	Bundle         string `arg:"" optional:"" help:"File with the output of the invite command (default: standard input)." placeholder:"FILE"`
	Force          bool   `xor:"mode" help:"Rename this node's own secrets and SQLite database if they are in the way."`
	ReplaceSecrets bool   `xor:"mode" help:"Use no bundle: make the secrets that this node has or generates those of the service, after a loss or theft. The other nodes must join again."`
}

func (f joinFlags) join(env environment, service datadir.Kind, sealKey string) error {
	var bundle []byte
	var err error
	switch { // before the signal handler is installed, so that Ctrl-C ends a wait for input
	case f.ReplaceSecrets:
	case f.Bundle != "":
		bundle, err = readBundleFile(f.Bundle)
	case env.In != nil:
		bundle, err = enrollment.ReadBundle(env.In)
	}
	if err != nil {
		return err
	}
	return f.run(env, service, sealKey, func(ctx context.Context, in enrollment.Instance) error {
		if f.ReplaceSecrets {
			return in.ReplaceSecrets(ctx, env.Out)
		}
		return in.Join(ctx, string(bundle), f.Force, env.Out)
	})
}

func readBundleFile(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return enrollment.ReadBundle(file)
}

type sealKeyFlag struct {
	SealKey string `help:"Key file that unseals the root key, unless shares or a hardware module do (default: <data>-seal/key)." placeholder:"FILE"`
}

type kmsInvite struct {
	inviteFlags
	sealKeyFlag
}

// Run prints a join bundle of the KMS.
func (c kmsInvite) Run(env environment) error { return c.invite(env, datadir.KindKMS, c.SealKey) }

type kmsJoin struct {
	joinFlags
	sealKeyFlag
}

// Run installs a join bundle of the KMS.
func (c kmsJoin) Run(env environment) error { return c.join(env, datadir.KindKMS, c.SealKey) }

type identityInvite struct{ inviteFlags }

// Run prints a join bundle of the identity service.
func (c identityInvite) Run(env environment) error { return c.invite(env, datadir.KindIdentity, "") }

type identityJoin struct{ joinFlags }

// Run installs a join bundle of the identity service.
func (c identityJoin) Run(env environment) error { return c.join(env, datadir.KindIdentity, "") }

type migrateCommand struct{ location }

// Run moves the SQLite databases to PostgreSQL.
func (c migrateCommand) Run(env environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	cfg, dir, err := c.Load(env)
	if err != nil {
		return err
	}
	return service.Migrate(ctx, cfg, dir, version, env.Out)
}
