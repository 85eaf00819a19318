package main

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/kmsserver"
	"github.com/sotto-edge/sotto/control/exposure"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// kmsLocationFlags converts to kmsserver.Location.
type kmsLocationFlags struct {
	Data     string `required:"" help:"Data directory of the KMS." placeholder:"DIR"`
	Database string `help:"SQLite file or PostgreSQL connection string (default: <data>/kms.db)." placeholder:"DATABASE"`
	Domain   string `default:"localhost" help:"Email domain whose keys the KMS holds." placeholder:"DOMAIN"`
}

// newSealFlags converts to kmsserver.NewSeal.
type newSealFlags struct {
	NewShares  string `xor:"new" required:"" help:"Seal with shares. 3/5 prints five shares, any three of which unseal." placeholder:"THRESHOLD/TOTAL"`
	NewSealKey string `xor:"new" required:"" help:"Seal with a new key file, which must be outside the data directory. If the keys are protected, <data>-seal/key becomes a systemd credential instead." placeholder:"FILE"`
	NewModule  string `xor:"new" required:"" help:"Seal a standalone KMS with a hardware module: the command line of sotto-hsm, split at spaces." placeholder:"COMMAND"`
}

// warnOfExposure warns if the new seal is on the disk of a protected machine.
func (f newSealFlags) warnOfExposure(env environment) {
	if f.NewShares != "" {
		exposure.Warn(env.Err, "each share", exposure.Stdout)
	}
	exposure.Warn(env.Err, "the seal key", f.NewSealKey)
}

// kmsInit is optional with a key file, which `kms serve` creates on first start.
type kmsInit struct {
	kmsLocationFlags
	newSealFlags
}

// Run creates the root key and prints the shares.
func (c kmsInit) Run(env environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	defer c.warnOfExposure(env)
	return kmsserver.Init(ctx, kmsserver.Location(c.kmsLocationFlags), kmsserver.NewSeal(c.newSealFlags), env.Out)
}

type kmsReshare struct {
	kmsLocationFlags
	SealKey string `help:"Key file that currently unseals the root key (default: <data>-seal/key, or its systemd credential)." placeholder:"FILE"`
	unsealFlags
	newSealFlags
}

// Run re-wraps the root key and prints the new shares.
func (c kmsReshare) Run(env environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	defer c.warnOfExposure(env)
	return kmsserver.Reshare(ctx, kmsserver.Location(c.kmsLocationFlags), c.config(env, c.SealKey), kmsserver.NewSeal(c.newSealFlags), env.Out)
}
