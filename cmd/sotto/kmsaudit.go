package main

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/kmsserver"
	"github.com/sotto-edge/sotto/internal/system/run"
)

type kmsAudit struct {
	Verify kmsVerify    `cmd:"" help:"Check that no audit record was changed, removed, reordered or truncated. The KMS may be running."`
	List   kmsAuditList `cmd:"" help:"Print an organization's audit records as JSON lines. The KMS may be running."`
}

type kmsAuditList struct {
	kmsStorageFlags
	Organization string   `arg:"" help:"Domain of the organization."`
	Event        string   `help:"Print only the events that begin with this, such as disclosure." placeholder:"PREFIX"`
	After        int64    `help:"Print only the records after this row number." placeholder:"ROW"`
	Archives     []string `type:"existingdir" help:"Directory with further archives, besides <data>/audit-archives. Repeatable." placeholder:"DIR"`
}

// Run prints the records, oldest first.
func (c kmsAuditList) Run(env environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	in, err := c.locate(env)
	if err != nil {
		return err
	}
	return kmsserver.ListAudit(ctx, kmsserver.ListConfig{Data: in.Dir, Database: in.Database, Domain: c.Organization, EventPrefix: c.Event, After: c.After, Archives: c.Archives}, env.Out)
}

type kmsVerify struct {
	kmsStorageFlags
	SealKey  string   `help:"Key file that unseals the root key. Without it, chain heads are not verified (default: <data>-seal/key, if it exists)." placeholder:"FILE"`
	Anchor   []string `help:"Chain head from an earlier run that must still be in the chain. Repeatable." placeholder:"CHAIN/ROW/HASH"`
	Archives []string `type:"existingdir" help:"Also verify the archives in this directory, and fail unless the given directories have a complete copy of each. Repeatable." placeholder:"DIR"`
}

// Run prints a line for each chain and each problem, and fails if there is a problem.
func (c kmsVerify) Run(env environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	in, err := c.locate(env)
	if err != nil {
		return err
	}
	problems, err := kmsserver.VerifyAudit(ctx, kmsserver.VerifyConfig{Data: in.Dir, Database: in.Database, SealKey: c.SealKey, Anchors: c.Anchor, Archives: c.Archives}, env.Out)
	if err == nil && problems > 0 {
		return cli.Failed{Code: 1}
	}
	return err
}
