package dialin

import (
	"context"
	"errors"
	"net/http"

	"github.com/sotto-edge/sotto/control/health"
	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/version"
)

// reportGatewayProblems also tracks the trunks. Their failure is advice: a carrier's outage is no reason
// to restart or avoid a node.
func (p *Phones) reportGatewayProblems(ctx context.Context) (findings []health.Fault) {
	trunks, failures := map[string]dependency.Service{}, map[string]error{}
	if p.hub.FindRefusal() != nil {
		findings = append(findings, health.Fault{
			Kind: health.ServiceNotReady, Subject: "sip", Found: "a SIP gateway is older than version " + version.OldestSupported,
			Remedy: "upgrade it on its machine",
		})
	}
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
				trunks[t.Name] = dependency.Service{
					Name: "trunk " + t.Name, Finding: string(health.TrunkFailing), Grace: health.StartupGrace,
					Remedy: "`sotto ctl sip status` shows the error; if the carrier ignores OPTIONS, set keepaliveSeconds=-1",
				}
				if t.Error != "" {
					failures[t.Name] = errors.New("the trunk is unreachable or not registered: " + t.Error)
				}
			}
		}
	}
	p.trunks.Replace(trunks)
	for name := range trunks {
		p.trunks.Find(name).Record(failures[name])
	}
	return findings
}

// checkGatewayVersion accepts a gateway that does not answer, because that says nothing about its version.
func checkGatewayVersion(ctx context.Context, gateway http.RoundTripper) error {
	if own, _ := fetchSIPList[sipapi.GatewayInfo](ctx, gateway, "gateways"); len(own) > 0 {
		return version.CheckPeer("the SIP gateway "+own[0].Name, own[0].Version)
	}
	return nil
}
