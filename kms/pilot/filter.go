package pilot

import (
	"context"

	"github.com/sotto-edge/sotto/kms/wire"
)

// filterResources adds the secondary's answer for the resources that this KMS does not hold.
func (p *Primary) filterResources(ctx context.Context, caller wire.Caller, r *wire.Request, out *wire.Response, runLocally func() error) error {
	if err := runLocally(); err != nil {
		return err
	}
	authorized := map[wire.ID]bool{}
	for _, id := range out.ResourceIDs {
		authorized[id] = true
	}
	remote := wire.Request{ID: r.ID, Op: r.Op, AuthIDs: r.AuthIDs}
	for _, id := range r.ResourceIDs {
		if authorized[id] {
			continue
		}
		if held, err := holdsObject(ctx, p.Store, wire.URI{Host: p.Host, Kind: wire.Resources, ID: id}); err != nil {
			return errDatabase
		} else if !held {
			remote.ResourceIDs = append(remote.ResourceIDs, id)
		}
	}
	if len(remote.ResourceIDs) == 0 {
		return nil
	}
	var response wire.Response
	err := p.forwardRequest(ctx, caller, &remote, &response)
	out.ResourceIDs = append(out.ResourceIDs, response.ResourceIDs...)
	return err
}
