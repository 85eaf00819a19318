package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

var (
	// progressLine matches what only a verbose run prints.
	progressLine = regexp.MustCompile(`^(=== (RUN|PAUSE|CONT|NAME) |(PASS|FAIL)\n$)`)
	// logLine matches the first line of a message of t.Log, t.Skip and the like.
	logLine = regexp.MustCompile(`^\s+\S+\.go:\d+: (.*)`)
)

// event is a line of `go test -json`.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
}

// packageReport collects the events of one package until it ends.
type packageReport struct {
	name        string
	record      func(result)
	running     map[string][]string // the output of each test that has not ended
	output      []string            // output outside tests, and that of failed tests
	failedTests int
}

// reportEvents reads the output of `go test -json`. It passes the result of each test to record,
// and writes the messages of the compiler and of failed tests to out.
func reportEvents(in io.Reader, out io.Writer, record func(result)) error {
	packages := map[string]*packageReport{}
	for reader := bufio.NewReader(in); ; {
		line, err := reader.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return fmt.Errorf("read the output of go test: %w", err)
		}
		var e event
		if json.Unmarshal(line, &e) != nil { // output of a wrapper
			e.Output = string(line)
		}
		if e.Package == "" {
			fmt.Fprint(out, e.Output)
			continue
		}
		p := packages[e.Package]
		if p == nil {
			p = &packageReport{name: strings.TrimPrefix(e.Package, modulePrefix), record: record, running: map[string][]string{}}
			packages[e.Package] = p
		}
		if e.Test != "" || !isFinal(e.Action) {
			p.addEvent(e)
			continue
		}
		delete(packages, e.Package)
		if e.Action == fail {
			p.reportFailure(out)
		}
	}
	for _, p := range packages { // go test itself was interrupted
		p.reportFailure(out)
	}
	return nil
}

func isFinal(action string) bool { return action == pass || action == fail || action == skip }

func (p *packageReport) addEvent(e event) {
	switch {
	case e.Action == "run":
		p.running[e.Test] = nil
	case isFinal(e.Action):
		p.endTest(result{Outcome: e.Action, Unit: p.name, Test: e.Test, Seconds: e.Elapsed})
	case e.Action != "output" || progressLine.MatchString(e.Output):
	default:
		if lines, ok := p.running[e.Test]; ok {
			p.running[e.Test] = append(lines, e.Output)
		} else {
			p.output = append(p.output, e.Output)
		}
	}
}

func (p *packageReport) endTest(r result) {
	lines := p.running[r.Test]
	delete(p.running, r.Test)
	switch r.Outcome {
	case skip:
		for _, line := range lines {
			if match := logLine.FindStringSubmatch(line); match != nil {
				r.Reason = strings.ReplaceAll(match[1], "\t", " ")
			}
		}
	case fail:
		p.failedTests++
		// A verbose run prints the heading after the messages.
		heading := "--- FAIL: " + r.Test + " (did not end)\n"
		if i := slices.IndexFunc(lines, func(l string) bool { return strings.HasPrefix(strings.TrimSpace(l), "--- FAIL: "+r.Test+" (") }); i >= 0 {
			heading = lines[i]
			lines = slices.Delete(lines, i, i+1)
		}
		p.output = append(append(p.output, heading), lines...)
	}
	p.record(r)
}

func (p *packageReport) reportFailure(out io.Writer) {
	// The last line is the one of go test: "FAIL", the package, and its time.
	last := max(0, len(p.output)-1)
	verdict := strings.Replace(strings.Join(p.output[last:], ""), modulePrefix, "", 1)
	p.output = p.output[:last]
	for _, test := range slices.Sorted(maps.Keys(p.running)) { // after a timeout or a crash
		p.endTest(result{Outcome: fail, Unit: p.name, Test: test})
	}
	if p.failedTests == 0 {
		p.record(result{Outcome: fail, Unit: p.name, Test: outsideTests})
	}
	fmt.Fprint(out, strings.Join(p.output, "")+verdict)
}
