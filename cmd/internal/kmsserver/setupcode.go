package kmsserver

import (
	"context"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/internal/kms/setupcode"
)

// offersSetupCode reports whether the KMS creates its own root key, and has accounts and services
// for the console's setup step.
func (c Config) offersSetupCode() bool {
	return !c.Unseal.withoutFile() && c.Identity != "" && len(c.ServiceKeys) > 0
}

// printSetupCode issues the code. It must never be logged, because the appliance reads the log.
func (c Config) printSetupCode(ctx context.Context, codes setupcode.Verifier) error {
	code, err := codes.Issue(ctx, time.Now())
	if err != nil {
		return fmt.Errorf("kms: issue the setup code: %w", err)
	}
	const hint = "turns on encrypted recording and search in the console's setup guide"
	if daemon.WantsJSON() {
		daemon.PrintJSON(c.Stdout, "setup code created", "setup_code", code, "valid_days", setupcode.LifetimeDays, "hint", hint)
	} else {
		fmt.Fprintf(c.Stdout, "  Setup code   %s  (printed only once; valid for %d days)\n               %s\n", code, setupcode.LifetimeDays, hint)
	}
	return nil
}
