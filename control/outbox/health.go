package outbox

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

// ListDependencies is a dependency.Source of the operator's endpoints. Subscribers are not among them:
// their receivers are the choice of users and applications.
func (o *Outbox) ListDependencies(ctx context.Context) (statuses []dependency.Status, _ error) {
	endpoints, err := o.List(ctx)
	for _, e := range endpoints {
		statuses = append(statuses, e.Describe(dependency.Service{
			Name: "webhook " + e.ID, Remedy: "repair the receiver at " + e.Host + "; `sotto ctl webhooks` shows its queue, and can enable it again",
		}))
	}
	return statuses, err
}

// Describe returns the status of the receiver. It fails only while it is disabled or events wait for it.
func (s Status) Describe(receiver dependency.Service) dependency.Status {
	o := dependency.Outcomes{LastSuccess: s.lastDelivery}
	switch {
	case s.Disabled:
		o.Error = "the endpoint is disabled: " + s.LastError
	case s.Queued > 0 && !s.failingSince.IsZero():
		o.Error, o.FailingSince = s.LastError, s.failingSince
	}
	return receiver.Describe(o, time.Now())
}
