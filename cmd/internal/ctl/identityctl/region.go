package identityctl

import (
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/control/admin"
)

// checkRegion returns an error unless a node serves in the region. A pin to any other, such as a
// misspelled one, stops the organization's meetings and keys.
func checkRegion(c *Client, region string) error {
	var list struct{ Nodes []admin.Node }
	appliance, err := c.ConnectAdmin()
	if err == nil {
		err = appliance.Get("/admin/v1/nodes", &list)
	}
	if err != nil {
		return fmt.Errorf("cannot check that a node is in the region %q (--force pins anyway): %w", region, err)
	}
	if !slices.ContainsFunc(list.Nodes, func(n admin.Node) bool { return n.Region == region && n.State == "alive" && !n.WitnessOnly }) {
		return fmt.Errorf("no running node is in the region %q, so meetings and keys would be refused: see `sotto ctl cluster status`, or use --force", region)
	}
	return nil
}
