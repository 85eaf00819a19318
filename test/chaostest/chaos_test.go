//go:build linux

package chaostest

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	recoveryLimit = 30 * time.Second
	// faultDuration is above recoveryLimit, so that no function owes its recovery to the repair.
	faultDuration = 35 * time.Second
)

func TestMain(m *testing.M) {
	if suite.Selected(suite.Chaos) && netns.Possible() == nil {
		done, err := netns.Enter()
		if err != nil {
			if !errors.As(err, new(*exec.ExitError)) {
				fmt.Fprintln(os.Stderr, err)
			}
			os.Exit(1)
		}
		if done {
			return
		}
	}
	m.Run()
}

// Rows A10, AV1 and N13.
func TestChaos(t *testing.T) {
	suite.Require(t, suite.Chaos)
	if !netns.Inside() {
		suite.Missing(t, "network namespaces", "run the tests as root")
	}
	seed := must.Get(strconv.ParseUint(cmp.Or(os.Getenv("CHAOS_SEED"), "1"), 10, 64))(t)
	length := must.Get(time.ParseDuration(cmp.Or(os.Getenv("CHAOS_TIME"), "10m")))(t)
	faults, cutSite := separateSiteCut(must.Get(parseFaults(cmp.Or(os.Getenv("CHAOS_FAULTS"), defaultFaults)))(t))
	random := rand.New(rand.NewPCG(seed, 0))

	e := &experiment{site: startSite(t)}
	e.users, e.meeting = startMessagingUsers(t, e.site), startMeeting(t, e.site)
	e.functions = slices.Concat(e.meeting.listFunctions(), e.users.listFunctions())
	var stops []func()
	for _, f := range e.functions {
		stops = append(stops, startTask(t, f.repeat))
	}
	tables := ""
	defer func() {
		report := fmt.Sprintf("Seconds until each function was back, with CHAOS_SEED=%d:\n%s\n", seed, tables+e.formatTable())
		t.Log(report)
		lab.WriteFile(t, filepath.Join(t.ArtifactDir(), "recovery.txt"), report)
		lab.WriteFile(t, filepath.Join(t.ArtifactDir(), "outages.log"), formatOutages(e.functions))
	}()
	e.awaitHealth(t)
	for i, begin := 0, time.Now(); i < len(faults) || len(faults) > 0 && time.Since(begin) < length; i++ {
		if i%len(faults) == 0 {
			random.Shuffle(len(faults), func(a, b int) { faults[a], faults[b] = faults[b], faults[a] })
		}
		run.Sleep(t.Context(), time.Duration(random.Int64N(int64(2*time.Second)))) // varies the phase of timers
		f := faults[i%len(faults)]
		f.selectMachine(t, e.meeting, random)
		e.runFault(t, f)
	}
	if cutSite {
		if len(e.rows) > 0 {
			tables, e.rows = e.formatTable()+"\n\n", nil // the next one has more columns
		}
		b := startBranch(t, e.site)
		for _, f := range b.listFunctions() {
			e.functions, stops = append(e.functions, f), append(stops, startTask(t, f.repeat))
		}
		e.awaitHealth(t)
		e.runFault(t, fault{kind: "cut", target: "site", machine: &b.Machine, node: b.Node})
	}
	for _, stop := range stops {
		stop()
	}
	e.meeting.checkStored(t)
	e.users.checkStored(t)
}

// An experiment is a site in use, and the recovery times so far.
type experiment struct {
	site      *site
	users     *messagingUsers
	meeting   *meeting
	functions []*function
	rows      []string
}

// runFault injects a fault and repairs it. The return of a machine must meet the same limit as its loss.
func (e *experiment) runFault(t *testing.T, f fault) {
	injected := time.Now()
	t.Logf("%s %s", injected.Format(time.TimeOnly), f)
	must.Succeed(t, f.inject(e.site))
	stale := watchStatus(t, e.meeting, f, injected)
	repaired := time.Now()
	defer func() {
		e.addRow(t, e.checkRecovery(t, f.String(), injected, repaired)+fmt.Sprintf("\t%.1f", stale.Seconds()))
		e.addRow(t, e.checkRecovery(t, "  its repair", repaired, time.Now())+"\t")
	}()
	f.repair(t, e.site)
	e.awaitHealth(t)
	e.users.checkDevices(t)
}

// awaitHealth waits until all functions work and the site can lose a machine again.
func (e *experiment) awaitHealth(t *testing.T) {
	e.site.awaitNodes(t)
	e.site.database.AwaitStandby()
	awaitRedundancy(t, e.meeting)
	since := time.Now()
	for _, f := range e.functions {
		if err := must.Poll(must.Context(t), func() error { return f.checkWorking(since) }); err != nil {
			t.Fatalf("%s does not work: %v", f.name, err)
		}
	}
}

func (e *experiment) checkRecovery(t *testing.T, event string, from, until time.Time) (row string) {
	row = event
	for _, f := range e.functions {
		recovery, cause := measureRecovery(f.attempts.list(), from, until)
		if row += fmt.Sprintf("\t%.1f", recovery.Seconds()); recovery > recoveryLimit {
			t.Errorf("%s: %s was unavailable until %.1f s later; last error: %v", event, f.name, recovery.Seconds(), cause)
		}
	}
	return row
}

func (e *experiment) addRow(t *testing.T, row string) {
	t.Log(row)
	e.rows = append(e.rows, row)
}

func (e *experiment) formatTable() string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, f := range e.functions {
		fmt.Fprint(table, "\t", f.name)
	}
	fmt.Fprint(table, "\tstatus\n", strings.Join(e.rows, "\n"))
	_ = table.Flush() // a Builder does not fail
	return text.String()
}
