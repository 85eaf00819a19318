//go:build linux

package clustertest

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// startWithDevices starts a cluster with its services, and connects a device of one account to each node.
func startWithDevices(t *testing.T, cfg lab.Config) (cluster *lab.Lab, devices []*device) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cfg.Services = true
	cluster = startCluster(t, cfg)
	for i, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
		if d := newDevice(t, cluster, fetchIdentityRoots(t, cluster, n), n); i == 0 {
			devices = append(devices, d.signUp())
		} else {
			devices = append(devices, d.signIn())
		}
		devices[i].awaitWrites()
	}
	return cluster, devices
}

// awaitWrites waits until the device's KMS and identity service both accept a write.
func (d *device) awaitWrites() {
	d.t.Helper()
	must.Eventually(d.t, func() error {
		ctx := must.Context(d.t)
		if _, err := d.keys.CreateResource(ctx, kmswire.NewResource{}); err != nil {
			return err
		}
		invite := identitywire.Invite{Email: fmt.Sprintf("guest%d@example.org", time.Now().UnixNano())}
		return d.account.Do(ctx, http.MethodPost, "/v1/invitations", invite, new(identitywire.Invitation))
	})
}

func connectFirstAccount(t *testing.T, cluster *lab.Lab, n *lab.Node) *messaging.Client {
	return connectMessaging(t, cluster, func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, identitywire.SignIn{Email: accountEmail, Password: accountPassword})
		return err
	}, n)
}

// Row A10. A node loses power while it holds the row of a space and the head of the KMS's audit chain.
func TestPowerLossInTransactionReleasesLocks(t *testing.T) {
	cluster, devices := startWithDevices(t, lab.Config{})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	ctx := must.Context(t)
	doomed := must.Get(connectFirstAccount(t, cluster, n1).CreateGroup(ctx, messaging.Group{Title: "Plans"}))(t)
	space := must.Get(connectFirstAccount(t, cluster, n2).Space(ctx, doomed.ID()))(t)
	for _, s := range []*messaging.Space{doomed, space} { // fetches the key
		must.Get(s.Send(ctx, messaging.Draft{Text: "before"}))(t)
	}
	// A trigger holds the writes of n1, with their rows locked, until a sequence advances.
	tables := map[string]string{"postgres": "msg_space", "sotto_kms": "audit_head"}
	for database, table := range tables {
		must.Get(cluster.Database.QueryIn(ctx, database, fmt.Sprintf(`CREATE SEQUENCE resumed; GRANT ALL ON resumed TO PUBLIC;
			CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS
			'BEGIN WHILE NOT (SELECT is_called FROM resumed) LOOP PERFORM pg_sleep(0.1); END LOOP; RETURN NULL; END';
			CREATE TRIGGER pause AFTER UPDATE ON %s FOR EACH ROW WHEN (inet_client_addr() = '%s') EXECUTE FUNCTION pause()`, table, n1.Addr)))(t)
	}
	awaitBackends := func(condition, count string) {
		t.Helper()
		must.WaitFor(t, count+" backends of n1 with "+condition, func() bool {
			return must.Get(cluster.Database.Query(ctx, fmt.Sprintf("SELECT count(*) FROM pg_stat_activity WHERE client_addr = '%s' AND %s", n1.Addr, condition)))(t) == count
		})
	}
	var interrupted sync.WaitGroup
	t.Cleanup(interrupted.Wait)
	interrupted.Go(func() { _, _ = doomed.Send(ctx, messaging.Draft{Text: "interrupted"}) })
	awaitBackends("wait_event = 'PgSleep' AND datname = 'postgres'", "1")
	interrupted.Go(func() { _, _ = devices[0].keys.CreateResource(ctx, kmswire.NewResource{}) })
	awaitBackends("wait_event = 'PgSleep'", "2")
	must.Succeed(t, n1.PowerOff())
	lost, logged := time.Now(), len(n2.Log())
	for database := range tables {
		must.Get(cluster.Database.QueryIn(ctx, database, "SELECT nextval('resumed')"))(t)
	}

	sent := make(chan error, 12) // more than the pool has connections
	for range cap(sent) {
		go func() { _, err := space.Send(ctx, messaging.Draft{Text: "after"}); sent <- err }()
	}
	must.Get(client.OpenUnguardedMeeting(ctx, n2.URL, cluster.TLS, must.Get(cluster.OwnerToken())(t)))(t)
	devices[2].awaitWrites()
	for range cap(sent) {
		must.Succeed(t, <-sent)
	}
	t.Logf("writes resumed after %v", time.Since(lost))
	awaitBackends("true", "0")
	if strings.Contains(n2.Log()[logged:], "database unavailable: running meetings") {
		t.Error("a locked row was taken for an outage")
	}
}

