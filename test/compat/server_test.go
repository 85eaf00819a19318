package compat

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// server is a running `sotto serve` with its HTTP listeners.
type server struct {
	*lab.Node
	public, admin, kms, identity, streaming endpoint

	// For the tests of stored data.
	client   string   // a build of testdata/client
	sip      string   // address of the SIP gateway
	inbound  string   // address for incoming webhooks
	officers []string // see appointOfficers

	lacksContentKeys bool // the data comes from backups of the databases alone
}

// startServer starts one node, and waits until it and its services are ready.
func startServer(t *testing.T, cfg lab.Config) *server {
	t.Helper()
	s := &server{Node: lab.Start(t, cfg).Nodes[0]}
	tcp := func(_ context.Context, network, address string) (c net.Conn, err error) {
		s.Do(func() { c, err = net.Dial(network, address) })
		return c, err
	}
	unix := func(socket string) dialer {
		return func(context.Context, string, string) (net.Conn, error) {
			return net.Dial("unix", filepath.Join(s.DataDir, socket))
		}
	}
	s.public = newEndpoint(t, s.URL, tcp)
	s.admin = newEndpoint(t, s.AdminURL, tcp)
	s.admin.token = strings.TrimSpace(readFile(t, s.DataDir, "admin", "token"))
	s.kms = newEndpoint(t, "http://kms", unix("kms/ops.sock"))
	s.identity = newEndpoint(t, "http://identity", unix("identity/admin.sock"))
	s.streaming = newEndpoint(t, "http://streaming", unix("streaming/streaming.sock"))
	must.WaitFor(t, "the services to be ready", func() bool { return !strings.Contains(s.admin.get(t, "/readyz"), "not ready") })
	return s
}

// ctl runs `sotto ctl` against the server and returns the decoded JSON output.
func (s *server) ctl(t *testing.T, args ...string) map[string]any {
	t.Helper()
	return decodeJSON[map[string]any](t, must.Get(s.Ctl(must.Context(t), append([]string{"-json"}, args...)...))(t))
}

// operate runs a command that takes the server's configuration, and returns its output.
func (s *server) operate(t *testing.T, args ...string) string {
	t.Helper()
	return must.Get(s.Run(must.Context(t), append(args, "-config", s.ConfigFile)...))(t)
}

type dialer = func(ctx context.Context, network, address string) (net.Conn, error)

// endpoint is one HTTP listener of a server.
type endpoint struct {
	url, token string
	transport  *http.Transport
}

func newEndpoint(t *testing.T, url string, dial dialer) endpoint {
	transport := &http.Transport{DialContext: dial, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	t.Cleanup(transport.CloseIdleConnections)
	return endpoint{url: url, transport: transport}
}

type response struct {
	status      int
	allow, body string
}

func (e endpoint) request(t *testing.T, method, path string) response {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, e.url+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	if e.token != "" {
		r.Header.Set("Authorization", "Bearer "+e.token)
	}
	resp, err := e.transport.RoundTrip(r)
	if err != nil {
		t.Fatalf("%s %s: %v", method, path, err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response{resp.StatusCode, resp.Header.Get("Allow"), string(body)}
}

func (e endpoint) get(t *testing.T, path string) string {
	t.Helper()
	r := e.request(t, http.MethodGet, path)
	if r.status != http.StatusOK {
		t.Fatalf("GET %s: status %d: %s", path, r.status, r.body)
	}
	return r.body
}
