//go:build linux

package clustertest

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// roundRobinClient repeats one request, each time to the next node. Its clock is ten minutes behind,
// and it keeps the last DPoP nonce (RFC 9449 §8).
type roundRobinClient struct {
	nodes []*lab.Node
	reach func(*lab.Node) http.RoundTripper
	key   ed25519.PrivateKey
	url   string
	form  url.Values
	proof dpop.Request
	sent  int
}

func (c *roundRobinClient) sign(t *testing.T) string {
	return must.Get(dpop.Prove(c.key, c.proof, time.Now().Add(-10*time.Minute)))(t)
}

func (c *roundRobinClient) send(t *testing.T, proof string) (status int, body string) {
	request := must.Get(http.NewRequestWithContext(must.Context(t), c.proof.Method, c.url, strings.NewReader(c.form.Encode())))(t)
	request.Header.Set(dpop.Header, proof)
	if c.form != nil {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	} else {
		request.Header.Set("Authorization", dpop.Scheme+" "+c.proof.Token)
	}
	response := must.Get(c.reach(c.nodes[c.sent%len(c.nodes)]).RoundTrip(request))(t)
	defer response.Body.Close()
	c.sent++
	if nonce := response.Header.Get(dpop.NonceHeader); nonce != "" {
		c.proof.Nonce = nonce
	}
	return response.StatusCode, string(must.Get(io.ReadAll(response.Body))(t))
}

// expectSingleUse checks that after at most one challenge, each node accepts a new proof, which
// every node then refuses.
func (c *roundRobinClient) expectSingleUse(t *testing.T) {
	c.send(t, c.sign(t))
	for range c.nodes {
		proof := c.sign(t)
		if status, body := c.send(t, proof); status != http.StatusOK {
			t.Fatalf("new proof: %d %s", status, body)
		}
		for range c.nodes {
			if status, body := c.send(t, proof); status != http.StatusUnauthorized && !strings.Contains(body, oauth.InvalidProof) {
				t.Fatalf("replayed proof: %d %s", status, body)
			}
		}
	}
}

// reachLoopback returns transports to a self-signed listener inside each node's namespace.
func reachLoopback(t *testing.T, certFile string) func(*lab.Node) http.RoundTripper {
	return func(n *lab.Node) http.RoundTripper {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(must.Get(os.ReadFile(filepath.Join(n.DataDir, certFile)))(t))
		return &http.Transport{
			TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true,
			DialContext: func(ctx context.Context, network, address string) (conn net.Conn, err error) {
				n.Do(func() { conn, err = new(net.Dialer).DialContext(ctx, network, address) })
				return conn, err
			},
		}
	}
}

// Every API accepts the DPoP nonces of every node, and each proof once (A10, TD7).
func TestProofsBehindRoundRobin(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	const issuer = "https://127.0.0.1:8446"
	cluster := startCluster(t, lab.Config{Services: true, TOML: "identity.listen = '127.0.0.1:8446'\nidentity.url = '" + issuer + "'"})
	n1 := cluster.Nodes[0]
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
	alice := newDevice(t, cluster, fetchIdentityRoots(t, cluster, n1), n1).signUp()
	var app identitywire.OAuthClient
	must.Succeed(t, json.Unmarshal([]byte(ctl(t, n1, "--json", "oauth", "create", "Reminders", "--grant", "client_credentials", "--scope", "messages:read", "--owner", accountEmail)), &app))

	public := func(n *lab.Node) http.RoundTripper { return &nodeTransport{cluster: cluster, node: n} }
	admin, identity := reachLoopback(t, "admin/cert.pem"), reachLoopback(t, "identity/https/cert.pem")
	newClient := func(reach func(*lab.Node) http.RoundTripper, url string) *roundRobinClient {
		return &roundRobinClient{
			nodes: cluster.Nodes, reach: reach, key: alice.key, url: url,
			proof: dpop.Request{Method: http.MethodGet, URL: url, Token: alice.session.CloudToken},
		}
	}
	messages, console := newClient(public, cluster.URL+"/api/v1/messaging/spaces"), newClient(admin, n1.AdminURL+"/admin/v1/conferences")
	keys, account, tokens := newClient(admin, n1.AdminURL+"/admin/v1/keys"), newClient(identity, issuer+"/v1/me"), newClient(identity, issuer+oauth.TokenPath)
	keys.proof.URL, account.proof.URL = "kms://localhost/v1/keys", "identity://localhost/v1/me"
	tokens.proof = dpop.Request{Method: http.MethodPost, URL: tokens.url}
	tokens.form = url.Values{"grant_type": {oauth.GrantClientCredentials}, "client_id": {app.ID}, "client_secret": {app.Secret}}
	clients := map[string]*roundRobinClient{"messaging": messages, "admin": console, "KMS": keys, "identity": account, "OAuth": tokens}
	for name, c := range clients {
		t.Run(name, c.expectSingleUse)
	}

	cluster.Database.Stop()
	t.Run("admin without the database", console.expectSingleUse)
	for _, c := range []*roundRobinClient{keys, account, tokens} {
		if status, body := c.send(t, c.sign(t)); status != http.StatusServiceUnavailable {
			t.Errorf("%s without the database: %d %s", c.url, status, body)
		}
	}
	duringOutage := console.sign(t)
	console.send(t, duringOutage)
	must.Succeed(t, cluster.Database.Start())
	for name, c := range clients {
		successes := 0
		must.WaitFor(t, name+" to recover on all nodes", func() bool {
			successes++
			if status, _ := c.send(t, c.sign(t)); status != http.StatusOK {
				successes = 0
			}
			return successes == len(c.nodes)
		})
	}

	// n1 received each client's first request, so it has issued the nonces.
	must.Succeed(t, n1.Kill())
	for name, c := range clients {
		c.nodes = cluster.Others(n1)
		t.Run(name+" without the nonce's issuer", c.expectSingleUse)
	}
	for range console.nodes {
		if status, _ := console.send(t, duringOutage); status != http.StatusUnauthorized {
			t.Errorf("replay of a proof from the outage: %d", status)
		}
	}
}
