package recording

import (
	"context"
	"errors"
	"strings"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/control/health"
)

// ListProbes returns the connectors of this node that respond, for the check of their approvals.
func (h *Hub) ListProbes(ctx context.Context, dialKMS connectorauth.Dialer) (connectors []health.Connector) {
	for _, e := range h.listOwn(ctx) {
		check := func(ctx context.Context) (health.Approval, error) {
			ctx, cancel := context.WithTimeout(ctx, callTimeout)
			defer cancel()
			err := e.requestCertificate(ctx, dialKMS)
			if !errors.Is(err, errNotApproved) {
				return health.Approval{}, err
			}
			if quoted := strings.Split(err.Error(), "`"); len(quoted) > 2 {
				return health.Approval{Command: quoted[1]}, nil
			}
			return health.Approval{Command: "sotto kms approve recorder KEY --officer-file FILE"}, nil
		}
		connectors = append(connectors, health.Connector{Service: "recorder", Instance: e.key, CheckApproval: check})
	}
	return connectors
}

// CheckPresence is the health check of a connector that the appliance does not run itself.
func (h *Hub) CheckPresence(ctx context.Context) []health.Fault {
	if len(h.listOwn(ctx)) > 0 || len(h.listOfPeers(ctx)) > 0 {
		return nil
	}
	return []health.Fault{{
		Kind: health.ServiceMissing, Subject: "recorder", Grace: health.StartupGrace,
		Found:  "no recording connector is connected",
		Remedy: "start `sotto recording serve` on its machine, and read its log",
	}}
}
