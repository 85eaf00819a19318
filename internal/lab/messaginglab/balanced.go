//go:build linux

package messaginglab

import (
	"github.com/sotto-edge/sotto/internal/lab"
	"github.com/sotto-edge/sotto/internal/lab/must"
)

// StartBalanced starts two nodes on PostgreSQL. Clients use their load balancer, and commands the first node.
func StartBalanced(t lab.T) *Lab {
	t.Helper()
	cluster := lab.Start(t, lab.Config{Nodes: 2, Cluster: true, Services: true})
	l := newLab(cluster, "")
	l.URL = cluster.URL
	t.Cleanup(l.stop)
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
	code := claimCode.FindString(must.Get(l.Ctl(must.Context(t), "organisations"))(t))
	l.Admin = must.Get(l.signUp(must.Context(t), "Admin", code))(t)
	return l
}
