package admin

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/grant"
)

// Cluster shows and changes the nodes of the cluster. An error that wraps [ErrNotFound] means that
// there is no such node; a [*problem.Problem] is sent as it is.
type Cluster interface {
	ClusterStatus() ClusterStatus
	// AssessRedundancy completes a status. It may wait for the other nodes.
	AssessRedundancy(ctx context.Context, status *ClusterStatus)
	ProbeLinks(ctx context.Context) ([]NodeLink, error)
	// IssueJoinToken returns a token that also ends with the caller of the request.
	IssueJoinToken(ctx context.Context, caller grant.Caller, lifetime time.Duration) (ClusterToken, error)
	RotateGossipKey(ctx context.Context) (ClusterChange, error)
	RemoveNode(ctx context.Context, name string, force bool) (ClusterChange, error)
}

// Membership changes whether this node is a member of a cluster. After a change the node restarts
// its components or stops. Errors are as for [Cluster].
type Membership interface {
	InitCluster(ctx context.Context, force bool) (MembershipChange, error)
	JoinCluster(ctx context.Context, token string, force bool) (MembershipChange, error)
	LeaveCluster(ctx context.Context, force bool) (MembershipChange, error)
}

// Node is a member of the cluster, or a single appliance.
type Node struct {
	Name        string   `json:"name"`
	State       string   `json:"state" enum:"alive,draining,failed,left" doc:"As seen by the node that answers. A node that was shut down has the state left, and remains a member."`
	Self        bool     `json:"self" doc:"Whether this is the node that answers."`
	Address     string   `json:"address,omitempty" doc:"Address of its links and gossip."`
	Version     string   `json:"version,omitempty"`
	Incarnation string   `json:"incarnation,omitempty" doc:"Differs for each process of the node."`
	Region      string   `json:"region,omitempty"`
	Zone        string   `json:"zone,omitempty"`
	WitnessOnly bool     `json:"witnessOnly"`
	Media       []string `json:"media" nullable:"false" doc:"Addresses of its media port."`

	Meetings        int     `json:"meetings" doc:"Meetings that it owns. The load of other nodes is about a second old."`
	Sessions        int     `json:"sessions" doc:"Media sessions that it serves."`
	StandbySessions int     `json:"standbySessions" doc:"Media sessions for which it is the hot standby."`
	MaxSessions     int     `json:"maxSessions"`
	CPU             float64 `json:"cpu" doc:"Utilization of its media threads, from 0 to 1."`

	Resource     string  `json:"resource,omitempty" doc:"What it has the least of to spare: threads, process, cpu_quota or uplink."`
	ResourceUsed float64 `json:"resourceUsed,omitempty" doc:"The used share of that, from 0 to 1. From 0.8 it takes no new meeting."`

	StrandedClients int `json:"strandedClients,omitempty" doc:"Set while clients cannot reach its media port: the number of clients whose ICE checks fail here and succeed on another node. It then gets no meetings, unless no other node can take them."`
}

// ClusterStatus is one node's view of its cluster.
type ClusterStatus struct {
	Member             bool      `json:"member" doc:"Whether the node is a member of a cluster."`
	ID                 string    `json:"id,omitempty" doc:"Cluster ID, derived from the cluster CA."`
	Node               string    `json:"node" doc:"Name of the node that answers."`
	Redundant          bool      `json:"redundant" doc:"Whether meetings would continue, and new ones start, after the loss of the machine of any one node."`
	Redundancy         string    `json:"redundancy" doc:"Explanation of redundant."`
	KeyRevision        int       `json:"keyRevision,omitempty" doc:"Revision of the gossip keyring."`
	CertificateExpires time.Time `json:"certificateExpires,omitzero" doc:"Expiry of the node certificate, which is renewed automatically."`
	Nodes              []Node    `json:"nodes" nullable:"false"`

	SinglePoints []RedundancyFinding `json:"singlePoints,omitempty" nullable:"false" doc:"Single points of failure of the cluster and its services."`
	Unobserved   []RedundancyFinding `json:"unobserved,omitempty" nullable:"false" doc:"Dependencies whose redundancy the cluster cannot determine."`
}

// RedundancyFinding is a part of a cluster that is not redundant, or not known to be.
type RedundancyFinding struct {
	Kind   string `json:"kind" doc:"For example nodes, meetings, database, kms, identity, content, recorder, recordings, streaming or sip. Releases may add kinds."`
	Found  string `json:"found"`
	Remedy string `json:"remedy"`
}

