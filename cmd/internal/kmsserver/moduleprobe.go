package kmsserver

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/kms/seal"
)

// trackModule reports a hardware module as an outside service. A failure is advice, because an unsealed KMS
// needs the module only for a new root key. The probe uses the open session, because repeated logins with
// an outdated PIN would lock the module.
func trackModule(set *dependency.Set, module seal.Keeper) {
	var requests singleflight.Group // a request cannot be canceled, so a hung module blocks one goroutine
	set.Track(dependency.Service{
		Name: "hardware module", Finding: dependency.Warning, ProbeInterval: 15 * time.Minute,
		Remedy: "repair the module, which the KMS needs to start, and then restart the KMS",
		Probe: func(ctx context.Context) error {
			select {
			case result := <-requests.DoChan("", func() (any, error) { return module.Wrap(make([]byte, seal.KeyLen), []byte("health probe")) }):
				if errors.Is(result.Err, seal.ErrSealed) {
					return context.Canceled // the KMS has closed the session, which says nothing about the module
				}
				return result.Err
			case <-ctx.Done():
				return ctx.Err()
			}
		},
	})
}
