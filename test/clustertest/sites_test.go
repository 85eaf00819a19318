//go:build linux

package clustertest

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// twoSites is the installation of the runbook in docs/operate/sites.md.
type twoSites struct {
	*lab.Lab
	t        *testing.T
	a, b     []*lab.Node
	dbA, dbB lab.DatabaseHost
}

func startTwoSites(t *testing.T) *twoSites {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	bucket := s3test.Start(t).URL
	s := &twoSites{t: t, Lab: startCluster(t, lab.Config{
		Nodes: 5, Standby: true, Services: true, Manual: true,
		TOML: fmt.Sprintf("messaging = {files_bucket = %q, files_credentials = %q}\nrecording.connector = false", bucket, s3test.Credentials),
	})}
	s.a, s.b = s.Nodes[:3], s.Nodes[3:]
	s.dbA, s.dbB = s.Database.ListHosts()
	for _, statement := range []string{
		"CREATE ROLE sotto_core LOGIN PASSWORD 'core'", "CREATE DATABASE sotto_core OWNER sotto_core", "CREATE ROLE replicator LOGIN REPLICATION",
		"ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()",
	} {
		s.query(s.dbA, statement)
	}
	access := filepath.Join(s.dbB.DataDir(), "pg_hba.conf")
	must.Succeed(t, os.WriteFile(access, append(must.Get(os.ReadFile(access))(t), "host replication replicator all trust\n"...), 0o600))
	s.query(s.dbB, "SELECT pg_reload_conf()")
	for i, n := range s.Nodes {
		must.Succeed(t, n.Configure(fmt.Sprintf("cluster.zone = 'site%d'\nstore.database = 'postgres://sotto_core:core@%s:%d,%s:%[3]d/sotto_core?sslmode=disable'",
			i/3, s.dbA.Addr, s.dbA.Port, s.dbB.Addr)))
		forwardLoopback(t, n, bucket)
	}
	must.Succeed(t, s.Form(must.Context(t)))
	s.awaitServices(s.Nodes...)
	return s
}

// forwardLoopback makes an HTTP server on the test's loopback interface available on that of a node.
func forwardLoopback(t *testing.T, n *lab.Node, server string) {
	target := &url.URL{Scheme: "http", Host: must.Get(url.Parse(server))(t).Host}
	var listener net.Listener
	var err error
	n.Do(func() { listener, err = net.Listen("tcp", target.Host) })
	must.Succeed(t, err)
	proxy := &http.Server{Handler: httputil.NewSingleHostReverseProxy(target)}
	go func() { _ = proxy.Serve(listener) }()
	t.Cleanup(func() { _ = proxy.Close() })
}

func (s *twoSites) query(db lab.DatabaseHost, statement string) string {
	s.t.Helper()
	return must.Get(db.Query(s.t.Context(), "postgres", statement))(s.t)
}

func (s *twoSites) awaitServices(nodes ...*lab.Node) {
	s.t.Helper()
	for _, n := range nodes {
		expectReadiness(s.t, n, "ok\n", "kms: ready", "identity: ready")
	}
	must.Succeed(s.t, s.WaitForMembers(must.Context(s.t), nodes...))
}

