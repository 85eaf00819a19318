package service

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
)

// startAppliance serves a relay at a loopback address, and returns it with its port.
func startAppliance(t *testing.T, ip, port string) (*relay.Relay, string) {
	listener, err := net.Listen("tcp", net.JoinHostPort(ip, port))
	if err != nil {
		t.Fatal(err)
	}
	r := relay.New(relay.Config{Authorized: func(_, bearer string) bool { return bearer == "token" }})
	server := &http.Server{Handler: r}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close(); r.Close() })
	return r, strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)
}

func awaitConnection(t *testing.T, appliance *relay.Relay, want bool) {
	t.Helper()
	tick, deadline := time.NewTicker(10*time.Millisecond), time.Now().Add(time.Minute)
	defer tick.Stop()
	for ; time.Now().Before(deadline); <-tick.C {
		conn, err := appliance.Reach(t.Context(), "example.org")
		if err == nil {
			_ = conn.Close()
		}
		if (err == nil) == want {
			return
		}
	}
	t.Fatalf("service connected: %v, want %v", !want, want)
}

// A service connects to every URL, and to every address of a host name as the DNS changes.
func TestRelaysReachAllAppliances(t *testing.T) {
	first, port := startAppliance(t, "127.0.0.1", "0")
	second, _ := startAppliance(t, "127.0.0.2", port)
	third, _ := startAppliance(t, "127.0.0.3", port)
	listed, listedPort := startAppliance(t, "127.0.0.1", "0")
	endpoint := Endpoint{Relay: "ws://localhost:" + port + ", ws://127.0.0.1:" + listedPort + "/", RelayTokenFile: filepath.Join(t.TempDir(), "token")}
	if err := os.WriteFile(endpoint.RelayTokenFile, []byte("token\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	log := slog.New(slog.DiscardHandler)
	relays, err := endpoint.Relays("kms", "example.org", log)
	if err != nil || len(relays) != 2 {
		t.Fatalf("%d relays: %v", len(relays), err)
	}
	var other atomic.Value
	other.Store("127.0.0.2")
	relays[0].interval = 10 * time.Millisecond
	relays[0].lookup = func(context.Context, string, string) ([]netip.Addr, error) {
		return []netip.Addr{netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr(other.Load().(string))}, nil
	}
	group := run.NewGroup(t.Context())
	defer func() { _ = group.Stop() }()
	for _, r := range relays {
		group.Go(r.URL(), r.Serve(func(_ context.Context, conn link.Conn) { _ = conn.Close() }))
	}
	for _, appliance := range []*relay.Relay{first, second, listed} {
		awaitConnection(t, appliance, true)
	}
	other.Store("127.0.0.3")
	awaitConnection(t, third, true)
	awaitConnection(t, second, false)

	endpoint.Relay += ",,"
	if _, err := endpoint.Relays("kms", "example.org", log); err == nil {
		t.Error("an empty URL was accepted")
	}
}
