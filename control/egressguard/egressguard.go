// Package egressguard configures the guard of outbound requests to URLs that users and administrators register.
package egressguard

import (
	"fmt"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/egress"
)

// New returns the guard of a configuration.
func New(cfg config.Config) (guard egress.Guard, err error) {
	guard.Networks = cfg.Messaging.ParseEgressNetworks()
	if file := cfg.Messaging.EgressRootsFile; file != "" {
		if guard.Roots, err = certfile.LoadPool(file); err != nil {
			return guard, fmt.Errorf("messaging.egress_roots_file: %w", err)
		}
	}
	return guard, nil
}
