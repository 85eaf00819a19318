package appliancetest

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netlab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// stallRequest sends the headers of a request whose body never follows.
func stallRequest(conn net.Conn, path string) error {
	_ = conn.SetDeadline(time.Now().Add(must.Timeout))
	_, err := io.WriteString(conn, "POST "+path+" HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\n")
	return err
}

// Every HTTP listener closes a connection whose request body never arrives, while a WebSocket that
// is older than those connections stays open.
func TestStalledRequestsTimeOut(t *testing.T) {
	suite.Require(t, suite.Appliance)
	t.Parallel()
	dir := lab.TempDir(t)
	s := appliancelab.Start(t, lab.Config{Services: true, DataDir: dir})
	s.AwaitServices(t)
	client := appliancelab.NewClient(nil)
	_, socket := client.CreateAndJoin(t, s.URL, s.ReadOwnerToken(t))
	appliancelab.DiscardEvents(t, socket) // reading handles pings and pongs

	stalled := map[string]net.Conn{}
	for origin, paths := range map[string][]string{
		s.URL:      {"/api/v1/meetings", "/whip/room", "/ws", "/"},
		s.AdminURL: {"/admin/v1/conferences", "/metrics"},
	} {
		for _, path := range paths {
			stalled[origin+path] = must.Get(tls.Dial("tcp", strings.TrimPrefix(origin, "https://"), appliancelab.InsecureTLS()))(t)
			if err := stallRequest(stalled[origin+path], path); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, name := range []string{"kms/ops.sock", "kms/accounts.sock", "identity/admin.sock", "identity-door/identity.sock"} {
		stalled[name] = must.Get(net.Dial("unix", filepath.Join(dir, name)))(t)
		if err := stallRequest(stalled[name], "/"); err != nil {
			t.Fatal(err)
		}
	}
	for name, conn := range stalled {
		_ = conn.SetReadDeadline(time.Now().Add(must.Timeout))
		if _, err := io.ReadAll(conn); err != nil {
			t.Fatalf("%s: the server did not close the connection: %v", name, err)
		}
		_ = conn.Close()
	}

	ctx, cancel := context.WithTimeout(t.Context(), must.Timeout)
	defer cancel()
	if err := socket.Ping(ctx); err != nil {
		t.Errorf("the WebSocket did not survive: %v", err)
	}
	if _, metrics := client.Send(t, "GET", s.AdminURL+"/metrics", ""); !regexp.MustCompile(`(?m)^sotto_http_body_timeouts_total [1-9]`).MatchString(metrics) {
		t.Error("no timeout was counted")
	}
}

// One source cannot take all file descriptors or exceed the configured limit; others still join
// (row FR2).
func TestConnectionLimitPerSource(t *testing.T) {
	t.Parallel()
	const greedy, other, loopback = "198.18.0.2", "198.18.0.3", "127.0.0.1"
	network := netlab.New(t)
	network.IP("addr add " + greedy + "/32 dev lo")
	network.IP("addr add " + other + "/32 dev lo")
	from := func(source string) appliancelab.DialFunc {
		return func(ctx context.Context, _, address string) (conn net.Conn, err error) {
			_, port, _ := net.SplitHostPort(address)
			dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}}
			network.Do(func() { conn, err = dialer.DialContext(ctx, "tcp4", "127.0.0.1:"+port) })
			return conn, err
		}
	}
	// flood stalls up to n requests and returns how many connections were accepted.
	flood := func(t *testing.T, source, url string, n int) int {
		for i := range n {
			conn := tls.Client(must.Get(from(source)(t.Context(), "", strings.TrimPrefix(url, "https://")))(t), appliancelab.InsecureTLS())
			t.Cleanup(func() { _ = conn.Close() })
			if stallRequest(conn, "/api/v1/meetings") != nil {
				return i
			}
		}
		return n
	}

	for _, c := range []struct {
		name, keys string
		want       int
	}{
		{"default", "", 96}, // half of what 256 descriptors leave for connections
		{"configured", "max_connections_per_source = 5\n", 5},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := appliancelab.Start(t, lab.Config{Host: network, Wrapper: []string{"sh", "-c", `ulimit -n 256 && exec "$@"`, "sh"}, TOML: "[server]\n" + c.keys})
			if got := flood(t, greedy, s.URL, 300); got != c.want {
				t.Fatalf("one source got %d connections, want %d", got, c.want)
			}
			if flood(t, greedy, s.AdminURL, 1) != 0 {
				t.Error("the admin port accepts the source that is over its limit")
			}
			if got := flood(t, loopback, s.URL, 20); got != 20 {
				t.Errorf("loopback got %d of 20 connections", got)
			}
			appliancelab.NewClient(from(other)).CreateAndJoin(t, s.URL, s.ReadOwnerToken(t))
			if _, metrics := appliancelab.NewClient(from(loopback)).Send(t, "GET", s.AdminURL+"/metrics", ""); !strings.Contains(metrics, "\nsotto_http_connections_refused_total 2\n") {
				t.Error("want two refusals in the metrics")
			}
		})
	}

	t.Run("identity service", func(t *testing.T) {
		dir := lab.TempDir(t)
		must.Succeed(t, appliancelab.Start(t, lab.Config{DataDir: dir}).Shutdown()) // creates a certificate
		p := lab.StartProcess(t, network, lab.Command(t, "identity", "serve", "-data", dir+"/identity", "-listen", "127.0.0.1:8445",
			"-cert", dir+"/tls/cert.pem", "-key", dir+"/tls/key.pem", "-max-connections-per-source", "5"))
		must.WaitFor(t, "the identity service to start", func() bool { return strings.Contains(p.Output(), "Ctrl-C to stop") })
		if got := flood(t, greedy, "https://127.0.0.1:8445", 20); got != 5 {
			t.Errorf("one source got %d connections, want 5", got)
		}
	})
}