// NodeLink is the result of testing the paths to another node.
type NodeLink struct {
	Node             string  `json:"node"`
	Address          string  `json:"address"`
	Version          string  `json:"version,omitempty"`
	OutboundError    string  `json:"outboundError,omitempty" doc:"Why a link to the node failed. If set, nothing else was tested."`
	InboundError     string  `json:"inboundError,omitempty" doc:"Why a link from the node failed."`
	UDPError         string  `json:"udpError,omitempty" doc:"Why a gossip ping failed."`
	RTTSeconds       float64 `json:"rttSeconds"`
	ClockSkewSeconds float64 `json:"clockSkewSeconds" doc:"Time by which the node's clock is ahead, accurate to half the RTT."`
	SameDatabase     bool    `json:"sameDatabase"`
}

// ClusterToken admits one node to the cluster.
type ClusterToken struct {
	Token   string    `json:"token" doc:"Single-use secret. The node that issued it must be running when it is used."`
	Expires time.Time `json:"expires"`
}

// ClusterChange is the result of a change that all nodes must learn of.
type ClusterChange struct {
	Unreached []string `json:"unreached" nullable:"false" doc:"Members that were not reached. They learn of the change when they are back."`
}

// MembershipChange is the result of creating, joining or leaving a cluster.
type MembershipChange struct {
	Cluster string   `json:"cluster" doc:"Cluster ID."`
	Node    string   `json:"node"`
	Notes   []string `json:"notes,omitempty" doc:"Consequences that the operator should know of."`
}

type (
	bodyOf[T any] struct{ Body T }

	nodeList struct {
		Body struct {
			Nodes []Node `json:"nodes" nullable:"false"`
		}
	}
	nodeLinkList struct {
		Body struct {
			Links []NodeLink `json:"links" nullable:"false"`
		}
	}
	namedNode struct {
		Name string `path:"name" maxLength:"63" doc:"Node name."`
	}
	nodeRemoval struct {
		Name  string `path:"name" maxLength:"63" doc:"Node name."`
		Force bool   `query:"force" doc:"Remove the node even though it is running."`
	}
	forcedChange struct {
		Force bool `query:"force" doc:"Proceed even if that ends meetings, or if no other node can be told."`
	}
	clusterJoinRequest struct {
		Force bool `query:"force" doc:"Proceed even if that ends meetings."`
		Body  struct {
			Token string `json:"token" maxLength:"256"`
		}
	}
	clusterTokenRequest struct {
		Body struct {
			Seconds int `json:"seconds,omitempty" minimum:"1" maximum:"604800" default:"3600" doc:"Validity of the token."`
		}
	}
)

// clusterOperations serves /admin/v1/nodes and /admin/v1/cluster.
type clusterOperations struct{ base operations }

func (o clusterOperations) register(api huma.API) {
	operation := func(permission adminaccess.Permission, id, method, path, summary string, statuses ...int) huma.Operation {
		return adminaccess.Require(permission, huma.Operation{OperationID: id, Method: method, Path: "/admin/v1" + path, Summary: summary, Errors: append([]int{http.StatusUnauthorized}, statuses...)})
	}
	const conflict, notFound = http.StatusConflict, http.StatusNotFound
	huma.Register(api, operation(adminaccess.StatusRead, "list-nodes", http.MethodGet, "/nodes", "List the nodes of the cluster, by name"), o.listNodes)
	huma.Register(api, operation(adminaccess.StatusRead, "get-node", http.MethodGet, "/nodes/{name}", "Show a node", notFound), o.getNode)
	huma.Register(api, operation(adminaccess.ClusterWrite, "remove-node", http.MethodDelete, "/nodes/{name}", "Remove a node for good, revoke its certificate and rotate the gossip key", notFound, conflict), o.removeNode)
	huma.Register(api, operation(adminaccess.StatusRead, "get-cluster", http.MethodGet, "/cluster", "Show the cluster and its redundancy"), o.getCluster)
	huma.Register(api, operation(adminaccess.ClusterWrite, "init-cluster", http.MethodPost, "/cluster", "Create a cluster with this node as its first member, and restart the node's components", conflict), o.initCluster)
	huma.Register(api, operation(adminaccess.ClusterWrite, "join-cluster", http.MethodPost, "/cluster/join", "Join a cluster and restart the node's components; the cluster's admin token replaces the node's", conflict), o.joinCluster)
	huma.Register(api, operation(adminaccess.ClusterWrite, "leave-cluster", http.MethodPost, "/cluster/leave", "Leave the cluster for good and stop; the last node continues as a single node", conflict), o.leaveCluster)
	huma.Register(api, operation(adminaccess.ClusterWrite, "make-cluster-token", http.MethodPost, "/cluster/tokens", "Create a token that admits one node", conflict), o.makeToken)
	huma.Register(api, operation(adminaccess.ClusterWrite, "rotate-gossip-key", http.MethodPost, "/cluster/rotate-key", "Replace the gossip key on all nodes", conflict), o.rotateKey)
	huma.Register(api, operation(adminaccess.StatusRead, "list-node-links", http.MethodGet, "/cluster/links", "Test the links and gossip between this node and the others", conflict), o.listLinks)
}

