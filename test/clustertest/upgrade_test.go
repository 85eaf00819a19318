//go:build linux

package clustertest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/internal/version"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/releasetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// faultyStepVariable makes the test binary a successor that fails at the named step.
const faultyStepVariable = "SOTTO_TEST_FAULTY_STEP"

func init() {
	if step := os.Getenv(faultyStepVariable); step != "" {
		_ = upgrade.Main(context.Background(), func(ctx context.Context, p *upgrade.Process) error {
			return p.Predecessor().Follow(ctx, version.String(), faultySuccessor(step))
		})
		os.Exit(1)
	}
}

type faultySuccessor upgrade.Step

func (f faultySuccessor) Load(_ context.Context, step upgrade.Step, _ []byte) error {
	if step == upgrade.Check && step == upgrade.Step(f) {
		return errors.New("unknown checkpoint version")
	}
	return nil
}

func (f faultySuccessor) Perform(_ context.Context, step upgrade.Step) ([]string, error) {
	if step == upgrade.Step(f) {
		pauseSuccessor()
		os.Exit(3)
	}
	return nil, nil
}

// installation is a node that runs from a path whose file a test replaces.
type installation struct {
	*lab.Node
	t       *testing.T
	cluster *lab.Lab
	path    string
	binary  string // the real one
}

// startInstallation starts a single node on SQLite.
func startInstallation(t *testing.T, cfg lab.Config) *installation {
	t.Helper()
	in := &installation{t: t, path: filepath.Join(t.TempDir(), "sotto")}
	binary := must.Get(filepath.Abs(lab.Binary(t)))(t)
	must.Succeed(t, os.Symlink(binary, in.path))
	cfg.Binary = in.path
	in.cluster = startLab(t, cfg)
	in.Node = in.cluster.Nodes[0]
	in.binary = binary
	return in
}

func (in *installation) install(program []byte) {
	in.t.Helper()
	in.Binary = in.binary // for `sotto ctl`
	must.Succeed(in.t, os.WriteFile(in.path+".new", program, 0o755))
	must.Succeed(in.t, os.Rename(in.path+".new", in.path))
}

func (in *installation) installFaulty(step upgrade.Step) {
	in.install(fmt.Appendf(nil, "#!/bin/sh\n%s=%s exec %q\n", faultyStepVariable, step, must.Get(os.Executable())(in.t)))
}

// failUpgrade expects an upgrade to fail with all the given words, and the process to stay.
func (in *installation) failUpgrade(words ...string) {
	in.t.Helper()
	pid := in.PID()
	_, err := in.Ctl(must.Context(in.t), "node", "upgrade")
	for _, word := range words {
		if err == nil || !strings.Contains(err.Error(), word) {
			in.t.Fatalf("upgrade: %v, want an error with %q", err, word)
		}
	}
	if in.PID() != pid {
		in.t.Fatalf("process %d serves instead of %d", in.PID(), pid)
	}
}

func upgradeNode(t *testing.T, n *lab.Node, args ...string) (result admin.NodeUpgrade) {
	t.Helper()
	must.Succeed(t, json.Unmarshal([]byte(ctl(t, n, append([]string{"--json", "node", "upgrade"}, args...)...)), &result))
	t.Logf("upgrade: %+v", result)
	return result
}

// listChildren returns the IDs of a process's children.
func listChildren(parent int) (children []string) {
	paths, _ := filepath.Glob("/proc/[0-9]*/status")
	for _, path := range paths {
		if text, _ := os.ReadFile(path); strings.Contains(string(text), fmt.Sprintf("\nPPid:\t%d\n", parent)) {
			children = append(children, filepath.Base(filepath.Dir(path)))
		}
	}
	return children
}

// repeat calls f every 20 ms until the returned function is called, which returns the count of calls.
func repeat(t *testing.T, f func(i int) error) (stop func() int) {
	stopping, calls := make(chan struct{}), 0
	var work sync.WaitGroup
	work.Go(func() {
		for tick := time.Tick(20 * time.Millisecond); ; calls++ {
			select {
			case <-stopping:
				return
			case <-tick:
			}
			if err := f(calls); err != nil {
				t.Error(err)
				return
			}
		}
	})
	stop = sync.OnceValue(func() int {
		close(stopping)
		work.Wait()
		return calls
	})
	t.Cleanup(func() { stop() })
	return stop
}

