package editiontest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// singleNode is a stopped node with a closed and a protected room in core.db, whose configuration
// has just been changed to the lab's PostgreSQL database.
type singleNode struct {
	*lab.Node
	lab               *lab.Lab
	closed, protected string
}

func prepareSingleNode(t *testing.T, program string) singleNode {
	l := lab.Start(t, lab.Config{Cluster: true, Nodes: 2, Manual: true, Binary: lab.Program(t, program), TOML: withoutEBPF})
	n, ctx := singleNode{Node: l.Nodes[0], lab: l}, must.Context(t)
	must.Succeed(t, n.Configure(`store.database = ""`), n.Start(ctx))
	n.closed = appliancelab.FindRoom(t, must.Get(n.Ctl(ctx, "conferences", "open"))(t))
	n.protected = appliancelab.FindRoom(t, must.Get(n.Ctl(ctx, "conferences", "open", "--encryption", "required"))(t))
	must.Get(n.Ctl(ctx, "conferences", "close", "--", n.closed))(t)
	n.checkRooms(t, n.Node)
	must.Succeed(t, n.Stop(), n.Configure(formatDatabase(l.Database.URL())))
	return n
}

func formatDatabase(url string) string { return fmt.Sprintf("store.database = %q", url) }

func admitsGuest(t *testing.T, n *lab.Node, room string) bool {
	status, _ := appliancelab.NewClient(nil).Send(t, http.MethodPost, n.URL+"/api/v1/meetings/"+room+"/token", `{"name":"Guest"}`)
	return status < http.StatusMultipleChoices
}

func (s singleNode) checkRooms(t *testing.T, nodes ...*lab.Node) {
	t.Helper()
	for _, n := range nodes {
		if admitsGuest(t, n, s.closed) || !admitsGuest(t, n, s.protected) {
			t.Errorf("%s: want only the room that was not closed to admit a guest", n)
		}
		if out := must.Get(n.Ctl(must.Context(t), "encryption", "get", "--", s.protected))(t); !strings.Contains(out, "required") {
			t.Errorf("%s: the room has lost its policy: %s", n, out)
		}
		if report := readReadiness(t, n); strings.Contains(report, "database_lost") {
			t.Errorf("%s: %s", n, report)
		}
	}
}

func readReadiness(t *testing.T, n *lab.Node) string {
	_, report, err := n.Request(must.Context(t), http.MethodGet, "/readyz?strict", nil)
	must.Succeed(t, err)
	return string(report)
}

func TestFormingAClusterKeepsRoomRules(t *testing.T) {
	t.Parallel()
	for _, program := range []string{"sotto-edge", "sotto"} {
		t.Run(program, func(t *testing.T) {
			n, ctx := prepareSingleNode(t, program), must.Context(t)
			// The second node has rooms of its own, whose links the join ends.
			second := n.lab.Nodes[1]
			must.Succeed(t, second.Configure(`store.database = ""`), second.Start(ctx), second.Stop(), second.Configure(formatDatabase(n.lab.Database.URL())))
			must.Succeed(t, n.lab.Form(ctx))
			n.checkRooms(t, n.lab.Nodes...)
		})
	}
}

func TestNewDatabaseNeedsTheMigration(t *testing.T) {
	t.Parallel()
	for _, program := range []string{"sotto-edge", "sotto"} {
		t.Run(program, func(t *testing.T) {
			n, ctx := prepareSingleNode(t, program), must.Context(t)
			expectFailedStart := func() {
				t.Helper()
				offset := len(n.Log())
				if err := n.Start(ctx); err == nil || !strings.Contains(n.Log()[offset:], "run `"+program+" migrate`") {
					t.Fatalf("start beside core.db: %v\n%s", err, n.Log()[offset:])
				}
			}
			expectFailedStart()
			expectRefusal(t, program, []string{"doctor", "--config", n.ConfigFile}, "core.db was never moved", "`"+program+" migrate`")

			// Tables that another node has created do not make a database this node's.
			used, other := formatDatabase(must.Get(n.lab.Database.Create(ctx, "used"))(t)), n.lab.Nodes[1]
			must.Succeed(t, other.Configure(used), other.Start(ctx), other.Stop(), n.Configure(used))
			expectFailedStart()
			expectRefusal(t, program, []string{"ctl", "--config", n.ConfigFile, "cluster", "init"}, "move that file away")

			must.Succeed(t, n.Configure(formatDatabase(n.lab.Database.URL())))
			must.Get(n.Run(ctx, "migrate", "--config", n.ConfigFile))(t)
			must.Succeed(t, n.Start(ctx))
			n.checkRooms(t, n.Node)
		})
	}
}

