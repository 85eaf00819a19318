package clustersetup

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/feature/cluster/provision"
)

type confirmation struct {
	Yes bool `help:"Do not ask. Without a terminal, the command only prints its plan unless it has this flag."`
}

// confirmPlan fails unless the operator agrees, at a terminal or with --yes.
func (c confirmation) confirmPlan(env cli.Environment) error {
	if c.Yes {
		return nil
	}
	return env.Streams().AskToContinue()
}

// runRecovery leaves the signals alone, so that one also ends the question. Each step can be interrupted.
func (c confirmation) runRecovery(env cli.Environment, p Program, cfg provision.RecoveryConfig) error {
	cfg.Confirm = func() error { return c.confirmPlan(env) }
	return p.Node.RecoverDatabase(context.Background(), cfg)
}

type recoverDatabase struct {
	Off []string `help:"Node whose server does not answer, and whose machine you have confirmed to be off. Repeat it for several." placeholder:"NAME"`
	confirmation
}

// Run recovers the database.
func (c recoverDatabase) Run(env cli.Environment, p Program) error {
	return c.runRecovery(env, p, provision.RecoveryConfig{Off: c.Off})
}

type replaceKeys struct{ confirmation }

// Run replaces the database's CA and passwords.
func (c replaceKeys) Run(env cli.Environment, p Program) error {
	return c.runRecovery(env, p, provision.RecoveryConfig{ReplaceKeys: true})
}
