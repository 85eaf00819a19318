// Package clusterctl has the commands of `sotto ctl` for a cluster and its nodes.
package clusterctl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// restartTimeout limits the wait for a node that restarts its components.
const restartTimeout = time.Minute

// Cluster is `sotto ctl cluster`.
type Cluster struct {
	Status    clusterStatus    `cmd:"" default:"1" help:"Show the nodes, whether meetings would survive the loss of one, and each single point of failure."`
	Init      clusterInit      `cmd:"" help:"Create a cluster with this node as its first member. Stop the node first if its data is still in SQLite, which is then moved to store.database."`
	Token     clusterToken     `cmd:"" help:"Print a single-use token that admits one node. This node must be running when it is used."`
	Join      clusterJoin      `cmd:"" help:"Join a cluster and copy its secrets. The node may be stopped or running."`
	Leave     clusterLeave     `cmd:"" help:"Leave the cluster for good. A running node stops, unless it is the last one."`
	RotateKey clusterRotateKey `cmd:"" help:"Replace the gossip key on all nodes. Nodes that are down get it when they are back."`
}

type clusterStatus struct{}

// Run prints the status.
func (clusterStatus) Run(c *ctl.Client) error {
	var s admin.ClusterStatus
	return c.Call(http.MethodGet, "/cluster", nil, &s, func(w io.Writer) {
		if !s.Member {
			fmt.Fprintf(w, "Node %s is not a member of a cluster. Run `%s setup cluster` to create one.\n", s.Node, c.Edition)
			return
		}
		fmt.Fprintf(w, "Cluster %s, as seen by node %s\n\n", s.ID, s.Node)
		printNodes(w, s.Nodes)
		s.Redundancy = c.Edition.RenameCommands(s.Redundancy)
		printRedundancy(w, s)
	})
}

type clusterInit struct {
	Force bool `help:"Restart a running node even though it has meetings."`
}

// Run creates a cluster.
func (i clusterInit) Run(c *ctl.Client) error {
	invite := "pipe `sotto setup invite` here into `sotto setup join` there"
	if c.Edition != edition.Full {
		invite = "run `sotto ctl cluster token` here and `sotto ctl cluster join` there"
	}
	return membershipCommand{
		path: "/cluster" + forceQuery(i.Force), whileStopped: member.Setup.Init, becomesMember: true, keepsData: true,
		summary: "Node %s created cluster %s. To add a node, " + invite + ".",
	}.run(c)
}

type clusterToken struct {
	Valid time.Duration `default:"1h" help:"Validity of the token; at most 168h."`
}

// Run prints a token, alone on standard output.
func (t clusterToken) Run(c *ctl.Client) error {
	if t.Valid < time.Second || t.Valid > join.MaxLifetime {
		return fmt.Errorf("-valid %s: want 1s to %s", t.Valid, join.MaxLifetime)
	}
	var issued admin.ClusterToken
	return c.Call(http.MethodPost, "/cluster/tokens", map[string]int{"seconds": int(t.Valid.Seconds())}, &issued, func(w io.Writer) { fmt.Fprintln(w, issued.Token) })
}

type clusterJoin struct {
	JoinToken string `arg:"" name:"join-token" help:"Token from a member, or - to read it from standard input."`
	Force     bool   `help:"Restart a running node even though it has meetings."`
}

// Run joins a cluster.
func (j clusterJoin) Run(c *ctl.Client) error {
	token := j.JoinToken
	if token == "-" && c.Stdin != nil {
		text, err := io.ReadAll(io.LimitReader(textfile.NewReader(c.Stdin), 1024))
		if err != nil {
			return err
		}
		token = string(text)
	}
	if _, err := join.ParseToken(token); err != nil {
		return err
	}
	return membershipCommand{
		path: "/cluster/join" + forceQuery(j.Force), body: map[string]string{"token": token}, becomesMember: true,
		whileStopped: func(s member.Setup) (admin.MembershipChange, error) {
			return s.Join(context.Background(), token)
		},
		summary: "Node %s joined cluster %s.",
	}.run(c)
}

type clusterLeave struct {
	Force bool `help:"Leave even though the node has meetings or no other node can be reached."`
}

