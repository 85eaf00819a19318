package editiontest

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// withoutEBPF keeps even root from loading eBPF programs outside a namespace.
const withoutEBPF = "media = {shards = 1, kernel_fan_out = false}\n"

func startEdge(t *testing.T, cfg lab.Config) *appliancelab.Appliance {
	t.Helper()
	cfg.Binary, cfg.TOML = lab.Program(t, "sotto-edge"), withoutEBPF+cfg.TOML
	return appliancelab.Start(t, cfg)
}

// hashFiles returns the hash of each file below a directory.
func hashFiles(t *testing.T, dir string) map[string]string {
	hashes := map[string]string{}
	must.Succeed(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if hashes[path] = "not a file"; err == nil && entry.Type().IsRegular() {
			hashes[path] = fmt.Sprintf("%x", sha256.Sum256(must.Get(os.ReadFile(path))(t)))
		}
		return err
	}))
	return hashes
}

// expectRefusal runs a program, which must fail with all of the parts in its output.
func expectRefusal(t *testing.T, program string, args []string, parts ...string) {
	t.Helper()
	code, stdout, stderr := lab.RunCommand(t, nil, exec.Command(lab.Program(t, program), args...))
	for _, part := range parts {
		if code != 1 || !strings.Contains(stdout+stderr, part) {
			t.Errorf("%s %q: exit code %d, want 1 and %q in:\n%s%s", program, args, code, part, stdout, stderr)
		}
	}
}

func TestKeyOfMissingFeatureIsRefused(t *testing.T) {
	t.Parallel()
	file, dir := lab.WriteFile(t, "sotto.toml", "[sip]\nenabled = true\n"), filepath.Join(t.TempDir(), "data")
	for _, program := range []string{"sotto-edge", "sotto-turn"} {
		for _, args := range [][]string{{"serve", "--config", file}, {"config", "check", file}} {
			expectRefusal(t, program, append(args, "--data", dir), "sotto.toml:2: sip.enabled: "+program+" does not include the SIP gateway: use the program sotto,")
		}
	}
	if _, err := os.Stat(dir); err == nil {
		t.Error("a refused start has created the data directory")
	}
}

func TestDataOfSottoIsLeftUntouched(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"with services", "only a database", "killed"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			services := name == "with services"
			a := appliancelab.Start(t, lab.Config{Services: services, TOML: withoutEBPF})
			if services {
				a.AwaitServices(t)
			}
			if name == "killed" { // all tables are still in the write-ahead log
				must.Succeed(t, a.Kill())
			} else {
				must.Succeed(t, a.Stop())
			}
			before := hashFiles(t, a.DataDir)
			for _, program := range []string{"sotto-edge", "sotto-turn"} {
				expectRefusal(t, program, []string{"serve", "--config", a.ConfigFile}, a.DataDir, program+" does not include", " sotto,")
			}
			expectRefusal(t, "sotto-edge", []string{"doctor", "--config", a.ConfigFile}, "use the program sotto,")
			expectRefusal(t, "sotto-edge", []string{"config", "check", a.ConfigFile}, "use the program sotto,")
			if diff := cmp.Diff(before, hashFiles(t, a.DataDir)); diff != "" {
				t.Errorf("the data directory has changed (-before +after):\n%s", diff)
			}
		})
	}
}

func TestEachProgramOpensTheDataOfTheSmallerOne(t *testing.T) {
	t.Parallel()
	ctx := must.Context(t)
	l := lab.Start(t, lab.Config{Manual: true, Services: true, TOML: withoutEBPF + "turn = {enabled = true, guard = false}"})
	n := l.Nodes[0]
	relay := lab.StartProcess(t, nil, exec.Command(lab.Program(t, "sotto-turn"), "serve", "--admin", "--config", n.ConfigFile))
	relay.AwaitOutput(t, "msg=serving")
	must.Succeed(t, relay.Stop())
	seed := must.Get(os.ReadFile(filepath.Join(n.DataDir, "seed")))(t)

	n.Binary = lab.Program(t, "sotto-edge")
	must.Succeed(t, n.Start(ctx))
	room := appliancelab.FindRoom(t, must.Get(n.Ctl(ctx, "conferences", "open", "--encryption", "required"))(t))
	must.Get(n.Ctl(ctx, "admin-tokens", "create", "monitor", "--role", "viewer"))(t)
	must.Succeed(t, n.Kill(), n.Start(ctx), n.Stop())
	expectRefusal(t, "sotto-turn", []string{"serve", "--config", n.ConfigFile}, "use the program sotto-edge")

	n.Binary = lab.Binary(t)
	must.Succeed(t, n.Start(ctx))
	if out := must.Get(n.Ctl(ctx, "encryption", "get", room))(t); !strings.Contains(out, "required") {
		t.Errorf("the room has lost its policy: %s", out)
	}
	if out := must.Get(n.Ctl(ctx, "admin-tokens", "list"))(t); !strings.Contains(out, "monitor") {
		t.Errorf("the admin token is lost: %s", out)
	}
	if now := must.Get(os.ReadFile(filepath.Join(n.DataDir, "seed")))(t); string(now) != string(seed) {
		t.Error("the seed has changed")
	}
}

