//go:build linux

package clustertest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// awaitSinglePoints waits until a node names exactly these single points of failure, in this order.
func awaitSinglePoints(t *testing.T, n *lab.Node, want ...string) {
	t.Helper()
	must.Eventually(t, func() error {
		var status admin.ClusterStatus
		if err := n.Admin(t.Context(), http.MethodGet, "/cluster", nil, &status); err != nil {
			return err
		}
		// The findings about meetings depend on the witness, and have tests of their own.
		found := slices.DeleteFunc(status.SinglePoints, func(f admin.RedundancyFinding) bool { return strings.HasPrefix(f.Found, "meetings ") })
		if !slices.EqualFunc(found, want, func(f admin.RedundancyFinding, text string) bool {
			return strings.Contains(f.Found, text) && f.Remedy != ""
		}) {
			run.Sleep(t.Context(), time.Second/2) // an assessment involves every process
			return fmt.Errorf("%s names %+v, want %q", n, found, want)
		}
		return nil
	})
}

// appointOfficers returns a function that has two officers of the KMS run a command on a node.
func appointOfficers(t *testing.T, first *lab.Node) func(n *lab.Node, args ...string) {
	var files []string
	for _, name := range []string{"olga", "otto"} {
		files = append(files, lab.WriteFile(t, name, must.Get(first.Run(must.Context(t), "kms", "officers", "add", name, "--config", first.ConfigFile))(t)))
	}
	return func(n *lab.Node, args ...string) {
		for _, file := range files {
			must.Get(n.Run(must.Context(t), slices.Concat(args, []string{"--officer-file", file, "--config", n.ConfigFile})...))(t)
		}
	}
}

// Rows A10 and AV1. The findings follow the database, the approvals and the services of the nodes.
func TestStatusNamesSinglePoints(t *testing.T) {
	cluster, _ := startWithDevices(t, lab.Config{Nodes: 2, Standby: true, TOML: "recording.enabled = true"})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	const onDisk = "only on the disk of its node"
	approve := appointOfficers(t, n1)
	approveRecorder := func(n *lab.Node) {
		var command string
		must.WaitFor(t, "doctor to print the approval", func() bool {
			command = regexp.MustCompile(`kms approve recorder [\w=+/-]+`).FindString(runDoctor(t, n))
			return command != ""
		})
		approve(n, strings.Fields(command)...)
	}
	awaitSinglePoints(t, n2, onDisk)
	approveRecorder(n1)
	awaitSinglePoints(t, n2, "encrypted meetings works only on node n1", onDisk)
	approveRecorder(n2)
	for _, statement := range []string{"ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()"} {
		must.Get(cluster.Database.Query(t.Context(), statement))(t)
	}
	awaitSinglePoints(t, n1, "no synchronous standby", onDisk)

	must.Succeed(t, n2.PowerOff())
	awaitSinglePoints(t, n1, "no synchronous standby", "identity service works only on node n1", "KMS works only on node n1", "encrypted meetings works only on node n1", onDisk)
	status := ctl(t, n1, "cluster", "status")
	t.Log(status)
	for _, text := range []string{status, runDoctor(t, n1)} {
		wantText(t, text, onDisk, "set recording.bucket", "the load balancer", "node n2, which is down", "meetings would not survive")
	}
	if got := must.Get(n1.Metrics(must.Context(t)))(t)[`sotto_cluster_single_points{kind="kms"}`]; got != 1 {
		t.Errorf("the metric counts %v findings about the KMS", got)
	}

	must.Succeed(t, cluster.Database.Primary.PowerOff())
	awaitSinglePoints(t, n1, "the database does not answer node n1")
	out, err := n1.Run(must.Context(t), "doctor", "--config", n1.ConfigFile)
	if text := fmt.Sprint(out, err); !strings.Contains(text, "store.database does not answer") || strings.Contains(text, "not approved") {
		t.Errorf("doctor must report an outage, and no withdrawn approval:\n%s", text)
	}
}

// Rows A10 and AV1. A client of n3 searches while first n1 and then n2, which run the service, are lost.
func TestSearchSurvivesItsMachine(t *testing.T) {
	cluster, _ := startWithDevices(t, lab.Config{})
	n1, n2, n3 := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	alice, approve := connectFirstAccount(t, cluster, n3), appointOfficers(t, n1)
	space, sent := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{}))(t), 0
	sendAndFind := func() {
		t.Helper()
		start := time.Now()
		must.Get(space.Send(must.Context(t), messaging.Draft{Text: "some words"}))(t)
		sent++
		must.Eventually(t, func() error {
			results, err := alice.Search(must.Context(t), messaging.Query{Text: "word"})
			if errors.Is(err, messaging.ErrNoConsent) {
				t.Fatal(err)
			} else if err == nil && len(results.Hits) != sent {
				err = fmt.Errorf("%d hits, want %d", len(results.Hits), sent)
			}
			return err
		})
		t.Logf("message %d was found after %v", sent, time.Since(start))
	}
	approve(n1, "content", "enable", "search")
	awaitSinglePoints(t, n3, `"search" works only on node n1`, "database has no standby")
	sendAndFind()
	approve(n2, "content", "enable", "search")
	awaitSinglePoints(t, n3, "database has no standby")

	must.Succeed(t, n1.Freeze())
	sendAndFind()
	awaitSinglePoints(t, n3, `"search" works only on node n2`, "database has no standby")
	must.Succeed(t, n1.Thaw())
	awaitSinglePoints(t, n3, "database has no standby")
	must.Succeed(t, n1.PowerOff())
	sendAndFind()

	must.Succeed(t, n2.Stop())
	awaitSinglePoints(t, n3, `"search" works on no machine`, "database has no standby", "identity service", "KMS")
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second) // the client repeats the request
	defer cancel()
	_, err := alice.Search(ctx, messaging.Query{Text: "word"})
	if errors.Is(err, messaging.ErrNoConsent) || !strings.Contains(fmt.Sprint(err), "content process is not responding") {
		t.Errorf("without a content process: %v", err)
	}
}

// The admin API and SCIM of a node whose services hang answer like those of a healthy node.
func TestStuckServicesAreAdministeredThroughAnotherNode(t *testing.T) {
	cluster, devices := startWithDevices(t, lab.Config{Nodes: 2})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	for _, pid := range must.Get(n2.ListProcesses())(t) {
		if pid != n2.PID() {
			must.Succeed(t, syscall.Kill(pid, syscall.SIGSTOP))
		}
	}
	t.Cleanup(func() { _ = n2.Thaw() })
	awaitSinglePoints(t, n1, "database has no standby", "identity service works only on node n1", "KMS works only on node n1")
	for resource, target := range map[string]string{"keys": "kms://localhost/v1/keys", "users": "identity://localhost/v1/users"} {
		console := &roundRobinClient{
			nodes: []*lab.Node{n2}, reach: reachLoopback(t, "admin/cert.pem"), key: devices[0].key, url: n2.AdminURL + "/admin/v1/" + resource,
			proof: dpop.Request{Method: http.MethodGet, URL: target, Token: devices[0].session.CloudToken},
		}
		t.Run(resource, console.expectSingleUse)
	}
	response := must.Get(newHTTPClient(cluster).Get(n2.URL + "/scim/v2/Users"))(t)
	defer response.Body.Close()
	if response.StatusCode != http.StatusUnauthorized {
		t.Errorf("SCIM without a token: %s", response.Status)
	}
}