// checkUndisturbed verifies that media flows and that no participant has negotiated or joined again.
func checkUndisturbed(t *testing.T, m *meeting, offers int) {
	t.Helper()
	m.waitForMedia()
	if got := m.countOffers(); got != offers {
		t.Errorf("%d further offers", got-offers)
	}
	for _, p := range m.participants {
		if alarms := probe.EventsOf[*client.Alarm](p); len(alarms) > 0 || p.Err() != nil {
			t.Errorf("%s: alarms %v, error %v", p.Name, alarms, p.Err())
		}
	}
}

func TestUpgradeInPlace(t *testing.T) {
	in := startInstallation(t, lab.Config{Services: true, TOML: "media = {shards = 2}"})
	must.Succeed(t, lab.WaitForServices(must.Context(t), in.Node))
	original := in.PID()
	m := openMeeting(t, in.cluster)
	host, guest := m.join("host", asHost, withE2EE, through(in.Node)), m.join("guest", withE2EE, through(in.Node))
	m.waitForMedia()
	must.Succeed(t, host.SetDoor(must.Context(t), wire.Door{Lobby: true}))
	admitted := make(chan error, 1)
	go func() {
		cfg := m.configure("late", withE2EE, through(in.Node)).Client
		cfg.Knock = true
		late, err := client.Join(t.Context(), cfg)
		if err == nil {
			err = errors.Join(client.EncryptionOf(late).Wait(t.Context()), late.Leave(t.Context()))
		}
		admitted <- err
	}()
	must.Eventually(t, func() error {
		if len(host.Waiting()) == 0 {
			return errors.New("the lobby is empty")
		}
		return nil
	})
	offers := m.countOffers()
	stopChat := repeat(t, func(i int) error {
		_, err := guest.Chat(must.Context(t), fmt.Sprint(i))
		return err
	})
	visitor := &http.Client{Transport: &http.Transport{TLSClientConfig: in.cluster.TLS, DisableKeepAlives: true}, Timeout: timeout}
	stopVisits := repeat(t, func(int) error {
		response, err := visitor.Head(in.URL)
		if err != nil {
			return err
		}
		return response.Body.Close()
	})

	in.install([]byte("#!/bin/sh\nexit 5\n"))
	in.failUpgrade("exit status 5", "continues unchanged")
	in.installFaulty(upgrade.Check)
	in.failUpgrade("unknown checkpoint version", "continues unchanged")
	in.install(must.Get(os.ReadFile(in.binary))(t))
	valid := must.Get(os.ReadFile(in.ConfigFile))(t)
	must.Succeed(t, os.WriteFile(in.ConfigFile, []byte("unknown_key = 1\n"), 0o600))
	if _, body, err := in.Request(must.Context(t), http.MethodPost, "/admin/v1/nodes/self/upgrade", nil); !strings.Contains(string(body), "unknown_key") {
		t.Errorf("upgrade with an invalid configuration: %s, %v", body, err)
	}
	must.Succeed(t, os.WriteFile(in.ConfigFile, valid, 0o600))
	must.Succeed(t, in.Configure("media = {shards = 3}"))
	in.failUpgrade("changing media.shards needs a restart")
	must.Succeed(t, in.Configure("media = {shards = 2}"))
	if resumes := host.Stats().Resumes; resumes != 0 {
		t.Errorf("%d resumes after upgrades that changed nothing", resumes)
	}

	in.installFaulty(upgrade.Import)
	in.failUpgrade("exit status 3", "taken the meetings back")
	checkUndisturbed(t, m, offers)

	in.install(must.Get(os.ReadFile(in.binary))(t))
	first := upgradeNode(t, in.Node)
	if first.Meetings != 1 || first.Sessions != 2 || len(first.Warnings) > 0 || first.PID != in.PID() || first.PID == original {
		t.Errorf("result %+v, process %d", first, in.PID())
	}
	checkUndisturbed(t, m, offers)
	must.Succeed(t, syscall.Kill(original, syscall.SIGUSR1))
	must.Eventually(t, func() error {
		if children := listChildren(original); in.PID() == first.PID || !slices.Equal(children, []string{fmt.Sprint(in.PID())}) {
			return fmt.Errorf("process %d serves, and the original has the children %v", in.PID(), children)
		}
		if ready := readMetric(t, in.Node, "sotto_service_ready"); ready < 2 {
			return fmt.Errorf("%v services are ready", ready)
		}
		return nil
	})
	checkUndisturbed(t, m, offers)
	for _, pid := range append(listChildren(in.PID()), fmt.Sprint(in.PID())) {
		if path := must.Get(os.Readlink("/proc/" + pid + "/exe"))(t); path != in.path {
			t.Errorf("process %s runs %s", pid, path)
		}
	}

	stopVisits()
	var want []string
	for i := range stopChat() {
		want = append(want, fmt.Sprint(i))
	}
	must.Eventually(t, func() error {
		var got []string
		for _, line := range probe.EventsOf[*wire.ChatLine](host) {
			got = append(got, line.Text)
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("chat %v, want %v", got, want)
		}
		return nil
	})
	must.Eventually(t, func() error {
		select {
		case err := <-admitted:
			must.Succeed(t, err)
			return nil
		default:
			return errors.Join(errors.New("the waiting client has not joined"), host.AdmitAll(must.Context(t)))
		}
	})
	if n := host.PlaintextFrames() + guest.PlaintextFrames(); n > 0 {
		t.Errorf("%d frames were not encrypted end to end", n)
	}

	history := ctl(t, in.Node, "activity", "--kind", "admin")
	if strings.Count(history, "server.started") != 1 || !strings.Contains(history, "server.upgraded") || strings.Contains(history, "server.stopped") {
		t.Errorf("activity log:\n%s", history)
	}

	must.Succeed(t, syscall.Kill(original, syscall.SIGTERM))
	must.Eventually(t, func() error {
		if pid := in.PID(); pid != 0 {
			return fmt.Errorf("process %d still runs", pid)
		}
		return nil
	})
	if _, err := os.Stat(filepath.Join(in.DataDir, "node.json")); err == nil {
		t.Error("node.json remains")
	}
}

