//go:build linux

package clustertest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/pion/stun/v4"
	"github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// callNode posts JSON to a node's HTTPS port, decodes the response into out and returns its header.
func callNode(t testing.TB, cluster *lab.Lab, n *lab.Node, path string, header http.Header, in, out any) (int, http.Header) {
	t.Helper()
	r := must.Get(http.NewRequestWithContext(must.Context(t), http.MethodPost, n.URL+path, bytes.NewReader(must.Get(json.Marshal(in))(t))))(t)
	if header != nil {
		r.Header = header.Clone()
	}
	r.Header.Set("Content-Type", "application/json")
	response := must.Get((&http.Transport{TLSClientConfig: cluster.TLS, DisableKeepAlives: true}).RoundTrip(r))(t)
	defer response.Body.Close()
	if body := must.Get(io.ReadAll(response.Body))(t); out != nil && json.Unmarshal(body, out) != nil {
		t.Fatalf("%s: %s: %s", path, response.Status, body)
	}
	return response.StatusCode, response.Header
}

func (m *meeting) requestToken(n *lab.Node) string {
	m.t.Helper()
	var reply wire.TokenReply
	if status, _ := callNode(m.t, m.cluster, n, "/api/v1/meetings/"+m.Room+"/token", nil, struct{}{}, &reply); status != http.StatusOK {
		m.t.Fatalf("token from %s: status %d", n, status)
	}
	return reply.Token
}

// rawSocket is a signaling connection without media.
type rawSocket struct {
	t    testing.TB
	conn *websocket.Conn
	id   int64
}

func dialNode(t testing.TB, cluster *lab.Lab, n *lab.Node) *rawSocket {
	t.Helper()
	conn, _, err := websocket.Dial(must.Context(t), n.URL+"/ws", &websocket.DialOptions{
		HTTPClient: &http.Client{Transport: &http.Transport{TLSClientConfig: cluster.TLS}}, Subprotocols: []string{wire.Subprotocol},
	})
	must.Succeed(t, err)
	conn.SetReadLimit(1 << 20)
	t.Cleanup(func() { _ = conn.CloseNow() })
	return &rawSocket{t: t, conn: conn}
}

func (s *rawSocket) ask(request wire.Request) wire.Reply {
	s.t.Helper()
	s.id++
	ctx := must.Context(s.t)
	must.Succeed(s.t, s.conn.Write(ctx, websocket.MessageText, must.Get(wire.EncodeRequest(s.id, request))(s.t)))
	for {
		_, text, err := s.conn.Read(ctx)
		must.Succeed(s.t, err)
		if f := must.Get(wire.DecodeServer(text))(s.t); f.Reply != nil && f.Re == s.id {
			return f.Reply
		}
	}
}

func (s *rawSocket) join(token string) *wire.JoinOK {
	s.t.Helper()
	reply := s.ask(&wire.Join{Version: wire.Version, Token: token, Name: "raw"})
	joined, ok := reply.(*wire.JoinOK)
	if !ok {
		s.t.Fatalf("join: %+v", reply)
	}
	return joined
}

func wantFailure(t testing.TB, reply wire.Reply, code wire.Code) wire.Error {
	t.Helper()
	failure, ok := reply.(*wire.Failure)
	if !ok || failure.Error.Code != code {
		t.Fatalf("got %+v, want the error %s", reply, code)
	}
	return failure.Error
}

type conferenceList struct {
	Conferences []admin.Conference
	Unreachable []string
}

func listConferences(t testing.TB, n *lab.Node) (list conferenceList) {
	t.Helper()
	must.Succeed(t, n.Admin(must.Context(t), http.MethodGet, "/conferences", nil, &list))
	return list
}

func waitForDirectory(t testing.TB, nodes ...*lab.Node) {
	t.Helper()
	for _, n := range nodes {
		must.Eventually(t, func() error {
			if peers := readMetric(t, n, "sotto_cluster_directory_peers"); int(peers) != len(nodes)-1 {
				return fmt.Errorf("%s has %v directory peers", n, peers)
			}
			return nil
		})
	}
}

func waitForReadiness(t testing.TB, n *lab.Node, status int, text string) {
	t.Helper()
	must.Eventually(t, func() error {
		got, body, err := n.Request(t.Context(), http.MethodGet, "/readyz", nil)
		if err == nil && (got != status || !strings.Contains(string(body), text) || text == "" && strings.Contains(string(body), "database")) {
			err = fmt.Errorf("/readyz of %s: %d %s", n, got, body)
		}
		return err
	})
}

