//go:build linux

package messaginglab

import (
	"context"
	"net"
	"net/http"
	"net/url"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// StartBalanced starts two nodes on PostgreSQL. Clients use their load balancer, and commands the first node.
func StartBalanced(t lab.T) *Lab {
	t.Helper()
	cluster := lab.Start(t, lab.Config{Nodes: 2, Cluster: true, Services: true})
	return Claim(t, cluster, nil)
}

// Claim signs up the administrator of a running cluster. Clients connect to entry, or to the load
// balancer if it is nil.
func Claim(t lab.T, cluster *lab.Lab, entry *lab.Node) *Lab {
	t.Helper()
	l := newLab(cluster, "")
	l.URL = cluster.URL
	if entry != nil { // the proofs of requests must still name the cluster's URL
		address := must.Get(url.Parse(entry.URL))(t).Host
		l.Transport.(*http.Transport).DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, address)
		}
	}
	t.Cleanup(l.stop)
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
	code := claimCode.FindString(must.Get(l.Ctl(must.Context(t), "organisations"))(t))
	l.Admin = must.Get(l.signUp(must.Context(t), "Admin", code))(t)
	return l
}
