//go:build linux

package clustertest

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

// startDLPProvider returns the URL of a provider that allows everything, and how often it has seen each text.
func startDLPProvider(t *testing.T, cluster *lab.Lab) (string, *sync.Map) {
	var seen sync.Map
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var check struct{ Text string }
		if json.NewDecoder(r.Body).Decode(&check) == nil {
			count, _ := seen.LoadOrStore(check.Text, new(atomic.Int64))
			count.(*atomic.Int64).Add(1)
			if check.Text == "slow" { // longer than the interval in which each process looks for changes
				<-time.After(5 * time.Second)
			}
			fmt.Fprint(w, `{"action": "allow"}`)
		}
	})}
	listener := must.Get(net.Listen("tcp", netns.Address.String()+":0"))(t)
	go func() { _ = server.ServeTLS(listener, cluster.CertFile, cluster.KeyFile) }()
	t.Cleanup(func() { _ = server.Close() })
	return "https://" + listener.Addr().String(), &seen
}

// Rows A10 and AV1. A token that the API gateway of n1 has issued works on n2, and DLP goes on there.
func TestGatewayAndDLPSurvivePowerLoss(t *testing.T) {
	cluster, _ := startWithDevices(t, lab.Config{Nodes: 2, TOML: "messaging.gateway_listen = '127.0.0.1:8447'"})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	provider, seen := startDLPProvider(t, cluster)
	approve := appointOfficers(t, n1)
	for _, n := range cluster.Nodes {
		approve(n, "content", "enable", "gateway")
		approve(n, "content", "enable", "dlp")
	}
	must.Get(n1.Run(must.Context(t), "content", "dlp", "set", "acme", provider, "--roots", cluster.CertFile, "--config", n1.ConfigFile))(t)
	awaitSinglePoints(t, n2, `provider "acme" works only on node n1`, "database has no standby")
	must.Succeed(t, os.WriteFile(filepath.Join(n2.DataDir, "content", "dlp.json"), []byte(readDataFile(t, n1, "content/dlp.json")), 0o644))
	awaitSinglePoints(t, n2, "database has no standby")

	integration := must.Get(n1.Run(must.Context(t), "apps", "--server", cluster.URL, "--server-roots", cluster.CertFile,
		"--user", accountEmail, "--secret-file", lab.WriteFile(t, "password", accountPassword), "register", "Tracker"))(t)
	alice := connectFirstAccount(t, cluster, n1)
	token := must.Get(alice.ApproveIntegration(must.Context(t), strings.TrimSpace(integration)))(t)
	space := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{}))(t)
	sendAndCheck := func(n *lab.Node, text string) {
		t.Helper()
		start, transport := time.Now(), reachLoopback(t, "content/gateway/cert.pem")(n)
		gateway := rpc.Client{Send: func(r *http.Request) (*http.Response, error) {
			r.Header.Set("Authorization", "Bearer "+token)
			r.Header.Set("Content-Type", "application/json")
			return transport.RoundTrip(r)
		}}
		must.Eventually(t, func() error {
			err := gateway.Call(must.Context(t), http.MethodPost, "https://127.0.0.1:8447/v1/spaces/"+space.ID()+"/messages", map[string]string{"text": text}, nil)
			if response, ok := errors.AsType[*rpc.StatusError](err); ok && response.Status == http.StatusCreated {
				return nil
			}
			return err
		})
		must.WaitFor(t, "the provider to see "+text, func() bool { _, ok := seen.Load(text); return ok })
		t.Logf("%q was sent and checked within %v", text, time.Since(start))
	}
	sendAndCheck(n2, "slow")
	sendAndCheck(n1, "before")
	if count, _ := seen.Load("slow"); count.(*atomic.Int64).Load() != 1 {
		t.Errorf("the provider checked one message %d times", count.(*atomic.Int64).Load())
	}
	must.Succeed(t, n1.PowerOff())
	sendAndCheck(n2, "after")
}
