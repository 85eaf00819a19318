package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/cluster/gossip"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/membership"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/auth/grant"
)

// Reasons for which a process stops after a change of its membership.
var (
	ErrRestart = errors.New("restarting after a change of cluster membership")
	ErrLeft    = errors.New("left the cluster")
)

var errRunsOnSQLite = errors.New("this node still runs on SQLite: stop the node and run this command again on its machine, " +
	"which moves its data to store.database")

// Admin implements the admin API's view of the nodes, also on a single node. Set its fields before use.
type Admin struct {
	Member   *Member     // nil on a single node
	Plane    *MediaPlane // nil on a witness-only node
	Settings config.Config
	DataDir  string
	Version  string
	Edition  edition.Edition
	// Reload reads the configuration again.
	Reload func() (config.Config, error)
	// Stop stops the process with [ErrRestart] or [ErrLeft].
	Stop func(error)
	Log  *slog.Logger

	mu sync.Mutex // serializes changes of this node's membership
}

func refuseClusterChange(err error) error {
	return problem.Coded(http.StatusConflict, "cluster_refused", err.Error(), "")
}

// GetNodeName returns the name of this node. m is nil if it is not a member of a cluster.
func GetNodeName(m *Member, cfg config.Cluster) node.ID {
	if m != nil {
		return m.Identity.Name()
	}
	return membership.GetConfiguredName(cfg)
}

// ClusterStatus implements admin.Cluster.
func (a *Admin) ClusterStatus() admin.ClusterStatus {
	name := GetNodeName(a.Member, a.Settings.Cluster)
	status := admin.ClusterStatus{Node: string(name)}
	var nodes []node.Info
	if c := a.Member; c != nil {
		nodes = c.Members.List()
		status.Redundant, status.Redundancy = c.replicas.assessCluster(c.witness)
		status.Member, status.ID, status.KeyRevision, status.CertificateExpires = true, c.ClusterID(), c.Members.Stats().Keys, c.Identity.Expiry()
	} else {
		self := node.Info{ID: name, State: node.Alive, Version: a.Version, Region: a.Settings.Cluster.Region, Zone: a.Settings.Cluster.Zone, Media: ListMediaAddresses(a.Plane.Node)}
		newLoadMeter(a.Plane).measure(&self.Load)
		nodes = []node.Info{self}
		status.Redundant, status.Redundancy = assessRedundancy(nodes, nil)
	}
	for _, n := range nodes {
		status.Nodes = append(status.Nodes, describeNode(n, name))
	}
	return status
}

func describeNode(n node.Info, self node.ID) admin.Node {
	out := admin.Node{
		Name: string(n.ID), State: string(n.State), Self: n.ID == self, Version: n.Version, Region: n.Region, Zone: n.Zone, WitnessOnly: n.WitnessOnly,
		Media: []string{}, Meetings: n.Load.Meetings, Sessions: n.Load.Sessions, StandbySessions: n.Load.StandbySessions, MaxSessions: n.Load.MaxSessions, CPU: n.Load.CPU,
		StrandedClients: n.Load.StrandedClients, Resource: n.Load.Resource, ResourceUsed: n.Load.Used,
	}
	if n.Link.IsValid() {
		out.Address = n.Link.String()
	}
	if n.Incarnation != 0 {
		out.Incarnation = strconv.FormatUint(n.Incarnation, 16)
	}
	for _, addr := range n.Media {
		out.Media = append(out.Media, addr.String())
	}
	return out
}

// ProbeLinks implements admin.Cluster.
func (a *Admin) ProbeLinks(ctx context.Context) ([]admin.NodeLink, error) {
	if a.Member == nil {
		return nil, refuseClusterChange(errNotMember)
	}
	return describeLinks(a.Member.Members.Probe(ctx)), nil
}

func describeLinks(reports []gossip.Report) (links []admin.NodeLink) {
	text := func(err error) string {
		if err == nil {
			return ""
		}
		return err.Error()
	}
	for _, r := range reports {
		links = append(links, admin.NodeLink{
			Node: string(r.Peer.ID), Address: r.Peer.Link.String(), Version: r.Peer.Version,
			OutboundError: text(r.Outbound), InboundError: text(r.Inbound), UDPError: text(r.UDP),
			RTTSeconds: r.RTT.Seconds(), ClockSkewSeconds: r.ClockSkew.Seconds(), SameDatabase: r.SameDatabase,
		})
	}
	return links
}

// IssueJoinToken returns a join token that ends with the caller.
func (a *Admin) IssueJoinToken(ctx context.Context, caller grant.Caller, lifetime time.Duration) (admin.ClusterToken, error) {
	c := a.Member
	switch {
	case c == nil:
		return admin.ClusterToken{}, refuseClusterChange(errNotMember)
	case c.Members.Self().WitnessOnly:
		return admin.ClusterToken{}, refuseClusterChange(errors.New("a witness-only node does not hold the secrets that a new node needs: create the token on another node"))
	}
	expires := caller.LimitExpiry(time.Now().Add(min(lifetime, join.MaxLifetime)))
	g, err := c.Grants.Record(ctx, caller, grant.Grant{Kind: grant.ClusterToken, ExpiresAt: expires})
	if err != nil && caller.Lineage != (grant.Lineage{}) { // the unnamed admin token needs no database
		return admin.ClusterToken{}, refuseClusterChange(err)
	}
	t, err := join.Issue(c.Dir, c.Members.Self().Link, c.Identity.Authority().Pin(), expires, grant.Lineage{Grant: g.ID})
	if err != nil {
		return admin.ClusterToken{}, err
	}
	return admin.ClusterToken{Token: t.Expose(), Expires: expires.UTC().Truncate(time.Second)}, nil
}

