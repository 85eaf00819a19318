package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// The share of the machine that a job takes, in slots.
const (
	slotsPerCore = 2
	halfCore     = 1
	oneCore      = slotsPerCore
	alone        = 1 << 30
)

const isolateScript = "scripts/isolate/run.sh"

var goProgram = cmp.Or(os.Getenv("GO"), "go")

// A job is one `go test`, or one other command.
type job struct {
	name     string
	unit     string // what it tests, for the selection by changes
	slots    int
	required bool     // later stages need it: it always runs, and its failure ends the run
	verbose  bool     // its output is printed even if it passes
	suites   string   // the value of SOTTO_SUITE
	tools    []string // the suites whose tools it needs
	env      []string
	wrapper  string // a script that runs the command

	// A command other than go test may append results to the file in SOTTO_RESULTS.
	command []string

	packages  []string
	flags     []string
	tests     []string // if not empty, the only tests to run, each of which must exist
	race      bool
	cached    bool   // Go's test cache may answer; it does not see the programs that a test starts
	copied    bool   // it runs in a treeCopy, so that the cache also answers in another clone
	artifacts string // the directory for the files of testing.T.ArtifactDir
}

// canIsolate reports whether tests can run in network namespaces. A user who cannot create one
// cannot load eBPF programs either.
func canIsolate() bool {
	return os.Geteuid() == 0 && exec.Command(isolateScript, "true").Run() == nil
}

// buildCommandLine returns the job's command. A Go package leaves out the tests in skip.
func (j job) buildCommandLine(isolated bool, skip []string) (line []string) {
	if j.wrapper != "" {
		line = []string{j.wrapper}
	}
	if j.packages == nil {
		return append(line, j.command...)
	}
	// -exec turns the test cache off, so tests that may be cached share the namespace of the go command.
	if isolated && j.cached {
		program, _ := exec.LookPath(goProgram) // in the namespace, PATH leads to scripts/isolate/go
		line = append(line, isolateScript, cmp.Or(program, goProgram))
	} else {
		line = append(line, goProgram)
	}
	line = append(line, "test", "-json", "-vet=off") // `make lint` runs vet
	for _, option := range []struct {
		isSet bool
		flags []string
	}{
		{isolated && !j.cached, []string{"-exec=" + strconv.Quote(toAbsolute(isolateScript))}},
		{!j.cached, []string{"-count=1"}},
		{j.race, []string{"-race"}},
		{len(j.tests) > 0, []string{"-run=" + matchExactly(j.tests)}},
		{len(skip) > 0, []string{"-skip=" + matchExactly(skip)}},
		{j.artifacts != "", []string{"-artifacts", "-outputdir=" + toAbsolute(j.artifacts)}},
	} {
		if option.isSet {
			line = append(line, option.flags...)
		}
	}
	return slices.Concat(line, j.flags, j.packages)
}

func matchExactly(tests []string) string { return "^(" + strings.Join(tests, "|") + ")$" }

func (j job) buildEnvironment() []string {
	env := append(os.Environ(), "SOTTO_SUITE="+j.suites, "SOTTO_BIN=")
	if !j.cached {
		env = append(env, "SOTTO_BIN="+toAbsolute("bin/sotto"))
	}
	if j.race {
		env = append(env, "CGO_ENABLED=1", "GORACE=atexit_sleep_ms=0")
	}
	return append(env, j.env...)
}

func toAbsolute(name string) string {
	dir, _ := os.Getwd()
	return filepath.Join(dir, name)
}

// runGoTest passes each result to record as the test ends, and writes the output of failures to out.
func (j job) runGoTest(cmd *exec.Cmd, out io.Writer, record func(result)) error {
	if j.artifacts != "" {
		if err := errors.Join(os.RemoveAll(j.artifacts), os.MkdirAll(j.artifacts, 0o755)); err != nil {
			return err
		}
		defer printRecoveryTimes(j.artifacts, out)
	}
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	events, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return err
	}
	missing := slices.Clone(j.tests)
	err = reportEvents(events, out, func(r result) {
		missing = slices.DeleteFunc(missing, func(test string) bool { return test == r.Test })
		if j.race {
			r.Unit += raceSuffix
		}
		record(r)
	})
	if err = errors.Join(err, cmd.Wait()); err != nil {
		fmt.Fprint(out, stderr.String())
	} else if len(missing) > 0 {
		err = fmt.Errorf("no such test: %s", strings.Join(missing, ", "))
	}
	return err
}

// printRecoveryTimes prints the table that the chaos test leaves among its artifacts.
func printRecoveryTimes(artifacts string, out io.Writer) {
	_ = filepath.WalkDir(artifacts, func(name string, _ os.DirEntry, _ error) error {
		if filepath.Base(name) == "recovery.txt" {
			table, _ := os.ReadFile(name)
			fmt.Fprintf(out, "%s", table)
		}
		return nil
	})
}

// runProgram passes the results that a command has written to record, and its output to out.
func (j job) runProgram(cmd *exec.Cmd, out io.Writer, record func(result)) error {
	file, err := os.CreateTemp("", "sotto-results-")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	defer file.Close()
	var output bytes.Buffer
	cmd.Env = append(cmd.Env, "SOTTO_RESULTS="+file.Name())
	cmd.Stdout, cmd.Stderr = &output, &output
	if err = cmd.Run(); errors.Is(err, exec.ErrWaitDelay) {
		err = nil
	}
	if err != nil || j.verbose {
		fmt.Fprint(out, output.String())
	}
	rows, readErr := io.ReadAll(file)
	for _, r := range parseResults(string(rows)) {
		record(r)
	}
	return errors.Join(err, readErr)
}
