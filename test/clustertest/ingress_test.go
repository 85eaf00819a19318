//go:build linux

package clustertest

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/acmetest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// startLoopbackCluster starts nodes in the test's own network, where they reach its servers.
func startLoopbackCluster(t *testing.T, cfg lab.Config) *lab.Lab {
	storetest.Need(t)
	cfg.Cluster = true
	return lab.Start(t, cfg)
}

// Only n1 can reach the CA, and the CA can reach only n2. Both get the certificate of one order.
func TestNodesShareACMECertificate(t *testing.T) {
	suite.Require(t, suite.Cluster)
	const name = "meet.sotto.test"
	cluster := startLoopbackCluster(t, lab.Config{Nodes: 2})
	ordering, answering := cluster.Nodes[0], cluster.Nodes[1]
	ca := acmetest.Start(t, acmetest.Config{Address: answering.Addr, TLSPort: int(answering.Ports.HTTPS)})
	for _, n := range []*lab.Node{answering, ordering} {
		roots := ca.DirectoryRootFile
		if n == answering {
			roots = ca.RootFile // which does not verify the directory
		}
		must.Succeed(t, n.Stop())
		must.Succeed(t, n.Configure(fmt.Sprintf(`server = {url = "https://%s", http_listen = "off"}
tls = {cert_file = "", key_file = ""}
acme = {directory = %q, ca_file = %q}`, name, ca.Directory, roots)))
		must.Succeed(t, n.Start(must.Context(t)))
	}
	var issued [2][]byte
	for i, n := range cluster.Nodes {
		must.Eventually(t, func() error {
			leaf, err := ca.FetchCertificate(must.Context(t), n.HTTPS().String(), name)
			if err == nil {
				issued[i] = leaf.Raw
			}
			return err
		})
		must.Succeed(t, answering.Signal(syscall.SIGHUP))
	}
	if !bytes.Equal(issued[0], issued[1]) || ca.Orders() != 1 {
		t.Errorf("want one certificate from one order, got %d orders", ca.Orders())
	}
	cluster.Database.Stop()
	restartWithoutDatabase(t, answering)
	must.Get(ca.FetchCertificate(must.Context(t), answering.HTTPS().String(), name))(t)
}

// The client that a trusted proxy names has one limit on wrong meeting codes at all nodes.
func TestForwardedClientCrossesNodes(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	cluster := startLoopbackCluster(t, lab.Config{Nodes: 2, TOML: `server = {trusted_proxies = ["127.0.0.0/8"]}`})
	must.Eventually(t, func() error {
		if readMetric(t, cluster.Nodes[0], "sotto_cluster_directory_peers") != 1 {
			return errors.New("n1 has no link to n2")
		}
		return nil
	})
	transport := &http.Transport{TLSClientConfig: cluster.TLS, DisableKeepAlives: true}
	post := func(n *lab.Node, path, client, body string) int {
		r := must.Get(http.NewRequestWithContext(must.Context(t), "POST", n.URL+path, strings.NewReader(body)))(t)
		r.Header = http.Header{"X-Forwarded-For": {client}, "Content-Type": {"application/json"}}
		resp := must.Get(transport.RoundTrip(r))(t)
		must.Succeed(t, resp.Body.Close())
		return resp.StatusCode
	}
	newCode := func() string { return `{"code":"` + id.NewCode() + `"}` }
	for i := 0; post(cluster.Nodes[0], "/api/v1/codes", "192.0.2.1", newCode()) != http.StatusTooManyRequests; i++ {
		if i == 50 {
			t.Fatal("wrong meeting codes are not limited")
		}
	}
	for client, want := range map[string]int{"192.0.2.1": http.StatusTooManyRequests, "192.0.2.2": http.StatusNotFound} {
		if got := post(cluster.Nodes[1], "/api/v1/codes", client, newCode()); got != want {
			t.Errorf("%s at the other node: status %d, want %d", client, got, want)
		}
	}
}