// RotateGossipKey implements admin.Cluster.
func (a *Admin) RotateGossipKey(ctx context.Context) (admin.ClusterChange, error) {
	if a.Member == nil {
		return admin.ClusterChange{}, refuseClusterChange(errNotMember)
	}
	unreached, err := a.Member.Members.RotateKey(context.WithoutCancel(ctx))
	if err == nil {
		a.Log.Info("admin rotated the gossip key", "unreached", unreached)
	}
	return describeClusterChange(unreached), err
}

// RemoveNode implements admin.Cluster.
func (a *Admin) RemoveNode(ctx context.Context, name string, force bool) (admin.ClusterChange, error) {
	c := a.Member
	if c == nil {
		return admin.ClusterChange{}, refuseClusterChange(errNotMember)
	}
	switch n, _ := c.Members.Get(node.ID(name)); {
	case n.ID == c.Identity.Name():
		return admin.ClusterChange{}, refuseClusterChange(errors.New("a node cannot remove itself: run `sotto ctl cluster leave`"))
	case n.Reachable() && !force:
		return admin.ClusterChange{}, refuseClusterChange(fmt.Errorf("node %s is running: drain it and run `sotto ctl cluster leave` on it, or use --force, which stops it", name))
	}
	unreached, err := c.Members.Remove(context.WithoutCancel(ctx), node.ID(name))
	if errors.Is(err, gossip.ErrNoMember) {
		err = admin.ErrNotFound
	}
	return describeClusterChange(unreached), err
}

func describeClusterChange(unreached []node.ID) admin.ClusterChange {
	change := admin.ClusterChange{Unreached: []string{}}
	for _, id := range unreached {
		change.Unreached = append(change.Unreached, string(id))
	}
	return change
}

// InitCluster implements admin.Membership.
func (a *Admin) InitCluster(_ context.Context, force bool) (admin.MembershipChange, error) {
	if a.Member == nil && a.Settings.Store.Database == "" && !a.Settings.Cluster.WitnessOnly {
		cfg, err := a.Reload()
		return admin.MembershipChange{}, refuseClusterChange(cmp.Or(err, requireSharedDatabase(cfg), errRunsOnSQLite))
	}
	return a.becomeMember(force, Setup.Init)
}

// JoinCluster implements admin.Membership.
func (a *Admin) JoinCluster(ctx context.Context, token string, force bool) (admin.MembershipChange, error) {
	return a.becomeMember(force, func(s Setup) (admin.MembershipChange, error) {
		return s.Join(context.WithoutCancel(ctx), token)
	})
}

// becomeMember reads the configuration again, because the operator has usually just edited it.
func (a *Admin) becomeMember(force bool, setUp func(Setup) (admin.MembershipChange, error)) (change admin.MembershipChange, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if n := a.countMeetings(); n > 0 && !force && a.Member == nil {
		return change, refuseClusterChange(fmt.Errorf("the node must restart, which ends its %d meetings: retry when they are over, or use --force", n))
	}
	cfg, err := a.Reload()
	if err == nil {
		change, err = setUp(Setup{Config: cfg, DataDir: a.DataDir})
	}
	if err != nil {
		return change, refuseClusterChange(err)
	}
	a.Log.Info("node became a cluster member", "cluster", change.Cluster, "node", change.Node)
	a.Stop(ErrRestart)
	return change, nil
}

// LeaveCluster implements admin.Membership.
func (a *Admin) LeaveCluster(ctx context.Context, force bool) (change admin.MembershipChange, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	c := a.Member
	if c == nil || c.leaving.Load() {
		return change, refuseClusterChange(errNotMember)
	}
	if n := a.countMeetings(); n > 0 && !force {
		return change, refuseClusterChange(fmt.Errorf("node %s has %d meetings: run `sotto ctl node drain %[1]s` first, or use --force", c.Identity.Name(), n))
	}
	if m := a.Plane; m != nil && m.Cascade.EdgeEndpoints() > 0 && !force {
		return change, refuseClusterChange(fmt.Errorf("node %s serves participants of cascaded meetings: run `sotto ctl node drain %[1]s` first, or use --force", c.Identity.Name()))
	}
	next := ErrLeft
	if len(c.Members.List()) == 1 && !a.Settings.Cluster.WitnessOnly {
		next = ErrRestart
	}
	if change, err = c.leave(context.WithoutCancel(ctx), force); err != nil {
		return change, refuseClusterChange(err)
	}
	a.Log.Info("node left the cluster", "cluster", change.Cluster)
	a.Stop(next)
	return change, nil
}

func (a *Admin) countMeetings() int {
	if a.Plane == nil {
		return 0
	}
	return a.Plane.Service.Stats().Rooms
}
