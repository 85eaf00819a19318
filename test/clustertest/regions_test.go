//go:build linux

package clustertest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/mediatest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func labelNodes(key string, values ...string) map[int]lab.NodeConfig {
	nodes := map[int]lab.NodeConfig{}
	for i, value := range values {
		nodes[i] = lab.NodeConfig{TOML: fmt.Sprintf("cluster.%s = %q", key, value)}
	}
	return nodes
}

// pinOrganization returns once every node has the policy.
func pinOrganization(t *testing.T, cluster *lab.Lab, region string) {
	t.Helper()
	ctl(t, cluster.Nodes[0], "policy", "set", "--force", "--region", region)
	for _, n := range cluster.Nodes {
		must.WaitFor(t, "the policy on "+n.Name, func() bool {
			policies, _ := issuer.Follow(issuer.Config{Keep: filepath.Join(n.DataDir, "identity-issuer")}).WatchPolicies()
			return policies["localhost"].Region == region
		})
	}
}

// requestJoin returns the first reply to a join through a node.
func (m *meeting) requestJoin(n *lab.Node) string {
	m.t.Helper()
	ctx, web := must.Context(m.t), newHTTPClient(m.cluster)
	response := must.Get(web.Post(n.URL+"/api/v1/meetings/"+m.Room+"/token", "application/json", strings.NewReader(`{"name":"Raw"}`)))(m.t)
	defer response.Body.Close()
	body := must.Get(io.ReadAll(response.Body))(m.t)
	var issued struct{ Token string }
	if json.Unmarshal(body, &issued) != nil || issued.Token == "" {
		return string(body)
	}
	conn, _, err := websocket.Dial(ctx, n.URL+"/ws", &websocket.DialOptions{HTTPClient: web, Subprotocols: []string{wire.Subprotocol}})
	must.Succeed(m.t, err)
	defer conn.CloseNow()
	must.Succeed(m.t, conn.Write(ctx, websocket.MessageText, fmt.Appendf(nil, `{"type":"join","id":1,"version":1,"name":"Raw","token":%q}`, issued.Token)))
	_, reply, err := conn.Read(ctx)
	must.Succeed(m.t, err)
	return string(reply)
}

func (m *meeting) readStandby(owner *lab.Node) string {
	m.t.Helper()
	var conference admin.Conference
	must.Succeed(m.t, owner.Admin(must.Context(m.t), http.MethodGet, "/conferences/"+m.Room, nil, &conference))
	return conference.Standby
}

func awaitSubstring(t *testing.T, want string, read func() string) {
	t.Helper()
	pace := time.Tick(time.Second) // requests are rate-limited
	must.Eventually(t, func() error {
		if got := read(); !strings.Contains(got, want) {
			<-pace
			return fmt.Errorf("got %q, want %q", got, want)
		}
		return nil
	})
}

// Row H1. Clients arrive at a node in another region, which also has the buckets.
func TestPinnedOrganizationStaysInRegion(t *testing.T) {
	suite.Require(t, suite.Cluster)
	s3 := s3test.Start(t)
	cluster := startLoopbackCluster(t, lab.Config{Nodes: 3, Services: true, Node: labelNodes("region", "eu", "eu", "us"), TOML: fmt.Sprintf(`
		cluster.storage_region = "us"
		turn.enabled = true
		messaging = {files_bucket = "%s/files", files_credentials = %q}
		recording = {enabled = true, connector = false, bucket = "%[1]s/recordings", bucket_credentials = %[2]q}`, s3.URL, s3test.Credentials)})
	abroad := cluster.Nodes[2]
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
	newDevice(t, cluster, fetchIdentityRoots(t, cluster, abroad), cluster.Nodes[0]).signUp()
	pinOrganization(t, cluster, "eu")

	space := must.Get(connectFirstAccount(t, cluster, abroad).CreateGroup(must.Context(t), messaging.Group{Title: "Plans"}))(t)
	upload := func() error {
		return space.Upload(must.Context(t), new(messaging.NewFile("note", 4)), strings.NewReader("note"), nil)
	}
	if err := upload(); err == nil || !strings.Contains(err.Error(), "pinned to the region eu") {
		t.Errorf("upload to a bucket in another region: %v", err)
	}
	recorder := recordBriefly(t, cluster, abroad)
	must.WaitFor(t, "the recording to be withheld", func() bool { return readMetric(t, recorder, "sotto_region_withheld_uploads_total") > 3 })
	if keys := s3.List(t, ""); len(keys) > 0 || recorder == abroad {
		t.Errorf("%s has recorded, and the bucket has %q", recorder, keys)
	}
	pinOrganization(t, cluster, "us")
	must.Succeed(t, upload())
	var list struct{ Recordings []admin.StoredRecording }
	must.WaitFor(t, "the recording to be only in the bucket", func() bool {
		_ = abroad.Admin(must.Context(t), http.MethodGet, "/recordings", nil, &list)
		return len(list.Recordings) == 1 && list.Recordings[0].Parts[0].InBucket
	})
	must.Get(recorder.Ctl(t.Context(), "recording", "download", list.Recordings[0].ID, filepath.Join(t.TempDir(), "video.mp4")))(t)
	pinOrganization(t, cluster, "eu")

	m, later := openMeeting(t, cluster), openMeeting(t, cluster)
	m.join("a", through(abroad), withoutVideo)
	m.join("b", through(abroad), withoutVideo)
	m.waitForMedia()
	first := m.waitUntilProtected()
	second := cluster.Others(first, abroad)[0]
	if nodes := m.findMediaNodes(first); first == abroad || nodes["a"] != first.Name || nodes["b"] != first.Name || m.readStandby(first) != second.Name {
		t.Fatalf("owner %s, standby %s, media on %v", first, m.readStandby(first), nodes)
	}

	// The pin survives a takeover without the database.
	cluster.Database.Stop()
	must.Succeed(t, first.Kill())
	m.waitForMedia()
	awaitSubstring(t, "the region eu leaves no standby for the meetings of "+second.Name, func() string { return ctl(t, second, "cluster", "status") })
	awaitSubstring(t, "unavailable", func() string { return later.requestJoin(abroad) })
	must.Succeed(t, second.Admin(must.Context(t), http.MethodPut, "/nodes/self/drain", nil, nil))
	must.WaitFor(t, "the drain to report a meeting that cannot move", func() bool {
		var drain admin.Drain
		return second.Admin(must.Context(t), http.MethodGet, "/nodes/self/drain", nil, &drain) == nil && drain.Immovable > 0
	})
	if owner := m.findOwner(second); owner != second {
		t.Errorf("the meeting has moved to %s", owner)
	}
	must.Succeed(t, cluster.Database.Start())
	awaitSubstring(t, "pinned to the region eu", func() string { return later.requestJoin(abroad) })
	offersRelay := func(reply string, n *lab.Node) bool {
		return strings.Contains(reply, fmt.Sprintf(":%d?", n.Ports.TURN))
	}
	if reply := m.requestJoin(abroad); !offersRelay(reply, second) || offersRelay(reply, abroad) || strings.Contains(reply, "turns:") {
		t.Errorf("ICE servers: %s", reply)
	}

	must.Succeed(t, second.Kill(), lab.WaitForServices(must.Context(t), abroad))
	awaitSubstring(t, "pinned to the region eu, and no KMS", func() string {
		response := must.Get(newHTTPClient(cluster).Get(abroad.URL + "/kms/localhost"))(t)
		defer response.Body.Close()
		return string(must.Get(io.ReadAll(response.Body))(t))
	})
}

