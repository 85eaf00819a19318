package upgrade

import (
	"maps"
	"slices"

	"github.com/sotto-edge/sotto/control/config"
)

// ListObstacles returns the reasons why an upgrade to another configuration would be refused.
func (u *Upgrader) ListObstacles(next config.Config) (reasons []string) {
	running, wanted := listFixedSettings(u.cfg.Settings), listFixedSettings(next)
	for _, key := range slices.Sorted(maps.Keys(wanted)) {
		if running[key] != wanted[key] {
			reasons = append(reasons, key+" changes only with a restart")
		}
	}
	return append(reasons, u.ListLosses()...)
}

// ListLosses returns what an upgrade would lose now, and is therefore refused for.
func (u *Upgrader) ListLosses() []string { return (&handover{cfg: &u.cfg}).listLosses() }