// respond wraps the result of an operation for huma.
func respond[T any](o clusterOperations, doing string, call func() (T, error)) (*bodyOf[T], error) {
	if o.base.cfg.Cluster == nil || o.base.cfg.Membership == nil {
		return nil, problem.New(http.StatusNotFound, doing+": this server has no nodes", "")
	}
	body, err := call()
	var p *problem.Problem
	switch {
	case err == nil:
		return &bodyOf[T]{body}, nil
	case errors.As(err, &p):
		return nil, p
	case errors.Is(err, ErrNotFound):
		return nil, problem.New(http.StatusNotFound, doing+": no such node", "GET /admin/v1/nodes lists the nodes")
	}
	return nil, o.base.refusal(doing, err)
}

func (o clusterOperations) getCluster(ctx context.Context, _ *nothing) (*bodyOf[ClusterStatus], error) {
	status, err := o.readStatus()
	if err == nil {
		o.base.cfg.Cluster.AssessRedundancy(ctx, &status.Body)
	}
	return status, err
}

func (o clusterOperations) readStatus() (*bodyOf[ClusterStatus], error) {
	return respond(o, "show the cluster", func() (ClusterStatus, error) { return o.base.cfg.Cluster.ClusterStatus(), nil })
}

func (o clusterOperations) listNodes(context.Context, *nothing) (*nodeList, error) {
	status, err := o.readStatus()
	if err != nil {
		return nil, err
	}
	out := &nodeList{}
	out.Body.Nodes = status.Body.Nodes
	return out, nil
}

func (o clusterOperations) getNode(_ context.Context, in *namedNode) (*bodyOf[Node], error) {
	return respond(o, "show node "+in.Name, func() (Node, error) {
		for _, n := range o.base.cfg.Cluster.ClusterStatus().Nodes {
			if n.Name == in.Name {
				return n, nil
			}
		}
		return Node{}, ErrNotFound
	})
}

func (o clusterOperations) removeNode(ctx context.Context, in *nodeRemoval) (*bodyOf[ClusterChange], error) {
	return respond(o, "remove node "+in.Name, func() (ClusterChange, error) { return o.base.cfg.Cluster.RemoveNode(ctx, in.Name, in.Force) })
}

func (o clusterOperations) initCluster(ctx context.Context, in *forcedChange) (*bodyOf[MembershipChange], error) {
	return respond(o, "create a cluster", func() (MembershipChange, error) { return o.base.cfg.Membership.InitCluster(ctx, in.Force) })
}

func (o clusterOperations) joinCluster(ctx context.Context, in *clusterJoinRequest) (*bodyOf[MembershipChange], error) {
	return respond(o, "join a cluster", func() (MembershipChange, error) {
		return o.base.cfg.Membership.JoinCluster(ctx, in.Body.Token, in.Force)
	})
}

func (o clusterOperations) leaveCluster(ctx context.Context, in *forcedChange) (*bodyOf[MembershipChange], error) {
	return respond(o, "leave the cluster", func() (MembershipChange, error) { return o.base.cfg.Membership.LeaveCluster(ctx, in.Force) })
}

func (o clusterOperations) makeToken(ctx context.Context, in *clusterTokenRequest) (*bodyOf[ClusterToken], error) {
	return respond(o, "create a join token", func() (ClusterToken, error) {
		return o.base.cfg.Cluster.IssueJoinToken(ctx, adminaccess.GetCaller(ctx), time.Duration(in.Body.Seconds)*time.Second)
	})
}

func (o clusterOperations) rotateKey(ctx context.Context, _ *nothing) (*bodyOf[ClusterChange], error) {
	return respond(o, "rotate the gossip key", func() (ClusterChange, error) { return o.base.cfg.Cluster.RotateGossipKey(ctx) })
}

func (o clusterOperations) listLinks(ctx context.Context, _ *nothing) (*nodeLinkList, error) {
	links, err := respond(o, "test the links", func() ([]NodeLink, error) { return o.base.cfg.Cluster.ProbeLinks(ctx) })
	if err != nil {
		return nil, err
	}
	out := &nodeLinkList{}
	out.Body.Links = append([]NodeLink{}, links.Body...)
	return out, nil
}