func TestAnyNodeServesAnyRequest(t *testing.T) {
	t.Parallel()
	cluster := startCluster(t, lab.Config{TOML: "turn = {enabled = true}\nrecording = {enabled = true}"})
	n1, n2, n3 := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	waitForDirectory(t, cluster.Nodes...)
	m := openMeeting(t, cluster)
	host := m.join("host", through(n2), asHost)
	m.join("guest", through(n1))
	m.waitForMedia()
	path := "/conferences/" + m.Room

	t.Run("admin", func(t *testing.T) {
		for _, n := range cluster.Nodes {
			var one admin.Conference
			must.Succeed(t, n.Admin(must.Context(t), http.MethodGet, path, nil, &one))
			list := listConferences(t, n)
			if one.Node != n2.Name || len(one.Participants) != 2 || len(list.Conferences) != 1 || list.Conferences[0].Node != n2.Name || list.Unreachable != nil {
				t.Fatalf("%s reports %+v and %+v", n, one, list)
			}
			for _, p := range one.Participants {
				if netns.Inside() && netip.MustParseAddrPort(p.Remote).Addr() != netns.Address {
					t.Errorf("%s has the address %s", p.Name, p.Remote)
				}
			}
		}
		if out := ctl(t, n3, "conferences", "list"); !strings.Contains(out, "STANDBY") || !strings.Contains(out, n2.Name) {
			t.Errorf("ctl conferences list:\n%s", out)
		}
		var started, shown admin.Recording
		must.Succeed(t, n1.Admin(must.Context(t), http.MethodPut, path+"/recording", nil, &started))
		must.Succeed(t, n3.Admin(must.Context(t), http.MethodGet, path+"/recording", nil, &shown))
		must.Succeed(t, n3.Admin(must.Context(t), http.MethodDelete, path+"/recording", nil, nil))
		if started.ID == "" || shown.ID != started.ID {
			t.Errorf("started %+v, shown %+v", started, shown)
		}
		must.Succeed(t, n3.Admin(must.Context(t), http.MethodPut, path+"/encryption", map[string]string{"policy": "off"}, nil))
		if policy := listConferences(t, n1).Conferences[0].Encryption.Policy; policy != "off" {
			t.Errorf("the meeting's policy is %s", policy)
		}
	})

	t.Run("named token", func(t *testing.T) { checkNamedTokenAcrossNodes(t, n1, n3, m.Room) })

	t.Run("whip", func(t *testing.T) {
		before := must.Get(cluster.SumMetric(must.Context(t), "sotto_cluster_proxy_requests_total"))(t)
		for range cluster.Nodes { // the balancer takes the nodes in turn
			publisher := publishOverWHIP(t, m)
			publisher.send(t, http.MethodDelete, publisher.location, "", http.StatusOK)
		}
		forwarded := must.Get(cluster.SumMetric(must.Context(t), "sotto_cluster_proxy_requests_total"))(t) - before
		if ingests := readMetric(t, n2, "sotto_signaling_ingests_total"); ingests != 3 || forwarded == 0 {
			t.Errorf("%v streams on the owner, %v forwarded requests", ingests, forwarded)
		}
	})

	t.Run("turn", func(t *testing.T) { testTURNOnTwoNodes(t, m) })

	t.Run("resume", func(t *testing.T) {
		joined := dialNode(t, cluster, n1).join(m.requestToken(n3))
		resume := &wire.Resume{Version: wire.Version, Session: joined.Session, ResumeToken: joined.ResumeToken}
		s := dialNode(t, cluster, n3)
		if reply := s.ask(resume); reply.Kind() != "resume.ok" {
			t.Fatalf("resume: %+v", reply)
		}
		must.Succeed(t, n1.Admin(must.Context(t), http.MethodDelete, path+"/participants/"+joined.Participant, nil, nil))
		expectRemoval := func() {
			var err error
			for ctx := must.Context(t); err == nil; {
				_, _, err = s.conn.Read(ctx)
			}
			if websocket.CloseStatus(err) != wire.CloseRemoved {
				t.Errorf("after the removal: %v", err)
			}
		}
		expectRemoval()
		s = dialNode(t, cluster, n3)
		s.ask(resume) // a client that has missed its removal learns of it
		expectRemoval()
		s = dialNode(t, cluster, n3)
		resume.ResumeToken = "invalid"
		wantFailure(t, s.ask(&wire.Join{Version: wire.Version, Token: "invalid", Name: "raw"}), wire.Unauthorized)
		wantFailure(t, s.ask(resume), wire.SessionGone)
		// The removal has turned the waiting room on.
		wantFailure(t, s.ask(&wire.Join{Version: wire.Version, Token: m.requestToken(n1), Name: "raw"}), wire.InLobby)
	})

	t.Run("guesses", func(t *testing.T) {
		needNamespaces(t) // loopback has no limit of its own
		var statuses []int
		for i := range 12 {
			status, _ := callNode(t, cluster, cluster.Nodes[i%3], "/api/v1/codes", nil, wire.FindRequest{Code: id.NewCode()}, nil)
			statuses = append(statuses, status)
		}
		if slices.Index(statuses, http.StatusTooManyRequests) != 10 {
			t.Errorf("statuses = %v, want ten times 404 and then 429", statuses)
		}
	})

	t.Run("placement", func(t *testing.T) {
		other := openMeeting(t, cluster)
		other.t = t
		dialNode(t, cluster, n2).join(other.requestToken(n2))
		if owner := other.findOwner(); owner == n2 {
			t.Errorf("the second meeting is on the loaded node %s", owner)
		}
		must.Succeed(t, n2.Admin(must.Context(t), http.MethodDelete, "/conferences/"+other.Room, nil, nil))
	})

	must.Succeed(t, n3.Kill())
	if list := listConferences(t, n1); !slices.Equal(list.Unreachable, []string{n3.Name}) {
		t.Errorf("with %s killed: %+v", n3, list)
	}
	if out := ctl(t, n1, "conferences", "list"); !strings.Contains(out, "no answer from "+n3.Name) {
		t.Errorf("ctl conferences list:\n%s", out)
	}
	must.Succeed(t, n1.Admin(must.Context(t), http.MethodDelete, path, nil, nil))
	must.Eventually(t, func() error {
		if len(probe.EventsOf[*wire.Removed](host)) == 0 {
			return errors.New("the host is still in the closed meeting")
		}
		if rows := must.Get(cluster.Database.Query(t.Context(), "SELECT count(*) FROM room_owner WHERE node <> 'n3'"))(t); strings.TrimSpace(rows) != "0" {
			return fmt.Errorf("%s rows are left", rows)
		}
		return nil
	})
}

