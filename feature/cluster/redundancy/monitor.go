package redundancy

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

const (
	reportPath     = "/redundancy/report"
	maxReportBytes = 1 << 20
	checkTimeout   = 2 * time.Second
	reportTimeout  = checkTimeout + time.Second
	// refreshInterval is the age of the metric, and of the reports from which it is computed.
	refreshInterval = 10 * time.Second
)

// Links carries HTTP between the nodes.
type Links interface {
	Self() node.ID
	Handle(pattern string, h http.Handler)
	Transport(to node.ID) http.RoundTripper
}

// Monitor assesses the cluster. It is safe for concurrent use.
type Monitor struct {
	links     Links
	listNodes func() []node.Info

	mu           sync.Mutex
	checks       []Check
	own          Report
	checkedAt    time.Time
	services     map[node.ID][]Service // from the last report of each node
	singlePoints []admin.RedundancyFinding
	assessed     bool
}

// NewMonitor returns a Monitor that answers the other nodes, and registers its metric.
func NewMonitor(links Links, listNodes func() []node.Info, metrics *obs.Metrics) *Monitor {
	m := &Monitor{links: links, listNodes: listNodes, services: map[node.ID][]Service{}}
	links.Handle("POST "+reportPath, rpc.NewHandler(rpc.Server{MaxRequestBytes: 1 << 10}, m.runChecks))
	for _, kind := range singlePointKinds {
		metrics.GaugeFunc("sotto_cluster_single_points", "Single points of failure of this kind. `sotto ctl cluster status` names them and their remedies.",
			func() float64 { return m.countSinglePoints(kind) }, obs.Label{Name: "kind", Value: string(kind)})
	}
	return m
}

// AddCheck adds a check of this node.
func (m *Monitor) AddCheck(check Check) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.checks = append(m.checks, check)
}

// Run keeps the metric current until the context ends.
func (m *Monitor) Run(ctx context.Context) error {
	for run.Sleep(ctx, refreshInterval) {
		m.gatherReports(ctx, query{})
	}
	return nil
}

// Assess asks all nodes, and returns within three seconds.
func (m *Monitor) Assess(ctx context.Context) Report {
	return m.gatherReports(ctx, query{Interactive: true})
}

type query struct{ Interactive bool }

func (m *Monitor) gatherReports(ctx context.Context, q query) Report {
	nodes := m.listNodes()
	reports := make([]Report, len(nodes))
	var asking sync.WaitGroup
	for i, n := range nodes {
		asking.Go(func() { reports[i] = m.fetchReport(ctx, n, q) })
	}
	asking.Wait()
	all := mergeReports(nodes, reports)
	if ctx.Err() == nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.singlePoints, m.assessed = all.SinglePoints, true
	}
	return all
}

// fetchReport returns the report of a node. If there is none, the services that the node last had
// count as being in use, without instances.
func (m *Monitor) fetchReport(ctx context.Context, n node.Info, q query) Report {
	var r, missing Report
	var err error
	if n.ID == m.links.Self() {
		r, err = m.runChecks(ctx, q)
	} else if n.Reachable() {
		client := rpc.Client{Send: m.links.Transport(n.ID).RoundTrip, MaxResponseBytes: maxReportBytes, Timeout: reportTimeout}
		err = client.Call(ctx, http.MethodPost, "http://node"+reportPath, q, &r)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case !n.Reachable():
		missing.AddUnobserved(Nodes, fmt.Sprintf("what ran only on node %s, which is down or cut off", n.ID), fmt.Sprintf("bring it back; if it is gone for good, run `sotto ctl node remove %s`", n.ID))
	case err != nil:
		missing.Obstacle = fmt.Sprintf("node %s does not answer, so its services are not counted", n.ID)
		missing.AddSinglePoint(Nodes, missing.Obstacle, "run `sotto doctor`, which tests the links")
	default:
		m.services[n.ID] = r.Services
		return r
	}
	for _, s := range m.services[n.ID] {
		s.Instances = nil
		missing.AddService(s)
	}
	return missing
}

// runChecks returns this node's report. The periodic queries of all nodes share one.
func (m *Monitor) runChecks(ctx context.Context, q query) (Report, error) {
	m.mu.Lock()
	checks, cached, age := m.checks, m.own, time.Since(m.checkedAt)
	m.mu.Unlock()
	if !q.Interactive && age < refreshInterval {
		return cached, nil
	}
	bounded, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	parts := make([]Report, len(checks))
	var checking sync.WaitGroup
	for i, check := range checks {
		parts[i].Interactive = q.Interactive
		checking.Go(func() { check(bounded, &parts[i]) })
	}
	checking.Wait()
	var own Report
	for _, part := range parts {
		own.addReport(part)
	}
	if bounded.Err() != nil && !own.databaseDown {
		own.AddSinglePoint(Nodes, fmt.Sprintf("a service or the database does not answer node %s", m.links.Self()), "run `sotto doctor` on that node")
	}
	if ctx.Err() == nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.own, m.checkedAt = own, time.Now()
	}
	return own, ctx.Err()
}

// countSinglePoints counts a cluster that has not been assessed yet as a finding about its nodes.
func (m *Monitor) countSinglePoints(kind Kind) (count float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.assessed && kind == Nodes {
		return 1
	}
	for _, f := range m.singlePoints {
		if f.Kind == string(kind) {
			count++
		}
	}
	return count
}
