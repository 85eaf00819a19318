package appliance

import (
	"context"

	"github.com/sotto-edge/sotto/internal/feature/access"
)

// openAccess opens the store of grants, which the later features check credentials against.
func (a *appliance) openAccess(ctx context.Context) (err error) {
	cfg := access.Config{Database: a.core.database, Log: a.log, Metrics: a.metrics}
	if a.identity != nil {
		cfg.Accounts, cfg.Domain = a.identity.Follower.Statuses(), a.identity.Domain
	}
	if a.access, err = access.Open(ctx, cfg); err != nil {
		return err
	}
	if a.identity != nil {
		handler := a.identity.Accounts.Middleware(access.NewAccountHandler(a.access, a.core.events.Activity.Add))
		a.access.AddRoute(a.core.recordRefusals(handler), access.AccountPath, access.AccountPath+"/")
	}
	if a.cluster != nil {
		a.cluster.Grants = a.access
	}
	a.add(a.access.Parts)
	return nil
}
