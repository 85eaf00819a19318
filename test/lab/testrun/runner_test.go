package main

import (
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestScheduleJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		begin, started := time.Now(), map[string]int{}
		scheduleJobs([]job{{name: "a", slots: 2}, {name: "b", slots: 1}, {name: "c", slots: 2}, {name: "d", slots: alone}, {name: "e", slots: 1}}, 4, func(j job) {
			mu.Lock()
			started[j.name] = int(time.Since(begin) / time.Second)
			mu.Unlock()
			time.Sleep(time.Second)
		})
		if diff := cmp.Diff(map[string]int{"a": 0, "b": 0, "c": 1, "d": 2, "e": 3}, started); diff != "" {
			t.Errorf("seconds at which the jobs started (-want +got):\n%s", diff)
		}
	})
}

// newScriptJob returns a job that notes its name in the file "ran", and then runs a script.
func newScriptJob(name, script string) job {
	return job{name: name, unit: name, slots: alone, command: []string{"sh", "-c", "echo " + name + " >>ran; " + script}}
}

func takeRanJobs(t *testing.T) string {
	ran, _ := os.ReadFile("ran")
	must.Succeed(t, os.RemoveAll("ran"))
	return strings.Join(strings.Fields(string(ran)), " ")
}

func TestFailedJobEndsTheRunOnlyIfRequired(t *testing.T) {
	t.Chdir(t.TempDir())
	required := newScriptJob("build", "exit 1")
	required.required = true
	var out strings.Builder
	r := &runner{out: &out, slots: 1}
	passed := r.runPlan(plan{{newScriptJob("lint", "echo finding; exit 1")}, {newScriptJob("quiet", "echo noise")}, {required}, {newScriptJob("last", "")}})
	printSummary(&out, r.results)
	if ran := takeRanJobs(t); passed || ran != "lint quiet build" {
		t.Errorf("passed: %v, ran: %s", passed, ran)
	}
	if got := out.String(); !strings.HasPrefix(got, "finding\n") || strings.Contains(got, "noise") || !strings.HasSuffix(got, "\n0 passed, 2 failed, 0 skipped\n") {
		t.Errorf("output:\n%s", got)
	}
}

func listAsAffected(paths []string) map[string]bool {
	affected := map[string]bool{}
	for _, name := range paths {
		affected[name] = true
	}
	return affected
}

func TestRunContinues(t *testing.T) {
	t.Chdir(t.TempDir())
	const report = `printf 'pass\tfile\ttest\t\t1\n' >>$SOTTO_RESULTS; `
	stages := plan{{newScriptJob("a.mjs", report), newScriptJob("b.mjs", report), newScriptJob("c.mjs", report+"test -e fixed")}}
	run := func(hashOfA, wantRan, wantTotals string) {
		t.Helper()
		history := newJournal(map[string]string{"a.mjs": hashOfA})
		must.Succeed(t, history.load(listAsAffected))
		must.Succeed(t, history.start(io.Discard))
		r := &runner{out: io.Discard, slots: 1, journal: history}
		must.Succeed(t, history.finish(io.Discard, r.runPlan(stages)))
		var out strings.Builder
		printSummary(&out, r.results)
		if ran := takeRanJobs(t); ran != wantRan || !strings.Contains(out.String(), wantTotals) {
			t.Errorf("ran %s, want %s and %s:\n%s", ran, wantRan, wantTotals, &out)
		}
	}
	run("1", "a.mjs b.mjs c.mjs", "3 passed, 1 failed")
	run("1", "c.mjs", "3 passed, 1 failed")
	must.Succeed(t, os.WriteFile("fixed", nil, 0o600))
	run("2", "a.mjs c.mjs", "3 passed, 0 failed")
	run("2", "a.mjs b.mjs c.mjs", "3 passed, 0 failed")
}

func TestInterruptedPackageContinuesWithItsOtherTests(t *testing.T) {
	t.Chdir(t.TempDir())
	interrupted, crashed := testPackage("sfu"), testPackage("turn")
	history := newJournal(nil)
	must.Succeed(t, history.start(io.Discard))
	for _, r := range []result{
		{Outcome: pass, Test: "TestPassed/a"},
		{Outcome: pass, Test: "TestPassed"},
		{Outcome: pass, Test: "TestFailed/a"},
		{Outcome: fail, Test: "TestFailed"},
		{Outcome: pass, Test: "TestUnfinished/a"},
	} {
		history.record(interrupted, r)
		history.record(crashed, r)
	}
	history.record(crashed, result{Outcome: fail, Test: outsideTests})
	must.Get(history.file.WriteString(`{"Job":"sfu","Res`))(t)
	must.Succeed(t, history.file.Close())

	history = newJournal(nil)
	must.Succeed(t, history.load(listAsAffected))
	results, tests, done := history.findPassed(interrupted)
	if line := interrupted.buildCommandLine(false, tests); done || len(results) != 2 || !slices.Contains(line, "-skip=^(TestPassed)$") {
		t.Errorf("done: %v, results: %v, command: %q", done, results, line)
	}
	if results, _, _ := history.findPassed(crashed); len(results) > 0 {
		t.Errorf("kept after a failure outside tests: %v", results)
	}
}
