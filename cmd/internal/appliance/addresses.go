package appliance

import (
	"context"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/cluster/membership"
	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// addAddressCheck reports media addresses at which clients cannot reach this node.
func (a *Appliance) addAddressCheck(public *hostaddr.Public) {
	if c := a.Cluster; c != nil {
		c.Redundancy.AddCheck(redundancy.NewAddressCheck(a.Settings, public, c.Members.Self, c.Members.List))
	} else if public.AwaitsSTUN() { // an address that has been found is kept
		a.Health.AddCheck(health.Interval, func(context.Context) []health.Fault {
			if fault := redundancy.CheckSTUN(public, membership.GetConfiguredName(a.Settings.Cluster)); fault != nil {
				return []health.Fault{*fault}
			}
			return nil
		})
	}
}
