//go:build linux

package chaostest

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// detectionLimit is how long the status may take to notice a fault, which only timeouts can reveal.
const detectionLimit = 15 * time.Second

// A status is what a node says about the cluster and the meeting.
type status struct {
	Redundant    bool
	SinglePoints []struct{ Kind, Found string }
	Nodes        []struct {
		Name, State     string
		StrandedClients int
	}
	meeting admin.Conference
}

func readStatus(ctx context.Context, n *lab.Node, room string) (s status, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if err = n.Admin(ctx, http.MethodGet, "/cluster", nil, &s); err == nil {
		err = n.Admin(ctx, http.MethodGet, "/conferences/"+room, nil, &s.meeting)
	}
	return s, err
}

func (s status) hasSinglePoint(kind string) bool {
	return slices.ContainsFunc(s.SinglePoints, func(p struct{ Kind, Found string }) bool { return p.Kind == kind })
}

func (s status) listUsableNodes() (names []string) {
	for _, n := range s.Nodes {
		if n.State == "alive" && n.StrandedClients == 0 {
			names = append(names, n.Name)
		}
	}
	return names
}

// findFalseClaim returns a redundancy that the status claims and a fault has removed, or "". Two nodes
// and the database still protect meetings and the services that run on every node.
func (s status) findFalseClaim(site *site, f fault) string {
	switch {
	case f.node == nil && !s.hasSinglePoint("database"):
		return "a redundant database"
	case f.node == nil:
	case slices.Contains(s.listUsableNodes(), f.node.Name):
		return "that the node is usable"
	case s.meeting.Standby == f.node.Name:
		return "the node as the meeting's standby"
	case f.kind != "cut" && slices.Contains(site.listSearchNodes(), f.node) && !s.hasSinglePoint("content"):
		return "redundant search"
	}
	return ""
}

// watchStatus asks the unaffected nodes in turn for as long as a fault lasts. It returns the time from
// the fault to the last false claim.
func watchStatus(t *testing.T, m *meeting, f fault, injected time.Time) (stale time.Duration) {
	ctx, cancel := context.WithDeadline(t.Context(), injected.Add(faultDuration))
	defer cancel()
	nodes, answered, lastClaim := m.site.Others(f.node), false, ""
	for i := 0; run.Sleep(ctx, 500*time.Millisecond); i++ {
		n, asked := nodes[i%len(nodes)], time.Since(injected)
		if s, err := readStatus(ctx, n, m.Room); err == nil {
			answered = answered || asked > detectionLimit
			if claim := s.findFalseClaim(m.site, f); claim != "" {
				stale, lastClaim = asked, n.Name+" claims "+claim
			}
		}
	}
	if stale > detectionLimit {
		t.Errorf("%s: %.1f s later, %s", f, stale.Seconds(), lastClaim)
	}
	if !answered {
		t.Errorf("%s: no node reported its status", f)
	}
	return stale
}

// awaitRedundancy waits until every node claims the redundancy that the next fault tests.
func awaitRedundancy(t *testing.T, m *meeting) {
	for _, n := range m.site.Nodes {
		must.Eventually(t, func() error {
			s, err := readStatus(t.Context(), n, m.Room)
			if err == nil && (!s.Redundant || s.meeting.Standby == "" || len(s.listUsableNodes()) < len(m.site.Nodes) ||
				slices.ContainsFunc([]string{"nodes", "meetings", "database", "kms", "identity", "content", "sip"}, s.hasSinglePoint)) {
				err = fmt.Errorf("%s does not report full redundancy: %+v", n, s)
			}
			if err != nil {
				run.Sleep(t.Context(), 500*time.Millisecond)
			}
			return err
		})
	}
}