// Run leaves the cluster.
func (l clusterLeave) Run(c *ctl.Client) error {
	summary := "Node %s left cluster %s."
	if _, err := os.Stat(dbcluster.EtcdSocket); err == nil && c.URL == "" {
		summary += "\nThis machine still runs a server of the cluster's database. Shut it down only while two other servers run."
	}
	return membershipCommand{
		path: "/cluster/leave" + forceQuery(l.Force), summary: summary,
		whileStopped: func(s member.Setup) (admin.MembershipChange, error) {
			return s.Leave(context.Background(), l.Force)
		},
	}.run(c)
}

type clusterRotateKey struct{}

// Run rotates the gossip key.
func (clusterRotateKey) Run(c *ctl.Client) error {
	var change admin.ClusterChange
	return c.Call(http.MethodPost, "/cluster/rotate-key", nil, &change, func(w io.Writer) {
		fmt.Fprintln(w, "Rotated the gossip key.")
		printUnreached(w, change)
	})
}

// membershipCommand changes the membership through the admin API of a running node, or in the data
// directory of a stopped one.
type membershipCommand struct {
	path          string
	body          any
	whileStopped  func(member.Setup) (admin.MembershipChange, error)
	becomesMember bool
	keepsData     bool   // the cluster gets the node's data, because it gets its seed
	summary       string // a format for the node name and the cluster ID
}

func (m membershipCommand) run(c *ctl.Client) error {
	cfg, dir, err := c.Locate()
	if err != nil {
		return err
	}
	var change admin.MembershipChange
	_, running := dirlock.ReadInstance(dir)
	if running || c.URL != "" {
		change, err = m.callNode(c)
	} else {
		if m.becomesMember && c.CheckData != nil {
			if err := c.CheckData(cfg, dir); err != nil {
				return err
			}
		}
		setup := member.Setup{Config: cfg, DataDir: dir}
		if m.keepsData && setup.MustMigrate() {
			if err := migrateData(c, setup); err != nil {
				return err
			}
		}
		err = setup.WhileStopped(func() (err error) {
			change, err = m.whileStopped(setup)
			return err
		})
		if m.becomesMember {
			start := "Start this node with `sotto serve`"
			if c.Edition == edition.Full {
				start += ", or with the package `systemctl enable --now sotto`"
			}
			change.Notes = append(change.Notes, start+".")
		}
	}
	if err != nil {
		return err
	}
	for i, note := range change.Notes {
		change.Notes[i] = c.Edition.RenameCommands(note)
	}
	if c.JSON {
		encoder := json.NewEncoder(c.Stdout)
		encoder.SetIndent("", "  ")
		err = encoder.Encode(change)
	} else {
		fmt.Fprintf(c.Stdout, c.Edition.RenameCommands(m.summary)+"\n", change.Node, change.Cluster)
		for _, note := range change.Notes {
			fmt.Fprintln(c.Stdout, note)
		}
	}
	if err == nil && m.becomesMember && running && c.URL == "" && c.Token == "" {
		return waitForMembership(c)
	}
	return err
}

func migrateData(c *ctl.Client, s member.Setup) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	out := c.Stdout
	if c.JSON {
		out = io.Discard
	}
	return c.Migrate(ctx, s.Config, s.DataDir, out)
}

func (m membershipCommand) callNode(c *ctl.Client) (change admin.MembershipChange, err error) {
	client, err := c.ConnectAdmin()
	if err != nil {
		return change, err
	}
	response, err := client.Do(http.MethodPost, "/admin/v1"+m.path, m.body)
	if err != nil {
		return change, err
	}
	return change, json.Unmarshal(response, &change)
}

// waitForMembership waits until the local node has restarted as a member. Its admin token, and
// perhaps its admin address, change on the way.
func waitForMembership(c *ctl.Client) error {
	for deadline := time.Now().Add(restartTimeout); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		var status admin.ClusterStatus
		if client, err := c.ConnectAdmin(); err == nil && client.Get("/admin/v1/cluster", &status) == nil && status.Member {
			return nil
		}
	}
	return errors.New("the node is a member now, but has not restarted: see its log")
}