// testTURNOnTwoNodes allocates on the standby's TURN server of a participant, and reaches the media
// port of every node through it.
func testTURNOnTwoNodes(t *testing.T, m *meeting) {
	var servers []wire.ICEServer
	must.Eventually(t, func() error {
		s := dialNode(t, m.cluster, m.cluster.Nodes[0])
		servers = s.join(m.requestToken(m.cluster.Nodes[0])).ICEServers
		if s.ask(&wire.Leave{}); len(servers) != 2 {
			return fmt.Errorf("ICE servers: %+v", servers)
		}
		return nil
	})
	owner := m.findOwner()
	if want := netip.AddrPortFrom(owner.Addr, owner.Ports.TURN).String(); !strings.Contains(servers[1].URLs[0], want) {
		t.Errorf("the second TURN server is %v, want %s", servers[1].URLs, want)
	}
	address := strings.TrimSuffix(strings.TrimPrefix(servers[0].URLs[0], "turn:"), "?transport=udp")
	socket := must.Get(net.ListenPacket("udp4", ":0"))(t)
	defer socket.Close()
	c := must.Get(turn.NewClient(&turn.ClientConfig{TURNServerAddr: address, Conn: socket, Username: servers[0].Username, Password: servers[0].Credential}))(t)
	defer c.Close()
	must.Succeed(t, c.Listen())
	relayed := must.Get(c.Allocate())(t)
	defer relayed.Close()
	for _, n := range m.cluster.Nodes {
		media := net.UDPAddrFromAddrPort(n.HTTPS())
		must.Eventually(t, func() error {
			if _, err := relayed.WriteTo(stun.MustBuild(stun.TransactionID, stun.BindingRequest).Raw, media); err != nil {
				return err
			}
			_ = relayed.SetReadDeadline(time.Now().Add(time.Second))
			_, from, err := relayed.ReadFrom(make([]byte, 1500))
			if err == nil && from.String() != media.String() {
				err = fmt.Errorf("answer from %s instead of %s", from, media)
			}
			return err
		})
	}
	must.Get(relayed.WriteTo([]byte("not media"), net.UDPAddrFromAddrPort(netip.AddrPortFrom(owner.Addr, owner.Ports.Cluster))))(t)
	var list struct{ Allocations []admin.Allocation }
	must.Eventually(t, func() error {
		must.Succeed(t, owner.Admin(t.Context(), http.MethodGet, "/turn/allocations", nil, &list))
		list.Allocations = slices.DeleteFunc(list.Allocations, func(a admin.Allocation) bool { return a.Relayed != relayed.LocalAddr().String() })
		if len(list.Allocations) != 1 || list.Allocations[0].Node == owner.Name || list.Allocations[0].NoPermission == 0 {
			return fmt.Errorf("want an allocation on another node that refused a packet: %+v", list)
		}
		return nil
	})
	must.Succeed(t, owner.Admin(must.Context(t), http.MethodDelete, "/turn/allocations/"+list.Allocations[0].ID, nil, nil))
	// A deletion can be repeated, in case it has not reached the disk.
	for id, want := range map[string]int{list.Allocations[0].ID: http.StatusNoContent, "a_unknown": http.StatusNotFound} {
		if status, _, _ := owner.Request(must.Context(t), http.MethodDelete, "/admin/v1/turn/allocations/"+id, nil); status != want {
			t.Errorf("deleting the allocation %s afterward: status %d, want %d", id, status, want)
		}
	}
}

