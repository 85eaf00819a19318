// Package captionlink is a node's side of the captions connectors: it passes the requests of hosts to
// a connector on any node, and reports their faults. Start with [Open].
//
// The link is that of package streamlink, with a route and a token of its own. It carries no audio and
// no text, and the node keeps no state.
package captionlink

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/streamtoken"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// startTimeout leaves time to try another connector within a signaling request.
const startTimeout = 4 * time.Second

// Query is the request of streamlink.StatusPath.
type Query struct {
	// Refresh makes a connector that has nothing to offer ask the KMS, which audits a refusal.
	Refresh bool `json:"refresh,omitempty"`
}

// Status is the answer to a Query.
type Status struct {
	// Offer is empty unless the connector is approved and has a recognizer.
	Offer    wire.CaptionerQueryOK `json:"offer"`
	Meetings int                   `json:"meetings"`
	// Problem says why an approved connector makes no captions.
	Problem string `json:"problem,omitempty"`
}

// Start is the request of streamlink.StartPath. It replaces the connector's job in that room.
type Start struct {
	Ticket    streamlink.Ticket `json:"ticket"`
	Language  string            `json:"language"`
	Encrypted bool              `json:"encrypted,omitempty"`
}

// Config configures Connectors.
type Config struct {
	Seed     token.Seed
	Signer   *token.Signer
	Meetings *signaling.Service
	Routing  *member.Routing // nil on a single node
	Log      *slog.Logger
}

// Connectors implements signaling.Captioners. It is safe for concurrent use.
type Connectors struct {
	// Hub serves the pattern of streamlink.Captions. The caller closes it.
	Hub *streamlink.Hub

	cfg  Config
	self node.ID // empty on a single node
	list proxy.Procedure[Query, []connector]
	call proxy.Procedure[streamlink.Call, streamlink.Result]

	lastSuccess atomic.Pointer[time.Time] // when a connector last had a working recognizer
}

type connector struct {
	streamlink.Answer[Status]
	Node node.ID
}

// Open returns the Connectors of a node.
func Open(cfg Config) *Connectors {
	c := &Connectors{cfg: cfg, Hub: streamlink.NewHub(streamlink.Captions, cfg.Seed, cfg.Log)}
	if r := cfg.Routing; r != nil {
		c.self = r.Links.Self()
		c.list = proxy.NewProcedure(r.Proxy, "captions-list", func(ctx context.Context, q Query) ([]connector, error) { return c.listLocal(ctx, q), nil })
		c.call = proxy.NewProcedure(r.Proxy, "captions-call", c.Hub.Call)
	}
	c.lastSuccess.Store(new(time.Time))
	signaling.SetCaptioners(cfg.Meetings, c)
	return c
}

func (c *Connectors) listLocal(ctx context.Context, q Query) (list []connector) {
	for _, answer := range streamlink.CollectStatus[Status](ctx, c.Hub, q) {
		list = append(list, connector{answer, c.self})
	}
	return list
}

// listApproved returns the cluster's connectors, those without a problem and with the least load first.
func (c *Connectors) listApproved(ctx context.Context) []connector {
	all := c.listLocal(ctx, Query{Refresh: true})
	if c.cfg.Routing != nil {
		others, _ := member.Gather(ctx, c.cfg.Routing, c.list, Query{Refresh: true}) // the nodes that answer suffice
		all = append(all, slices.Concat(others...)...)
	}
	slices.SortStableFunc(all, func(a, b connector) int {
		return cmp.Or(cmp.Compare(a.Status.Problem, b.Status.Problem), cmp.Compare(a.Status.Meetings, b.Status.Meetings))
	})
	return slices.DeleteFunc(all, func(c connector) bool { return len(c.Status.Offer.Languages) == 0 })
}

// QueryCaptioners implements signaling.Captioners. All connectors have the same settings.
func (c *Connectors) QueryCaptioners(ctx context.Context) (offer wire.CaptionerQueryOK) {
	if all := c.listApproved(ctx); len(all) > 0 {
		offer = all[0].Status.Offer
	}
	return offer
}

// StartCaptioner implements signaling.Captioners.
func (c *Connectors) StartCaptioner(ctx context.Context, room, sponsor string, q wire.CaptionerStart) error {
	ticket, issueErr := streamtoken.Issue(c.cfg.Signer, streamtoken.Job{ID: id.New(""), Room: room, Captions: true, Host: sponsor, Admission: q.Admission})
	body, err := json.Marshal(Start{Ticket: streamlink.Ticket{Room: room, Token: ticket}, Language: q.Language, Encrypted: sponsor != ""})
	if err := errors.Join(issueErr, err); err != nil {
		return err
	}
	for _, to := range c.listApproved(ctx) {
		refusal := c.callStart(ctx, to, body)
		if refusal == nil {
			return nil
		}
		if !refusal.Busy {
			return &wire.Error{Code: wire.BadRequest, Message: refusal.Detail}
		}
		c.cfg.Log.Warn("captions connector refused a meeting", "room", room, "remote", to.Remote, "err", refusal)
	}
	return &wire.Error{Code: wire.Unavailable, Message: "no approved captions connector can take the meeting", Hint: "try again later"}
}

func (c *Connectors) callStart(ctx context.Context, to connector, body []byte) *streamlink.Refusal {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	call := streamlink.Call{Link: to.Link, Path: streamlink.StartPath, Body: body}
	if to.Node == c.self {
		result, _ := c.Hub.Call(ctx, call) // the failure is in the result
		return result.Refusal
	}
	remote := c.call.Call(ctx, []node.ID{to.Node}, call)[0]
	return cmp.Or(streamlink.AsRefusal(remote.Err), remote.Value.Refusal)
}

// ListDependencies is the dependency.Source of the recognizers that this node's connectors use.
func (c *Connectors) ListDependencies(ctx context.Context) ([]dependency.Status, error) {
	return c.describeRecognizers(c.listLocal(ctx, Query{}), time.Now()), nil
}

func (c *Connectors) describeRecognizers(connectors []connector, now time.Time) (statuses []dependency.Status) {
	for _, connector := range connectors {
		if connector.Status.Problem == "" {
			if len(connector.Status.Offer.Languages) == 0 {
				continue // it is not approved
			}
			c.lastSuccess.Store(&now)
		}
		host, _, _ := net.SplitHostPort(connector.Remote)
		recognizer := dependency.Service{
			Name: "captions", Finding: string(health.ServiceNotReady),
			Remedy: "check the recognizer from " + host + ", and its settings with `sotto kms settings list`",
		}
		statuses = append(statuses, recognizer.Describe(dependency.Outcomes{LastSuccess: *c.lastSuccess.Load(), Error: connector.Status.Problem}, now))
	}
	return statuses
}

// CheckRedundancy is the redundancy.Check of this node's connectors.
func (c *Connectors) CheckRedundancy(ctx context.Context, r *redundancy.Report) {
	for _, connector := range c.listLocal(ctx, Query{Refresh: r.Interactive}) {
		if len(connector.Status.Offer.Languages) > 0 {
			r.AddService(redundancy.Service{
				Kind: redundancy.Captions, Name: "the captions connector", Instances: []string{connector.Remote},
				Remedy: "run and approve a captions connector on another machine",
			})
		}
	}
}
