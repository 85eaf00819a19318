package dialin

import (
	"context"
	"fmt"

	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
)

// checkRedundancy is the redundancy.Check of this node's gateways. Only gateways that share a
// database stand in for each other.
func (p *Phones) checkRedundancy(ctx context.Context, r *redundancy.Report) {
	for _, c := range p.hub.ListConnections() {
		gateways, _ := fetchSIPList[sipapi.GatewayInfo](ctx, c.Admin, "gateways") // one that does not answer is not counted
		for _, g := range gateways {
			p.lastDatabase.Store(&g.Database)
			r.AddService(describeGateways(g.Database, c.Remote))
			for _, t := range g.Trunks {
				trunk := redundancy.Service{
					Kind: redundancy.SIP, Name: fmt.Sprintf("the trunk %q", t.Name),
					Remedy: "have the carrier accept a second gateway; `sotto ctl sip status` shows the errors",
				}
				if t.Error == "" {
					trunk.Instances = []string{c.Remote}
				}
				r.AddService(trunk)
			}
			r.AddUnobserved(redundancy.SIP, "the address that carriers and phones call", "give them every gateway's address, or a name with an SRV record for each")
		}
	}
	if database := p.lastDatabase.Load(); database != nil {
		r.AddService(describeGateways(*database))
	} else if p.cfg.HasChild {
		r.AddSinglePoint(redundancy.SIP, fmt.Sprintf("the SIP gateway of node %s has not started", p.cfg.Cluster.Links.Self()), "run `sotto doctor` on that node")
	}
}

func describeGateways(database string, instances ...string) redundancy.Service {
	return redundancy.Service{
		Kind: redundancy.SIP, Name: fmt.Sprintf("the SIP gateway (database %.8s)", database), Instances: instances,
		Remedy: "run gateways on two machines, with the same sip.database and sip.secret_key",
	}
}
