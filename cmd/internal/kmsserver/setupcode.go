package kmsserver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/kms/setupcode"
)

// offersSetupCode reports whether the KMS creates its own root key, and has accounts and services
// for the console's setup step.
func (c Config) offersSetupCode() bool {
	return !c.Unseal.withoutFile() && c.Identity != "" && len(c.ServiceKeys) > 0
}

// printSetupCode issues the code, and shows it at a terminal. An unseen code still makes the console
// offer its setup step.
func (c Config) printSetupCode(ctx context.Context, codes setupcode.Verifier) error {
	code, err := codes.Issue(ctx, time.Now())
	if errors.Is(err, setupcode.ErrTooLate) { // another node of the same database was faster
		return nil
	} else if err != nil {
		return fmt.Errorf("kms: issue the setup code: %w", err)
	}
	const hint = "turns on encrypted recording and search in the console's setup guide"
	const remedy = "`sotto kms setup-code` prints the code that " + hint
	switch {
	case daemon.WantsJSON():
		daemon.PrintJSON(c.Stdout, "no officer exists yet", "hint", remedy)
	case daemon.MayShowSecrets(c.Stdout):
		fmt.Fprintf(c.Stdout, "  Setup code   %s  (valid for %d days)\n               %s\n", code, setupcode.LifetimeDays, hint)
	default:
		fmt.Fprintf(c.Stdout, "  Officers     none yet; %s\n", remedy)
	}
	return nil
}
