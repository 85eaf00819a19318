// Command testrun runs the tests for `make test`, `make ci` and `make test-all`, from the root of
// the repository. docs/contributing.md describes those commands.
//
//	testrun [flags] test | ci | all
//
// Each command is a plan (plan.go): stages that run in order, whose jobs share the machine. The
// result and duration of each test go to bin/test-results.tsv.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strings"
)

const resultsFile = "bin/test-results.tsv"

var (
	suiteFlag   = flag.String("suite", "", "all: only these `suites`, separated by commas")
	changedFlag = flag.String("changed", "", "all: only the tests that the changes since this `commit` can affect")
	onlyFlag    = flag.String("only", "", "only the jobs whose names match this regular `expression`")
	shardFlag   = flag.String("shard", "", "all: only part `i/n` of the jobs")
	recordFlag  = flag.Bool("record", false, "all: write the durations of the passed jobs to "+durationsFile)
	freshFlag   = flag.Bool("fresh", false, "all: do not continue the previous run")
	listFlag    = flag.Bool("list", false, "print the jobs instead of running them")
)

func main() {
	flag.Parse()
	passed, err := runCommand(strings.Join(flag.Args(), " "))
	if err != nil {
		fmt.Fprintln(os.Stderr, "testrun:", err)
		os.Exit(2)
	}
	if !passed {
		os.Exit(1)
	}
}

func runCommand(command string) (passed bool, err error) {
	only, err := regexp.Compile(*onlyFlag)
	if err != nil {
		return false, err
	}
	var stages plan
	var history *journal
	switch command {
	case "test":
		stages = planTest()
	case "ci":
		t, err := loadTree()
		if err != nil {
			return false, err
		}
		stages = planCI(t)
	case "all":
		if stages, history, err = prepareAll(); err != nil {
			return false, err
		}
	default:
		return false, errors.New("usage: testrun [flags] test | ci | all")
	}
	stages = stages.selectJobs(func(j job) bool { return only.MatchString(j.name) })
	if stages.countTestJobs() == 0 && *changedFlag == "" {
		return false, errors.New("no test matches the selection")
	}
	r := &runner{out: os.Stdout, slots: slotsPerCore * runtime.GOMAXPROCS(0), journal: history}
	if *recordFlag {
		r.measured = durations{}
	}
	if *listFlag {
		r.listPlan(stages)
		return true, nil
	}
	r.isolated = canIsolate()
	if err := history.start(os.Stdout); err != nil {
		return false, err
	}
	passed = r.runPlan(stages)
	err = errors.Join(history.finish(os.Stdout, passed), os.WriteFile(resultsFile, formatResults(r.results), 0o644))
	if *recordFlag {
		err = errors.Join(err, recordDurations(durationsFile, r.measured))
	}
	printSummary(os.Stdout, r.results)
	return passed, err
}

// prepareAll returns the plan of `make test-all`, and what an earlier run with the same flags has passed.
func prepareAll() (plan, *journal, error) {
	t, err := loadTree()
	if err != nil {
		return nil, nil, err
	}
	stages, err := planAll(t, *suiteFlag)
	if err != nil {
		return nil, nil, err
	}
	if *recordFlag && *suiteFlag != "" {
		return nil, nil, errors.New("RECORD=1 measures whole jobs: select them with ONLY or SHARD instead of SUITE")
	}
	table, err := readDurations(durationsFile)
	if err == nil && *shardFlag != "" {
		stages, err = table.selectShard(stages, *shardFlag)
	}
	if err != nil {
		return nil, nil, err
	}
	table.schedule(stages)
	if *changedFlag != "" {
		paths, err := listChangedFiles(*changedFlag)
		if err != nil {
			return nil, nil, err
		}
		affected := t.findAffected(paths)
		stages = stages.selectJobs(func(j job) bool { return affected[j.unit] })
	}
	files, err := hashFiles()
	if err != nil {
		return nil, nil, err
	}
	history := newJournal(files, *suiteFlag, *changedFlag, *onlyFlag, *shardFlag)
	if !*freshFlag {
		err = history.load(t.findAffected)
	}
	return stages, history, err
}
