package appliance

import (
	"context"

	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/operations/preflight"
	"github.com/sotto-edge/sotto/feature/operations/reconfigure"
)

// openSettings opens the settings of the console, before the features that they configure.
func (a *Appliance) openSettings(ctx context.Context) (err error) {
	a.settings, err = reconfigure.Open(ctx, reconfigure.Config{
		Running: a.Settings, Base: a.Options.Base, Reload: a.Options.Reload, Edition: a.Options.Edition, Check: preflight.NewChangeCheck(a.Settings, a.DataDir), Stop: a.stopWith,
		Successor: a.IsSuccessor(), Recovering: a.Options.recovering, Joined: a.Peers != nil && !a.Peers.First,
		Node: string(member.GetNodeName(a.Cluster, a.Settings.Cluster)), DataDir: a.DataDir, Seed: a.Seed, Database: a.Database,
		Services: a.Services, Activity: a.Events.Activity, Log: a.Log, Metrics: a.Metrics,
	})
	return err
}