func TestClusterBesideUnmigratedDatabase(t *testing.T) {
	t.Parallel()
	n, ctx := prepareSingleNode(t, "sotto-edge"), must.Context(t)
	file, second := filepath.Join(n.DataDir, "core.db"), n.lab.Nodes[1]
	must.Succeed(t, os.Rename(file, file+".hidden"), n.lab.Form(ctx), n.Stop(), os.Rename(file+".hidden", file), n.Start(ctx))
	must.WaitFor(t, "the fault", func() bool { return strings.Contains(readReadiness(t, n.Node), "fault database_lost") })
	if report := readReadiness(t, n.Node); !strings.Contains(report, "core.db was never moved") || !admitsGuest(t, n.Node, n.closed) {
		t.Fatalf("want a node that serves without the rules, and says so: %s", report)
	}
	expectRefusal(t, "sotto-edge", []string{"doctor", "--config", n.ConfigFile}, "give them an empty database and run `sotto-edge migrate` here")

	empty := formatDatabase(must.Get(n.lab.Database.Create(ctx, "empty"))(t))
	must.Succeed(t, n.Stop(), second.Stop(), n.Configure(empty), second.Configure(empty))
	must.Get(n.Run(ctx, "migrate", "--config", n.ConfigFile))(t)
	must.Succeed(t, n.Start(ctx), second.Start(ctx), n.lab.WaitForMembers(ctx, n.lab.Nodes...))
	n.checkRooms(t, n.lab.Nodes...)
}

func TestEdgeDoesNotMigrateTheDataOfSotto(t *testing.T) {
	t.Parallel()
	n := prepareSingleNode(t, "sotto")
	for _, args := range [][]string{{"migrate", "--config", n.ConfigFile}, {"ctl", "--config", n.ConfigFile, "cluster", "init"}} {
		expectRefusal(t, "sotto-edge", args, "use the program sotto,")
	}
}

func TestGatewayWaitsForTheMigration(t *testing.T) {
	t.Parallel()
	gateway := fmt.Sprintf("sip = {enabled = true, listen = %q, secret_key = %q}", lab.ReserveAddress(t), strings.Repeat("key", 16))
	l := lab.Start(t, lab.Config{Postgres: true, TOML: withoutEBPF + gateway})
	n, ctx := l.Nodes[0], must.Context(t)
	listRoutes := func() (out string) {
		must.Eventually(t, func() (err error) {
			out, err = n.Ctl(ctx, "sip", "routes", "list")
			return err
		})
		return out
	}
	listRoutes()
	must.Get(n.Ctl(ctx, "sip", "routes", "set", "reception", "direction=inbound", "number=+12125550100"))(t)
	database := must.Get(l.Database.Create(ctx, "sip"))(t)
	must.Succeed(t, n.Stop(), n.Configure(fmt.Sprintf("sip.database = %q", database)), n.Start(ctx))
	must.WaitFor(t, "the reason", func() bool { return strings.Contains(readReadiness(t, n), "sip.db was never moved") })
	must.Succeed(t, n.Stop())
	must.Get(n.Run(ctx, "migrate", "--config", n.ConfigFile))(t)
	must.Succeed(t, n.Start(ctx))
	if out := listRoutes(); !strings.Contains(out, "reception") {
		t.Errorf("the route is lost: %s", out)
	}
}