// Row A10.
func TestServicesRecoverFromPrimaryPowerLoss(t *testing.T) {
	cluster, devices := startWithDevices(t, lab.Config{Nodes: 2, Standby: true})
	ctx, key := must.Context(t), devices[0].createKey()
	space := must.Get(connectFirstAccount(t, cluster, cluster.Nodes[1]).CreateGroup(ctx, messaging.Group{Title: "Plans"}))(t)
	must.Succeed(t, cluster.Database.Primary.PowerOff())
	lost := time.Now()
	var interrupted sync.WaitGroup
	t.Cleanup(interrupted.Wait)
	for _, d := range devices { // leaves unacknowledged data, which suspends TCP keep-alives
		interrupted.Go(func() { _, _ = d.keys.CreateResource(ctx, kmswire.NewResource{}) })
	}
	for _, n := range cluster.Nodes {
		expectReadiness(t, n, "kms: not ready", "identity: not ready", "database: unavailable")
	}
	must.Succeed(t, cluster.Database.Promote())
	promoted := time.Now()
	for _, d := range devices {
		d.awaitWrites()
		d.expectKey(key)
	}
	must.Eventually(t, func() error { _, err := space.Send(ctx, messaging.Draft{Text: "after"}); return err })
	t.Logf("promoted after %v, writes resumed %v later", promoted.Sub(lost), time.Since(promoted))
	for _, n := range cluster.Nodes {
		expectReadiness(t, n, "ok\n", "kms: ready", "identity: ready")
	}

	// A primary that waits for a standby still answers reads.
	for _, statement := range []string{"ALTER SYSTEM SET synchronous_standby_names = 'absent'", "SELECT pg_reload_conf()"} {
		must.Get(cluster.Database.Query(t.Context(), statement))(t)
	}
	expectReadiness(t, cluster.Nodes[0], "kms: not ready", "identity: not ready", "does not commit writes")
}

// Row A10. The services of n2 are frozen, and n3 loses its route to the database.
func TestStuckServicesAreReplacedByAnotherNodes(t *testing.T) {
	cluster, devices := startWithDevices(t, lab.Config{})
	n2, n3 := cluster.Nodes[1], cluster.Nodes[2]
	for _, pid := range must.Get(n2.ListProcesses())(t) {
		if pid != n2.PID() {
			child := must.Get(os.FindProcess(pid))(t)
			must.Succeed(t, child.Signal(syscall.SIGSTOP))
		}
	}
	t.Cleanup(func() { _ = n2.Thaw() })
	must.Succeed(t, cluster.Database.BlackholeFor(n3))
	stuck := time.Now()
	for _, d := range devices[1:] {
		expectReadiness(t, d.nodes[0], "kms: not ready", "identity: not ready")
		d.awaitWrites()
		t.Logf("the client of %s resumed after %v", d.nodes[0], time.Since(stuck))
	}
	// The appliance learns of a sign-out through another node too.
	transport := devices[1].account.Appliance(&nodeTransport{cluster: cluster, node: n2})
	must.WaitFor(t, "n2 to accept the device", func() bool { return postMeeting(t, cluster, transport, nil) == http.StatusCreated })
	must.Succeed(t, devices[1].account.SignOut(must.Context(t)))
	must.WaitFor(t, "the status list to reach n2", func() bool {
		return issuer.Follow(issuer.Config{Keep: filepath.Join(n2.DataDir, "identity-issuer")}).Statuses().Device(devices[1].session.Device.ID) == issuer.DeviceEnded
	})
	must.Succeed(t, n2.Thaw(), n3.Heal(), lab.WaitForServices(must.Context(t), n2), lab.WaitForServices(must.Context(t), n3))
}