// AV8, C15: meetings are placed by load.
func TestOverloadRefusesOnlyNewMeetings(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Nodes: 2, TOML: "media = {max_sessions = 10}"})
	running, idle := openMeeting(t, cluster), openMeeting(t, cluster)
	for i := range 8 {
		running.join(fmt.Sprint("p", i), withoutVideo)
	}
	bearer := http.Header{"Authorization": {"Bearer " + must.Get(cluster.OwnerToken())(t)}}
	for _, n := range cluster.Nodes {
		must.Eventually(t, func() error {
			if status, header := callNode(t, cluster, n, "/api/v1/meetings", bearer, struct{}{}, nil); status != http.StatusServiceUnavailable || header.Get("Retry-After") != "10" {
				return fmt.Errorf("creating a meeting on %s: status %d, %v", n, status, header)
			}
			return nil
		})
		if e := wantFailure(t, dialNode(t, cluster, n).ask(&wire.Join{Version: wire.Version, Token: idle.requestToken(n), Name: "raw"}), wire.Unavailable); e.RetryAfterMs != 10000 {
			t.Errorf("join: %+v", e)
		}
		if status, header := callNode(t, cluster, n, "/whip/"+idle.Room, http.Header{"Authorization": {"Bearer " + idle.HostToken}}, "", nil); status != http.StatusServiceUnavailable || header.Get("Retry-After") != "10" {
			t.Errorf("WHIP: status %d, %v", status, header)
		}
		if status, body, _ := n.Request(must.Context(t), http.MethodPost, "/admin/v1/conferences", nil); status != http.StatusServiceUnavailable || !bytes.Contains(body, []byte("no capacity")) {
			t.Errorf("admin API: %d %s", status, body)
		}
		dialNode(t, cluster, n).join(running.requestToken(n))
	}
}

// checkOutage checks a lab whose database is down: the meeting can be joined, and others are refused.
func checkOutage(t *testing.T, running, idle *meeting, idleToken string, nodes ...*lab.Node) {
	t.Helper()
	cluster := running.cluster
	for _, n := range nodes {
		start := time.Now()
		var refusal wire.HTTPError
		status, header := callNode(t, cluster, n, "/api/v1/meetings/"+idle.Room+"/token", nil, struct{}{}, &refusal)
		t.Logf("%s refused a token after %v", n, time.Since(start))
		if status != http.StatusServiceUnavailable || header.Get("Retry-After") == "" || !strings.Contains(refusal.Error.Message, "database") {
			t.Errorf("token from %s: status %d, %+v", n, status, refusal)
		}
		wantFailure(t, dialNode(t, cluster, n).ask(&wire.Join{Version: wire.Version, Token: idleToken, Name: "raw"}), wire.Unavailable)
		if _, err := client.OpenUnguardedMeeting(must.Context(t), n.URL, cluster.TLS, must.Get(cluster.OwnerToken())(t)); !errors.Is(err, &wire.Error{Code: wire.Unavailable}) {
			t.Errorf("creating a meeting on %s: %v", n, err)
		}
		if status, body, _ := n.Request(must.Context(t), http.MethodGet, "/admin/v1/activity", nil); status != http.StatusServiceUnavailable {
			t.Errorf("activity of %s: %d %s", n, status, body)
		}
		waitForReadiness(t, n, http.StatusOK, "database: unavailable")
		if !strings.Contains(n.Log(), "database unavailable: running meetings continue") {
			t.Errorf("%s has not logged the outage", n)
		}
		must.Succeed(t, n.Admin(must.Context(t), http.MethodGet, "/conferences/"+running.Room, nil, nil))
		p := running.join("late", through(n))
		running.waitForMedia()
		running.leave(p)
	}
}

