package member

import (
	"context"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/feature/cluster/dbclaim"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
)

func (s Setup) warnAboutMediaName(self node.ID) []string {
	if fault := redundancy.CheckMediaName(s.Config, self); fault != nil {
		return formatWarning(fault.Found, fault.Remedy)
	}
	return nil
}

// warnAboutConnections compares max_connections with the members, including this node.
func (s Setup) warnAboutConnections(ctx context.Context, state roster.State) []string {
	limit, err := dbclaim.FetchConnectionLimit(ctx, s.Config.Store.Database)
	if err != nil {
		return nil // the running node checks again
	}
	serving := slices.DeleteFunc(slices.Clone(state.Active()), func(m roster.Member) bool { return m.WitnessOnly })
	return formatWarning(redundancy.CheckConnections(limit, len(serving), redundancy.CountDatabases(s.Config)))
}

func formatWarning(found, remedy string) []string {
	if found == "" {
		return nil
	}
	return []string{fmt.Sprintf("Warning: %s: %s.", found, remedy)}
}