// After the request to activate, the successor may have used SRTP indices.
func TestSuccessorDiesWhileActivating(t *testing.T) {
	suite.Require(t, suite.Cluster)
	in := startInstallation(t, lab.Config{})
	m := startMeeting(t, in.cluster, 2, withE2EE, withRejoin)
	in.installFaulty(upgrade.Activate)
	in.failUpgrade("must join again")
	m.waitForMedia()
	for _, p := range m.participants {
		if stats := p.Stats(); stats.Rejoins != 1 {
			t.Errorf("%s: %+v", p.Name, stats)
		}
	}
}

func TestUpgradeWithKernelPrograms(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	in := startInstallation(t, lab.Config{Manual: true, TOML: "media = {shards = 2}\nturn = {enabled = true, engine = \"tcx\", tls_listen = \":0\"}"})
	must.Succeed(t, in.Configure(fmt.Sprintf("server = {url = %q}", in.URL))) // which names the ICE-TCP port
	must.Succeed(t, in.Start(must.Context(t)))
	m := startMeeting(t, in.cluster, 2)
	overTCP := m.join("tcp", func(_ *meeting, cfg *probe.Config) { cfg.Client.TCP = true })
	withData := m.join("data", withRejoin, func(_ *meeting, cfg *probe.Config) { cfg.Client.Data, cfg.NoAudio = true, true })
	m.waitForMedia()
	channel := must.Get(withData.OpenData(must.Context(t), "cursor", client.DataOptions{}))(t)
	describe := func() (programs []string) {
		for name, value := range must.Get(in.Metrics(must.Context(t)))(t) {
			if strings.HasPrefix(name, "sotto_sfu_steering") || strings.HasPrefix(name, "sotto_turn_engine") || name == "sotto_turn_guard_interfaces" {
				programs = append(programs, fmt.Sprint(name, value))
			}
		}
		slices.Sort(programs)
		return programs
	}
	before := describe()
	for range 2 {
		if result := upgradeNode(t, in.Node); len(result.Warnings) > 0 {
			t.Errorf("warnings: %q", result.Warnings)
		}
		m.waitForMedia()
		must.Eventually(t, func() error { return channel.SendText("here") })
		if after := describe(); len(before) != 3 || !slices.Equal(before, after) {
			t.Errorf("programs %v, before %v", after, before)
		}
	}
	if stats := overTCP.Stats(); overTCP.Err() != nil || stats.Resumes != 2 {
		t.Errorf("ICE-TCP client: %+v, %v", stats, overTCP.Err())
	}
}