func TestSingleNodeWithoutDatabase(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startLab(t, lab.Config{Postgres: true})
	n := cluster.Nodes[0]
	running, idle := startMeeting(t, cluster, 1), openMeeting(t, cluster)
	token := idle.requestToken(n)
	cluster.Database.Stop()
	checkOutage(t, running, idle, token, n)
	must.Succeed(t, cluster.Database.Start())
	waitForReadiness(t, n, http.StatusOK, "")
	dialNode(t, cluster, n).join(token)
}

func TestTakeoverWithoutDatabase(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{})
	running, idle := startMeeting(t, cluster, 2), openMeeting(t, cluster)
	token, owner := idle.requestToken(cluster.Nodes[0]), running.waitUntilProtected()
	must.Succeed(t, cluster.Database.Blackhole())
	checkOutage(t, running, idle, token, cluster.Nodes...)
	running.waitUntilProtected()
	must.Succeed(t, owner.Kill())
	checkOutage(t, running, idle, token, cluster.Others(owner)...)
	must.Succeed(t, cluster.Heal())
	successor := running.findOwner()
	must.Eventually(t, func() error {
		if row := must.Get(cluster.Database.Query(t.Context(), "SELECT node FROM room_owner"))(t); strings.TrimSpace(row) != successor.Name {
			return fmt.Errorf("the row names %q instead of %s", row, successor)
		}
		return nil
	})
	waitForReadiness(t, successor, http.StatusOK, "")
	dialNode(t, cluster, successor).join(token)
}

func rejoining(_ *meeting, cfg *probe.Config) { cfg.Client.Rejoin = true }

// Without a witness, a meeting does not survive its owner.
func TestRoomOfDeadOwnerIsPlacedAgain(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Nodes: 2})
	disableDatabaseWitness(t, cluster)
	waitForDirectory(t, cluster.Nodes...)
	m := startMeeting(t, cluster, 2, rejoining)
	owner := m.findOwner()
	survivor := cluster.Others(owner)[0]
	must.Succeed(t, owner.Kill())
	start := time.Now()
	dialNode(t, cluster, survivor).join(m.requestToken(survivor))
	t.Logf("joined %v after the kill", time.Since(start))
	m.waitForMedia()
	waitForReadiness(t, survivor, http.StatusOK, "")
}

func TestOneInstanceSurvivesPartition(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{Nodes: 2})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	disableDatabaseWitness(t, cluster)
	waitForDirectory(t, n1, n2)
	m := openMeeting(t, cluster)
	first := m.join("first", through(n1), rejoining)

	// While n1 still reaches the database, n2 starts no second meeting.
	must.Succeed(t, cluster.Partition(n1))
	wantFailure(t, dialNode(t, cluster, n2).ask(&wire.Join{Version: wire.Version, Token: m.requestToken(n2), Name: "raw"}), wire.Unavailable)

	database := must.Get(url.Parse(cluster.Database.URL()))(t)
	must.Succeed(t, n1.Filter("-A INPUT -p tcp --sport "+database.Port()+" -j DROP"))
	m.join("second", through(n2), rejoining)
	for _, n := range cluster.Nodes {
		if list := listConferences(t, n); len(list.Conferences) != 1 || list.Conferences[0].Node != n.Name || len(list.Unreachable) != 1 {
			t.Fatalf("%s reports %+v during the partition", n, list)
		}
	}
	must.Succeed(t, errors.Join(cluster.Heal(), n1.Heal()))
	m.waitForMedia()
	if list := listConferences(t, n1); len(list.Conferences) != 1 || list.Conferences[0].Node != n2.Name || first.Stats().Rejoins != 1 {
		t.Errorf("after the partition: %+v, %+v", list, first.Stats())
	}
}

