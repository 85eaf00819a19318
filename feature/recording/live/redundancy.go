package live

import (
	"context"
	"fmt"
	"strings"

	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
)

// CheckRedundancy is the redundancy.Check of the destinations that this node's connectors offer.
func (c *Connectors) CheckRedundancy(ctx context.Context, r *redundancy.Report) {
	addDestination := func(name string, instances ...string) {
		r.AddService(redundancy.Service{
			Kind: redundancy.Streaming, Name: fmt.Sprintf("streaming to %q", name), Instances: instances,
			Remedy: "give the connector of another machine the same streaming.destinations",
		})
	}
	for _, entry := range c.cfg.Destinations {
		name, _, _ := strings.Cut(entry, "=")
		addDestination(name)
	}
	// Without a room, Stop only keeps an unapproved connector from asking the KMS, which audits that.
	for _, connector := range c.hub.List(ctx, streamlink.Query{Stop: !r.Interactive}) {
		for _, d := range connector.Destinations {
			addDestination(d.Name, connector.Remote)
			if connector.Certified {
				r.AddService(redundancy.Service{
					Kind: redundancy.Streaming, Name: fmt.Sprintf("streaming of encrypted meetings to %q", d.Name), Instances: []string{connector.Remote},
					Remedy: "approve the connector of another machine; `sotto ctl stream connectors` prints the command",
				})
			}
			if strings.HasSuffix(d.Label, "(HLS)") {
				r.AddUnobserved(redundancy.Streaming, fmt.Sprintf("the HLS directory of %q and its web server", d.Name), "mount the same replicated storage on every connector's machine")
			}
		}
	}
}