func TestEdgeServesItsRestoredBackup(t *testing.T) {
	t.Parallel()
	a, ctx := startEdge(t, lab.Config{TOML: "turn = {enabled = true, guard = false}"}), must.Context(t)
	room := appliancelab.FindRoom(t, a.ExpectCtl(t, 0, "", "conferences", "open", "--encryption", "required"))
	_, key := appliancelab.NewBackupKey(t)
	file := filepath.Join(t.TempDir(), "core.age")
	runSotto := func(args ...string) {
		if out, err := lab.RunCombined(t, append(args, "--config", a.ConfigFile, "--key-file", key)...); err != nil {
			t.Fatalf("sotto %q: %v\n%s", args, err, out)
		}
	}
	must.Get(os.Stat(datadir.TURNAllocations(a.DataDir)))(t)
	runSotto("backup", "--output", file)
	must.Succeed(t, a.Stop(), a.Start(ctx), a.Stop(), os.RemoveAll(a.DataDir))
	runSotto("restore", "--from", file)
	if _, err := os.Stat(datadir.TURNAllocations(a.DataDir)); err == nil {
		t.Error("the backup has the TURN allocations, and would revive terminated ones")
	}
	must.Succeed(t, a.Start(ctx))
	a.ExpectCtl(t, 0, "required", "encryption", "get", room)
}

func TestEdgeStaysOutOfAClusterOfSotto(t *testing.T) {
	t.Parallel()
	l, ctx := lab.Start(t, lab.Config{Cluster: true, TOML: withoutEBPF}), must.Context(t)
	token := must.Get(l.Nodes[0].Ctl(ctx, "cluster", "token"))(t)
	edge := must.Get(l.AddNode(lab.NodeConfig{Binary: lab.Program(t, "sotto-edge")}))(t)
	const refusal = "store.database has tables of features that sotto-edge does not include: use the program sotto,"
	join := []string{"ctl", "--config", edge.ConfigFile, "cluster", "join", token}
	expectRefusal(t, "sotto-edge", join, refusal)
	expectRefusal(t, "sotto-edge", []string{"serve", "--config", edge.ConfigFile}, refusal)

	// A running node reads its configuration again when it is asked to join.
	must.Succeed(t, edge.Configure(`store.database = ""`), edge.Start(ctx), edge.Configure(fmt.Sprintf("store.database = %q", l.Database.URL())))
	expectRefusal(t, "sotto-edge", join, refusal)
	if states := must.Get(l.Nodes[0].MemberStates(ctx))(t); len(states) != 1 {
		t.Errorf("members: %v", states)
	}
}

func TestClusterOfEdgeBecomesOneOfSotto(t *testing.T) {
	t.Parallel()
	l := lab.Start(t, lab.Config{Cluster: true, Nodes: 2, Binary: lab.Program(t, "sotto-edge"), TOML: withoutEBPF})
	ctx := must.Context(t)
	room := appliancelab.FindRoom(t, must.Get(l.Nodes[0].Ctl(ctx, "conferences", "open", "--encryption", "required"))(t))
	for _, n := range l.Nodes {
		n.Binary = lab.Binary(t)
		must.Succeed(t, n.Stop(), n.Start(ctx), l.WaitForMembers(ctx, l.Nodes...))
		if out := must.Get(n.Ctl(ctx, "encryption", "get", room))(t); !strings.Contains(out, "required") {
			t.Errorf("%s: the room has lost its policy: %s", n, out)
		}
	}
}