// followRunbook runs the commands under a heading, each on the hosts that its comment names.
func (s *twoSites) followRunbook(heading string) (output string) {
	s.t.Helper()
	_, section, _ := strings.Cut(string(must.Get(os.ReadFile("../../docs/operate/sites.md"))(s.t)), "\n### "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")
	steps := regexp.MustCompile("(?m)^# on (.+)\n([^#`]+)").FindAllStringSubmatch(section, -1)
	if len(steps) == 0 {
		s.t.Fatalf("the runbook has no commands under %q", heading)
	}
	for _, step := range steps {
		for host := range strings.FieldsSeq(step[1]) {
			for line := range strings.Lines(step[2]) {
				output += s.runCommand(host, strings.TrimSpace(line))
			}
		}
	}
	return output
}

// runCommand replaces only host names and paths. The lab stands in for systemd and ssh.
func (s *twoSites) runCommand(host, line string) string {
	s.t.Helper()
	n, db := s.Node(host), map[string]lab.DatabaseHost{"db-a": s.dbA, "db-b": s.dbB}[host]
	switch line {
	case "systemctl stop sotto":
		must.Succeed(s.t, n.Stop())
	case "systemctl start sotto":
		must.Succeed(s.t, n.Start(must.Context(s.t)))
	case "systemctl stop postgresql":
		db.Stop()
	case "systemctl start postgresql":
		must.Succeed(s.t, db.Start())
	default:
		cmd := exec.Command("sh", "-ec")
		if remote := regexp.MustCompile(`^ssh (\S+) (.+) \| (.+)`).FindStringSubmatch(line); remote != nil {
			cmd.Stdin, line = strings.NewReader(s.runCommand(remote[1], remote[2])), remote[3]
		}
		line = strings.NewReplacer("db-a", s.dbA.Addr.String(), "db-b", s.dbB.Addr.String()).Replace(line)
		var machine lab.Namespace
		if n != nil {
			machine, line = n, fmt.Sprintf(`sotto() { %q "$@"; }; `, n.Binary)+strings.ReplaceAll(line, "/etc/sotto/sotto.toml", n.ConfigFile)
		} else {
			line = strings.ReplaceAll(line, "/var/lib/postgresql/15/main", db.DataDir())
			cmd.Dir, cmd.Env = "/", append(os.Environ(), "PGHOST="+db.Dir, fmt.Sprint("PGPORT=", db.Port))
		}
		cmd.Args = append(cmd.Args, line)
		code, stdout, stderr := lab.RunCommand(s.t, machine, cmd)
		if code != 0 {
			s.t.Fatalf("%s: %s: exit code %d\n%s%s", host, line, code, stdout, stderr)
		}
		return stdout
	}
	return ""
}

func (s *twoSites) expectRefusal(n *lab.Node, replica lab.DatabaseHost, lost string, reasons ...string) {
	s.t.Helper()
	_, err := n.Ctl(must.Context(s.t), "site", "promote", "--replica", replica.Addr.String(), "--lost", lost, "--yes")
	for _, reason := range reasons {
		if err == nil || !strings.Contains(err.Error(), reason) {
			s.t.Fatalf("got %v, want a refusal with %q", err, reason)
		}
	}
}

// stallReplication lets the replica catch up, and then keeps all further writes from it.
func (s *twoSites) stallReplication() {
	position := s.query(s.dbA, "SELECT pg_current_wal_lsn()")
	must.WaitFor(s.t, "the replica", func() bool { return s.query(s.dbB, "SELECT pg_last_wal_replay_lsn() >= '"+position+"'") == "t" })
	sender := must.Get(strconv.Atoi(s.query(s.dbA, "SELECT pid FROM pg_stat_replication")))(s.t)
	must.Succeed(s.t, syscall.Kill(sender, syscall.SIGSTOP))
}

// expectHistory signs in through a node, and reads the messages of a space and their files.
func (s *twoSites) expectHistory(n *lab.Node, id string, want ...string) *messaging.Space {
	s.t.Helper()
	ctx := must.Context(s.t)
	space := must.Get(connectFirstAccount(s.t, s.Lab, n).Space(ctx, id))(s.t)
	messages, _, err := space.History(ctx, messaging.Page{})
	must.Succeed(s.t, err)
	var got []string
	for _, m := range messages {
		if m.Text != "" {
			got = append(got, m.Text)
		}
		for _, file := range m.Files {
			got = append(got, string(must.Get(io.ReadAll(space.OpenFile(ctx, file)))(s.t)))
		}
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("%s has %q, want %q", n, got, want)
	}
	return space
}

// Rows AV2 and AV3. The site with the primary and three of five nodes loses power, and later returns.
func TestSiteLossFollowsRunbook(t *testing.T) {
	s := startTwoSites(t)
	n1, n4, n5 := s.a[0], s.b[0], s.b[1]
	s.expectRefusal(n4, s.dbB, "n1,n2,n3", "still accepts writes", "node n1 is not lost", "node n4 is running", "may not call pg_promote")
	s.expectRefusal(n4, s.dbB, "n9", `no node "n9"`)
	s.followRunbook("Preparing")

	newDevice(t, s.Lab, fetchIdentityRoots(t, s.Lab, n1), n1).signUp()
	early := connectFirstAccount(t, s.Lab, n4)
	space, file := must.Get(early.CreateGroup(must.Context(t), messaging.Group{Title: "Plans"}))(t), messaging.NewFile("note", 4)
	send := func(to *messaging.Space, text string, files ...messaging.File) {
		t.Helper()
		must.Get(to.Send(must.Context(t), messaging.Draft{Text: text, Files: files}))(t)
	}
	must.Succeed(t, space.Upload(must.Context(t), &file, strings.NewReader("file"), nil))
	send(space, "kept", file)
	room := openMeeting(t, s.Lab)
	s.stallReplication()
	send(space, "lost")
	watcher := must.Get(early.Watch(must.Context(t), nil))(t)
	defer watcher.Close()

	// Site B is cut off, and site A still serves its clients.
	must.Succeed(t, n4.Stop(), n5.Stop(), s.Partition(s.b...), s.Database.BlackholeFor(n4))
	s.expectRefusal(n4, s.dbB, "n1,n2,n3", "still serves clients")
	must.Succeed(t, s.Heal(), n4.Start(must.Context(t)), n5.Start(must.Context(t)))
	s.awaitServices(s.b...)

	must.Succeed(t, s.Database.Primary.PowerOff(), n1.PowerOff(), s.a[1].PowerOff(), s.a[2].PowerOff())
	lost := time.Now()
	output := s.followRunbook("Promoting")
	if !regexp.MustCompile(`(?s)writes until 2.*Nothing was changed.*Promoted .*already the primary \(promotion 1\)`).MatchString(output) {
		t.Errorf("unexpected report:\n%s", output)
	}
	s.awaitServices(s.b...)
	send(s.expectHistory(n5, space.ID(), "kept", "file"), "after")
	t.Logf("site B serves after %v:\n%s", time.Since(lost), output)
	if e := awaitEvent(t, watcher, func(e *messaging.MessageEvent) bool { return e.Message.Text == "after" }); !e.New {
		t.Error("a message with the sequence number of a lost one is not reported as new")
	}
	first, second := room.join("first", through(n4), withoutVideo), room.join("second", through(n5), withoutVideo)
	room.waitForMedia()
	room.leave(first)
	room.leave(second)
	ctl(t, n4, "site", "promote", "--replica", s.dbB.Addr.String(), "--lost", "n1,n2,n3", "--yes")

	// Site A returns as it was. Its primary is first in every URL, and for a while the only one that n5 reaches.
	must.Succeed(t, s.Database.Primary.Heal(), s.Heal(), s.dbA.Start())
	if n1.Start(must.Context(t)) == nil { // a loaded machine can miss the check at the start
		_ = n1.AwaitExit(must.Context(t))
	}
	if n1.Running() || !regexp.MustCompile(`join (it )?again`).MatchString(n1.Log()) {
		t.Fatal("a node of the lost site serves")
	}
	s.expectRefusal(n4, s.dbA, "n1", "former primary")
	must.Succeed(t, n5.Stop(), n5.Filter(fmt.Sprintf("-A OUTPUT -p tcp -d %s --dport %d -j REJECT", s.dbB.Addr, s.dbB.Port)))
	started := make(chan error, 1)
	go func(ctx context.Context) { started <- n5.Start(ctx) }(must.Context(t))
	must.WaitFor(t, "n5 to refuse the former primary", func() bool { return strings.Contains(n5.Log(), "former primary") })
	must.Succeed(t, n5.Heal(), <-started)
	s.awaitServices(s.b...)
	send(space, "unsplit")
	s.expectHistory(n5, space.ID(), "kept", "file", "after", "unsplit")
	must.WaitFor(t, "the former primary to have no client", func() bool {
		return s.query(s.dbA, "SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE 'sotto%'") == "0"
	})

	s.followRunbook("Rebuilding the lost site")
	s.awaitServices(s.Nodes...)
	send(space, "rebuilt")
	s.followRunbook("Moving back")
	s.awaitServices(s.Nodes...)
	s.expectHistory(n1, space.ID(), "kept", "file", "after", "unsplit", "rebuilt")
	must.Get(n1.Run(must.Context(t), "kms", "audit", "verify", "--config", n1.ConfigFile))(t)
}

// A node that runs behind a broken link would not learn of the promotion.
func TestPromotionRefusesAMemberThatIsCutOff(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	s := startCluster(t, lab.Config{Nodes: 3, Standby: true})
	n1, stopped, branch := s.Nodes[0], s.Nodes[1], s.Nodes[2]
	_, replica := s.Database.ListHosts()
	must.Succeed(t, s.CutSite(branch), n1.Stop(), stopped.Stop(), s.Database.Primary.PowerOff(), s.Database.Promote())
	_, err := n1.Ctl(must.Context(t), "site", "promote", "--replica", replica.Addr.String(), "--yes")
	if err == nil || !strings.Contains(err.Error(), "node n3 cannot be reached") || strings.Contains(err.Error(), "node n2") {
		t.Fatalf("got %v, want a refusal because of n3 alone", err)
	}
	// The lab's load balancer still reaches the branch.
	must.Succeed(t, n1.Filter("-A OUTPUT -p tcp --dport "+must.Get(url.Parse(s.URL))(t).Port()+" -j REJECT"))
	for _, n := range []*lab.Node{n1, stopped} {
		ctl(t, n, "site", "promote", "--replica", replica.Addr.String(), "--lost", "n3", "--yes")
		must.Succeed(t, n.Start(must.Context(t)))
	}
	must.Succeed(t, s.Heal())
	_ = branch.AwaitExit(must.Context(t)) // its exit code is not 0
	if branch.Running() || !strings.Contains(branch.Log(), "removed from the cluster") {
		t.Error("the node that was cut off still serves")
	}
}
