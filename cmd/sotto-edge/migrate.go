package main

import (
	"context"
	"io"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dbmove"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/version"
)

type migrateCommand struct{ cli.Location }

// Run moves the SQLite database to PostgreSQL.
func (c migrateCommand) Run(env cli.Environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	cfg, dir, err := c.Load(env)
	if err != nil {
		return err
	}
	return migrate(ctx, cfg, dir, env.Out)
}

// migrate refuses a database of sotto, whose other tables it would leave behind.
func migrate(ctx context.Context, cfg config.Config, dir string, out io.Writer) error {
	to := dbmove.Destination{URL: cfg.Store.Database, Domains: appliance.DescribeStore(cfg, dir, nil).Domains}
	cfg.Store.Database = ""
	if err := appliance.CheckData(ctx, edition.Edge, cfg, dir); err != nil {
		return err
	}
	return dbmove.Migrate(ctx, dir, to, nil, version.String(), out)
}