func TestCutOffNodeIsNotReady(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	waitForDirectory(t, cluster.Nodes...)
	m := openMeeting(t, cluster)
	m.join("first", through(n1))
	proxied := m.join("second", through(n2))
	m.waitForMedia() // a takeover loses a session whose SRTP keys the standby lacks
	if owner := m.waitUntilProtected(); owner != n1 {
		t.Fatalf("the owner is %s", owner)
	}
	must.Succeed(t, cluster.Partition(n1))
	waitForReadiness(t, n1, http.StatusServiceUnavailable, "cut off")
	waitForReadiness(t, n2, http.StatusOK, "")
	must.Eventually(t, func() error {
		if s := proxied.Stats(); s.Resumes == 0 {
			return fmt.Errorf("the proxied client has not resumed: %+v", s)
		}
		return nil
	})
	must.Succeed(t, cluster.Heal())
	waitForReadiness(t, n1, http.StatusOK, "")
	m.waitForMedia()
}

// Joins through every node succeed and reach one meeting while its owner is drained, and while the
// next owner is killed.
func TestJoinsWaitForTheNextOwner(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Nodes: 4})
	waitForDirectory(t, cluster.Nodes...)
	m := startMeeting(t, cluster, 1)
	joinThrough := func(nodes ...*lab.Node) {
		t.Helper()
		for _, n := range nodes {
			p := m.join("visitor", through(n), withoutVideo)
			if !slices.ContainsFunc(p.Roster(), func(x wire.Participant) bool { return x.Name == "p1" }) {
				t.Fatalf("the join through %s reached another meeting: %+v", n, p.Roster())
			}
			m.leave(p)
		}
	}
	first := m.waitUntilProtected()
	if shown := listConferences(t, first).Conferences[0]; cluster.Node(shown.Standby) == nil || shown.Standby == first.Name {
		t.Errorf("owner %s, standby %q", shown.Node, shown.Standby)
	}
	drained := make(chan error, 1)
	go func() {
		_, err := first.Ctl(must.Context(t), "node", "drain")
		drained <- err
	}()
	for len(drained) == 0 {
		joinThrough(cluster.Nodes...)
	}
	must.Succeed(t, <-drained)
	waitForReadiness(t, first, http.StatusServiceUnavailable, "draining")

	second := m.waitUntilProtected()
	must.Succeed(t, second.Kill())
	joinThrough(cluster.Others(second)...)
}

// Opening a personal room may raise its encryption policy, which must reach the running meeting.
func TestPersonalRoomOnAnotherNode(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Nodes: 2, Services: true, TOML: "cluster.placement = 'entry'"})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	must.Succeed(t, lab.WaitForServices(must.Context(t), n2))
	alice := newDevice(t, cluster, fetchIdentityRoots(t, cluster, n1), n1).signUp()
	open := func(n *lab.Node, body string) (opened wire.Meeting) {
		must.Eventually(t, func() error { // the appliance follows the signing keys with a delay
			signedIn := http.Client{Transport: alice.account.Appliance(&nodeTransport{cluster: cluster, node: n})}
			response := must.Get(signedIn.Post(cluster.URL+"/api/v1/meetings", "application/json", strings.NewReader(body)))(t)
			defer response.Body.Close()
			if text := must.Get(io.ReadAll(response.Body))(t); response.StatusCode != http.StatusCreated || json.Unmarshal(text, &opened) != nil {
				return fmt.Errorf("%s: %s: %s", n, response.Status, text)
			}
			return nil
		})
		return opened
	}
	m := newMeeting(t, cluster, open(n1, `{"personal":true}`))
	m.join("alice", through(n1), asHost, withE2EE, withoutVideo)
	again := open(n2, `{"personal":true,"encryption":"required"}`)
	shown := listConferences(t, n2).Conferences
	if again.Room != m.Room || !strings.HasPrefix(again.URL, cluster.URL) || len(shown) != 1 || shown[0].Node != n1.Name || shown[0].Encryption.Policy != "required" {
		t.Errorf("opened %+v; meetings: %+v", again, shown)
	}
}
