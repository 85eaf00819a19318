//go:build linux

package clustertest

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A webhookReceiver collects the events of servers, nodes and meetings.
type webhookReceiver struct {
	mu     sync.Mutex
	seen   map[string]bool     // by webhook-id
	events map[string][]string // by node or room
}

func (w *webhookReceiver) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var e struct {
		Type string
		Data struct{ Room, Node, Reason string }
	}
	if json.NewDecoder(r.Body).Decode(&e) != nil || strings.HasPrefix(e.Type, "participant.") {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if id, subject := r.Header.Get("webhook-id"), e.Data.Room+e.Data.Node; !w.seen[id] {
		w.seen[id] = true
		w.events[subject] = append(w.events[subject], strings.TrimSpace(e.Type+" "+e.Data.Reason))
	}
}

// awaitEvents waits until a node or room has had exactly the given events.
func (w *webhookReceiver) awaitEvents(t *testing.T, subject string, want ...string) {
	t.Helper()
	must.Eventually(t, func() error {
		w.mu.Lock()
		defer w.mu.Unlock()
		if got := w.events[subject]; !slices.Equal(got, want) {
			return fmt.Errorf("events of %q: %q, want %q", subject, got, want)
		}
		return nil
	})
}

func startClusterWithWebhooks(t *testing.T) (*lab.Lab, *webhookReceiver) {
	needNamespaces(t)
	w := &webhookReceiver{seen: map[string]bool{}, events: map[string][]string{}}
	roots := filepath.Join(t.TempDir(), "roots.pem")
	listener := must.Get(net.Listen("tcp", netns.Address.String()+":0"))(t)
	cluster := startCluster(t, lab.Config{
		Manual: true, Env: []string{"SSL_CERT_FILE=" + roots},
		TOML: fmt.Sprintf("cluster.placement = 'entry'\nwebhooks.urls = ['https://%s']", listener.Addr()),
	})
	must.Succeed(t, os.Symlink(cluster.CertFile, roots))
	server := &http.Server{Handler: w}
	go func() { _ = server.ServeTLS(listener, cluster.CertFile, cluster.KeyFile) }()
	t.Cleanup(func() { _ = server.Close() })
	must.Succeed(t, cluster.Form(must.Context(t)))
	return cluster, w
}

func TestWebhooksReportNodesOnce(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster, w := startClusterWithWebhooks(t)
	m := startMeeting(t, cluster, 2, withoutVideo) // media flows only once the standby has the SRTP keys
	m.leave(m.participants[1])
	owner := m.waitUntilProtected()
	restarted, upgraded := cluster.Others(owner)[0], cluster.Others(owner)[1]

	must.Succeed(t, owner.Cut())
	w.awaitEvents(t, owner.Name, "node.started", "node.failed")
	must.Succeed(t, owner.Heal(), cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
	ctl(t, upgraded, "node", "upgrade")
	must.Succeed(t, restarted.Stop(), restarted.Start(must.Context(t)))
	w.awaitEvents(t, restarted.Name, "node.started", "node.stopped", "node.started")
	m.waitUntilProtected()
	must.Succeed(t, restarted.Kill(), restarted.Start(must.Context(t)))
	w.awaitEvents(t, restarted.Name, "node.started", "node.stopped", "node.started", "node.failed", "node.started")
	w.awaitEvents(t, owner.Name, "node.started", "node.failed", "node.started")
	w.awaitEvents(t, upgraded.Name, "node.started")

	w.awaitEvents(t, m.Room, "meeting.started")
	m.leave(m.participants[0])
	w.awaitEvents(t, m.Room, "meeting.started", "meeting.ended")
	w.awaitEvents(t, "") // no server.started
}

func TestWebhooksEndLostMeetings(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster, w := startClusterWithWebhooks(t)
	a, b, c := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	deserted := startMeeting(t, cluster, 1, withoutVideo, through(a))
	rejoined := startMeeting(t, cluster, 1, withoutVideo, through(a))
	w.awaitEvents(t, rejoined.Room, "meeting.started")

	must.Succeed(t, b.Cut(), a.Cut(), a.Kill(), b.Kill())
	w.awaitEvents(t, a.Name, "node.started", "node.failed")
	rejoined.join("again", withoutVideo, through(c))
	w.awaitEvents(t, deserted.Room, "meeting.started", "meeting.ended lost")
	w.awaitEvents(t, rejoined.Room, "meeting.started", "meeting.ended lost", "meeting.started")

	// After the loss of all nodes, only the database knows of the meeting.
	must.Succeed(t, c.Kill(), c.Start(must.Context(t)))
	rejoined.join("once more", withoutVideo, through(c))
	w.awaitEvents(t, rejoined.Room, "meeting.started", "meeting.ended lost", "meeting.started", "meeting.ended lost", "meeting.started")
	must.Succeed(t, b.Heal(), b.Start(must.Context(t)))
	w.awaitEvents(t, b.Name, "node.started", "node.failed", "node.started")
	w.awaitEvents(t, a.Name, "node.started", "node.failed")
	w.awaitEvents(t, deserted.Room, "meeting.started", "meeting.ended lost")
}