func TestUpgradeOfAClusterNode(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{})
	m := startMeeting(t, cluster, 3, withE2EE)
	owner := m.waitUntilProtected()
	other := cluster.Others(owner)[0]
	offers := m.countOffers()
	for _, asked := range []*lab.Node{owner, other} {
		if result := upgradeNode(t, asked, owner.Name); result.Node != owner.Name || result.Meetings != 1 || len(result.Warnings) > 0 {
			t.Errorf("result %+v", result)
		}
		checkUndisturbed(t, m, offers)
		if now := m.waitUntilProtected(); now != owner {
			t.Fatalf("%s owns the meeting", now)
		}
		must.Get(m.participants[0].Chat(must.Context(t), "still here"))(t)
	}
	for _, n := range cluster.Others(owner) { // one of them is the standby
		upgradeNode(t, n)
		m.waitUntilProtected()
	}
	checkUndisturbed(t, m, offers)
	m.join("new", withE2EE, through(other))
	m.waitForMedia()
	must.Succeed(t, m.waitUntilProtected().Kill())
	m.waitForMedia()
}

func TestUpgradeDoesNotSealTheKMSUnasked(t *testing.T) {
	suite.Require(t, suite.Cluster)
	in := startInstallation(t, lab.Config{Services: true, Manual: true, TOML: "kms = {sealed = true}\nidentity = {domain = \"\"}"})
	dir := filepath.Join(in.DataDir, "kms")
	printed := must.Get(in.Run(must.Context(t), "kms", "init", "--data", dir, "--domain", "localhost", "--new-shares", "2/2"))(t)
	must.Succeed(t, in.Start(must.Context(t)))
	for _, share := range regexp.MustCompile(`(?m)^ +\d+ +(\S.*)$`).FindAllStringSubmatch(printed, -1) {
		must.Eventually(t, func() error {
			unseal := lab.Command(t, "kms", "unseal", "--data", in.DataDir)
			unseal.Stdin = strings.NewReader(share[1] + "\n")
			if code, stdout, stderr := lab.RunCommand(t, nil, unseal); code != 0 {
				return errors.New(stdout + stderr)
			}
			return nil
		})
	}
	must.Eventually(t, func() error {
		_, status, err := in.Request(t.Context(), http.MethodGet, "/readyz", nil)
		if !strings.Contains(string(status), "no token issuer") || strings.Contains(string(status), "sealed") {
			return errors.Join(fmt.Errorf("status %q", status), err)
		}
		return nil // unsealed, though not ready
	})
	in.failUpgrade("sotto kms unseal", "-force")
	if result := upgradeNode(t, in.Node, "--force"); len(result.Warnings) != 1 || !strings.Contains(result.Warnings[0], "sealed") {
		t.Errorf("warnings: %q", result.Warnings)
	}
}

func TestOutdatedVersionIsRefusedInPlace(t *testing.T) {
	suite.Require(t, suite.Operations)
	outdated, number := releasetest.Renumber(t, 0)
	in := startInstallation(t, lab.Config{})
	in.install(must.Get(os.ReadFile(outdated))(t))
	in.failUpgrade("version "+number+" is too old to take over in place", "restore a backup")

	in.Binary = in.path
	must.Succeed(t, in.Stop(), in.Start(must.Context(t)))
	in.install(must.Get(os.ReadFile(in.binary))(t))
	in.failUpgrade("version "+number+" is too old for an upgrade in place", "upgrade it to 1.3.0 first")
}
