package recording

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
)

// The KMS audits each request for a certificate, so its answer is reused for this long.
const (
	interactiveApprovalAge = 15 * time.Second
	periodicApprovalAge    = time.Hour
)

// approvalCheck reports the approved connectors of a node.
type approvalCheck struct {
	hub       *Hub
	dialKMS   connectorauth.Dialer
	approvals sync.Map // approval by the connector's key
}

type approval struct {
	granted   bool
	checkedAt time.Time
}

// NewRedundancyCheck returns a check that counts approved connectors. A cluster that has approved
// none does not record encrypted meetings, and gets no finding.
func NewRedundancyCheck(hub *Hub, dialKMS connectorauth.Dialer) redundancy.Check {
	return (&approvalCheck{hub: hub, dialKMS: dialKMS}).reportConnectors
}

func (c *approvalCheck) reportConnectors(ctx context.Context, r *redundancy.Report) {
	s := redundancy.Service{
		Kind: redundancy.Recorder, Name: "the recording of encrypted meetings",
		Remedy: "approve the recording connector of another machine; `sotto doctor` prints the command there",
	}
	maxAge := periodicApprovalAge
	if r.Interactive {
		maxAge = interactiveApprovalAge
	}
	for _, e := range c.hub.listOwn(ctx) {
		if _, err := identifyConnector(ctx, e.transport); err == nil && c.isApproved(ctx, e, maxAge) {
			s.Instances = append(s.Instances, e.remote)
		}
	}
	for _, a := range c.approvals.Range {
		if a.(approval).granted {
			r.AddService(s)
			return
		}
	}
}

func (c *approvalCheck) isApproved(ctx context.Context, e *endpoint, maxAge time.Duration) bool {
	if a, ok := c.approvals.Load(e.key); ok && time.Since(a.(approval).checkedAt) < maxAge {
		return a.(approval).granted
	}
	err := e.requestCertificate(ctx, c.dialKMS)
	if err == nil || errors.Is(err, errNotApproved) {
		c.approvals.Store(e.key, approval{err == nil, time.Now()})
	}
	return err == nil
}
