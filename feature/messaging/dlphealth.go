package messaging

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/compliance"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

// maxDLPLag is how long a change may stay unchecked. It exceeds the timeout of one check.
const maxDLPLag = time.Minute

// newContentSource returns the outside services of this node's content processes. A DLP provider also
// fails by the age of its oldest unchecked change, which every node sees, whichever process asks it.
func newContentSource(hub *contentlink.Hub, journal *compliance.Journal, domain string) dependency.Source {
	var meters map[string]*compliance.LagMeter // by provider; only the health check lists the Set
	return func(ctx context.Context) ([]dependency.Status, error) {
		statuses, providers, err := hub.FetchDependencies(ctx)
		if err != nil {
			return nil, err
		}
		previous, now := meters, time.Now()
		meters = map[string]*compliance.LagMeter{}
		for _, name := range providers {
			if meters[name] = previous[name]; meters[name] == nil {
				meters[name] = new(compliance.LagMeter)
			}
			lag, err := journal.MeasureLag(ctx, meters[name], compliance.Subscription{Domain: domain, Service: wire.DLPService, Name: name}, now)
			if err == nil && !lag.Since.IsZero() && now.Sub(lag.Since) >= maxDLPLag { // another check reports the database
				statuses = addDLPLag(statuses, contentlink.DescribeDLPProvider(name), lag, now)
			}
		}
		return statuses, nil
	}
}

// addDLPLag adds the lag to what a content process reports of a provider. A provider that works through
// a long history is only advice.
func addDLPLag(statuses []dependency.Status, provider dependency.Service, lag compliance.Lag, now time.Time) []dependency.Status {
	o := dependency.Outcomes{Error: fmt.Sprintf("the oldest unchecked change has waited at least %d min", now.Sub(lag.Since)/time.Minute)}
	if now.Sub(lag.AdvancedAt) < maxDLPLag {
		provider.Finding, provider.Remedy = dependency.Warning, "wait while the provider catches up, or make it respond faster"
	}
	if i := slices.IndexFunc(statuses, func(s dependency.Status) bool { return s.Name == provider.Name }); i >= 0 {
		if o.LastSuccess = statuses[i].LastSuccess; statuses[i].Error != "" {
			o.Error += "; " + statuses[i].Error
		}
		statuses = slices.Delete(statuses, i, i+1)
	}
	return append(statuses, provider.Describe(o, now))
}
