package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

var exampleDurations = durations{"waits": {100, 10}, "computes": {60, 60}, "short": {5, 5}, "exclusive": {40, 1}}

func newExamplePlan() plan {
	return plan{
		{setUp("build")},
		{{name: "short", slots: oneCore}, {name: "new", slots: oneCore}, {name: "computes", slots: oneCore}, {name: "waits", slots: oneCore}},
		{{name: "exclusive", slots: alone}},
	}
}

func describeJobs(p plan) string {
	var jobs []string
	for _, j := range slices.Concat(p...) {
		jobs = append(jobs, j.name+map[int]string{halfCore: "/2", alone: "!"}[j.slots])
	}
	return strings.Join(jobs, " ")
}

func TestLongJobsStartFirstAndWaitingOnesOverlap(t *testing.T) {
	p := newExamplePlan()
	exampleDurations.schedule(p)
	if got := describeJobs(p); got != "build waits/2 computes new short exclusive!" {
		t.Error(got)
	}
}

func TestShardsPartitionTheJobs(t *testing.T) {
	for i, want := range []string{"build new waits", "build short computes exclusive!"} {
		if got := describeJobs(must.Get(exampleDurations.selectShard(newExamplePlan(), fmt.Sprint(i+1, "/2")))(t)); got != want {
			t.Errorf("shard %d: %s, want %s", i+1, got, want)
		}
	}
	for _, shard := range []string{"1", "0/2", "3/2", "1/6", "1/2/3", "a/b"} {
		if _, err := exampleDurations.selectShard(newExamplePlan(), shard); err == nil {
			t.Errorf("%q was accepted", shard)
		}
	}
}

func TestOnlyPassedJobsAreRecorded(t *testing.T) {
	t.Chdir(t.TempDir())
	must.Succeed(t, os.WriteFile("table", []byte("fails\t7\t7\npasses\t900\t900\nz -race\t3\t2\n"), 0o644))
	r := &runner{out: io.Discard, slots: 1, measured: durations{}}
	r.runPlan(plan{{newScriptJob("passes", ""), newScriptJob("fails", "exit 1")}})
	must.Succeed(t, recordDurations("table", r.measured))
	table := must.Get(readDurations("table"))(t)
	if table["passes"].wall == 900 || table["fails"].wall != 7 || table["z -race"] != (duration{3, 2}) {
		t.Error(table)
	}
}