// recordBriefly records a meeting that is joined through a node, and returns its owner.
func recordBriefly(t *testing.T, cluster *lab.Lab, entry *lab.Node) *lab.Node {
	m, signal := openMeeting(t, cluster), mediatest.NewSignal(t)
	ctx := must.Context(t)
	host := must.Get(client.Join(ctx, client.Config{
		URL: entry.URL, TLS: cluster.TLS, Room: m.Room, HostToken: m.HostToken, Name: "Ann", Publish: []client.Publication{{Source: wire.Microphone}}, Plaintext: true,
	}))(t)
	defer host.Close()
	must.Succeed(t, host.Connected(ctx), host.StartRecording(ctx))
	tick := time.Tick(20 * time.Millisecond)
	for _, packet := range signal.Sounds[mediatest.FlashAt*50:] {
		<-tick
		must.Succeed(t, host.Local(wire.Microphone).WriteFrame(packet, 20*time.Millisecond))
	}
	owner := m.findOwner()
	ctl(t, owner, "recording", "stop", m.Room)
	must.Succeed(t, host.Leave(ctx))
	return owner
}

func TestSingleNodeOutsideRegionRefusesMeetings(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	single := startLab(t, lab.Config{Services: true, TOML: "cluster.region = 'us'"})
	n := single.Nodes[0]
	must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	if _, err := n.Ctl(must.Context(t), "policy", "set", "--force", "--region", "e u"); err == nil {
		t.Error("an invalid region was accepted")
	}
	if _, err := n.Ctl(must.Context(t), "policy", "set", "--region", "su"); err == nil || !strings.Contains(err.Error(), "no running node") {
		t.Errorf("pin to a region without nodes: %v", err)
	}
	ctl(t, n, "policy", "set", "--region", "us")
	m := openMeeting(t, single)
	pinOrganization(t, single, "eu")
	awaitSubstring(t, "pinned to the region eu", func() string { return m.requestJoin(n) })
	pinOrganization(t, single, "")
	m.join("a", withoutVideo)
}

func TestRequiredZonesAreEnforcedAndReported(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Nodes: 4, Node: labelNodes("zone", "a", "a", "b", "c"), TOML: "cluster = {require_zones = 'all', placement = 'entry'}"})
	owner, neighbor := cluster.Nodes[0], cluster.Nodes[1]
	m := startMeeting(t, cluster, 2, through(owner), withoutVideo)
	m.waitUntilProtected()
	readStatus := func() string { return ctl(t, owner, "cluster", "status") }
	awaitSubstring(t, describeHealthy(), readStatus)
	for i, role := range []string{"witness", "standby"} {
		must.Succeed(t, cluster.Nodes[3-i].Stop())
		awaitSubstring(t, "cluster.require_zones leaves no "+role+" for the meetings of n1, n2", readStatus)
		must.WaitFor(t, "the end of the term", func() bool { return readMetric(t, owner, "sotto_cluster_protected_meetings") == 0 })
		m.waitForMedia()
		if standby := m.readStandby(owner); standby != "" || readMetric(t, owner, "sotto_cluster_redundant") != 0 {
			t.Errorf("without a %s, the standby is %q:\n%s", role, standby, readStatus())
		}
	}
	ctl(t, owner, "node", "drain")
	m.waitForMedia()
	if got := m.findOwner(neighbor); got != neighbor {
		t.Errorf("the drain left the meeting on %s", got)
	}
}
