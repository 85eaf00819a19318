package clusterctl

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/cluster/member"
)

// Node is `sotto ctl node`.
type Node struct {
	List    nodeList    `cmd:"" default:"1" help:"List the nodes with their states and load."`
	Drain   nodeDrain   `cmd:"" help:"Move all meetings of a node to other nodes without interrupting them, and show the progress."`
	Upgrade nodeUpgrade `cmd:"" help:"Replace the process of a node with the executable that is now at its path, without ending its meetings."`
	Remove  nodeRemove  `cmd:"" help:"Remove a node that is gone for good. All nodes refuse its certificate from then on."`
}

type nodeList struct{}

// Run lists the nodes.
func (nodeList) Run(c *ctl.Client) error {
	var list struct{ Nodes []admin.Node }
	return c.Call(http.MethodGet, "/nodes", nil, &list, func(w io.Writer) { printNodes(w, list.Nodes) })
}

func printNodes(w io.Writer, nodes []admin.Node) {
	fmt.Fprintln(w, "NAME\tSTATE\tADDRESS\tREGION\tZONE\tMEETINGS\tSESSIONS\tSTANDBY\tCPU\tVERSION")
	for _, n := range nodes {
		load := fmt.Sprintf("%d\t%d/%d\t%d\t%.0f%%", n.Meetings, n.Sessions, n.MaxSessions, n.StandbySessions, 100*n.CPU)
		if n.WitnessOnly || n.State == "failed" || n.State == "left" {
			load = "-\t-\t-\t-"
		}
		if n.WitnessOnly {
			n.State += " (witness)"
		}
		if n.ResourceUsed >= 0.5 && n.Resource != "threads" { // which have a column
			n.State += fmt.Sprintf(" (%s %.0f%%)", n.Resource, 100*n.ResourceUsed)
		}
		if n.StrandedClients > 0 {
			n.State += " (unreachable for clients)"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", n.Name, n.State, cmp.Or(n.Address, "-"), cmp.Or(n.Region, "-"), cmp.Or(n.Zone, "-"), load, cmp.Or(n.Version, "-"))
	}
	for _, line := range member.CheckReachability(nodes) {
		fmt.Fprintf(w, "\nWarning: %s.\nTo do: %s.\n", line.Found, line.Do)
	}
}

type nodeRemove struct {
	Name  string `arg:"" help:"Node name."`
	Force bool   `help:"Remove the node even though it is running, which stops it."`
}

// Run removes a node.
func (r nodeRemove) Run(c *ctl.Client) error {
	var change admin.ClusterChange
	return c.Call(http.MethodDelete, "/nodes/"+url.PathEscape(r.Name)+forceQuery(r.Force), nil, &change, func(w io.Writer) {
		fmt.Fprintf(w, "Removed node %s and rotated the gossip key.\n", r.Name)
		printUnreached(w, change)
	})
}

func printUnreached(w io.Writer, change admin.ClusterChange) {
	if len(change.Unreached) > 0 {
		fmt.Fprintf(w, "Not reached: %s. A node catches up when it is back.\n", strings.Join(change.Unreached, ", "))
	}
}

func forceQuery(force bool) string {
	if force {
		return "?force=true"
	}
	return ""
}
