package dialin

import (
	"context"

	"github.com/sotto-edge/sotto/internal/control/health"
	sipapi "github.com/sotto-edge/sotto/internal/feature/sip/admin"
)

// reportGatewayProblems returns advice, not faults: a carrier's outage is no reason to restart or avoid a node.
func (p *Phones) reportGatewayProblems(ctx context.Context) (findings []health.Fault) {
	reported := map[string]bool{}
	for _, c := range p.hub.ListConnections() {
		gateways, _ := fetchSIPList[sipapi.GatewayInfo](ctx, c.Admin, "gateways") // another check reports an outage
		for _, g := range gateways {
			if g.CopyProblem != "" {
				findings = append(findings, health.Fault{
					Kind: health.LocalCopyUnusable, Subject: g.Name, Found: g.CopyProblem,
					Remedy: "check the SIP gateway's disk and clock, and restore the link to its database, from which it renews the copy",
				})
			}
			for _, t := range g.Trunks {
				if t.Error == "" || reported[t.Name] {
					continue
				}
				reported[t.Name] = true
				findings = append(findings, health.Fault{
					Kind: health.TrunkFailing, Subject: t.Name, Grace: health.StartupGrace,
					Found:  "the trunk is unreachable or not registered",
					Remedy: "`sotto ctl sip status` shows the error; if the carrier ignores OPTIONS, set keepaliveSeconds=-1",
				})
			}
		}
	}
	return findings
}
