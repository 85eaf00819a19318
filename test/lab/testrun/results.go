package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The outcomes of a test.
const (
	pass = "pass"
	fail = "fail"
	skip = "skip"
)

const (
	wholeJob     = "(total)"         // in place of a test's name: the time of a job, which counts as no test
	outsideTests = "(outside tests)" // in place of a test's name: a failure that belongs to none
	raceSuffix   = " -race"          // follows the name of a package that ran with the race detector

	slowestListed = 20
)

// result is a row of the results file, whose fields are separated by tabs.
type result struct {
	Outcome string
	Unit    string // the package or file
	Test    string
	Reason  string // of a skip
	Seconds float64
}

func formatResults(results []result) (rows []byte) {
	for _, r := range results {
		rows = fmt.Appendf(rows, "%s\t%s\t%s\t%s\t%.2f\n", r.Outcome, r.Unit, r.Test, r.Reason, r.Seconds)
	}
	return rows
}

func parseResults(rows string) (results []result) {
	for row := range strings.Lines(rows) {
		fields := append(strings.Split(strings.TrimSuffix(row, "\n"), "\t"), "", "", "", "")
		seconds, _ := strconv.ParseFloat(fields[4], 64)
		results = append(results, result{fields[0], fields[1], fields[2], fields[3], seconds})
	}
	return results
}

var goSubtest = regexp.MustCompile(`^((?:Test|Fuzz)\w*)/`)

// getTopLevelTest returns the name of a test without that of a Go subtest.
func (r result) getTopLevelTest() string {
	if match := goSubtest.FindStringSubmatch(r.Test); match != nil {
		return match[1]
	}
	return r.Test
}

// printSummary prints the slowest tests, what tests lacked, the failed tests and the totals.
func printSummary(out io.Writer, results []result) {
	results = slices.DeleteFunc(slices.Clone(results), func(r result) bool { return r.Test == wholeJob })
	printSlowest(out, results)
	skipped := findSkipped(results)
	printSkipped(out, skipped)
	counts := map[string]int{}
	for _, r := range results {
		counts[r.Outcome]++
		if r.Outcome == fail {
			fmt.Fprintf(out, "Failed: %s %s\n", r.Unit, r.Test)
		}
	}
	fmt.Fprintf(out, "%d passed, %d failed, %d skipped\n", counts[pass], counts[fail], len(skipped))
}

// printSlowest lists a test once: by itself, or by a parallel subtest that took longer.
func printSlowest(out io.Writer, results []result) {
	listed := map[string]bool{}
	for _, r := range slices.SortedStableFunc(slices.Values(results), func(a, b result) int { return cmp.Compare(b.Seconds, a.Seconds) }) {
		key := r.Unit + " " + r.getTopLevelTest()
		if listed[key] || len(listed) == slowestListed || r.Seconds == 0 {
			continue
		}
		if len(listed) == 0 {
			fmt.Fprintf(out, "Slowest tests (%s has all):\n", resultsFile)
		}
		listed[key] = true
		fmt.Fprintf(out, "%7.1f s  %s %s\n", r.Seconds, r.Unit, r.Test)
	}
}

// findSkipped returns the tests that no job has run, each once.
func findSkipped(results []result) (skipped []result) {
	identify := func(r result) string { return strings.TrimSuffix(r.Unit, raceSuffix) + " " + r.Test }
	seen := map[string]bool{}
	for _, r := range results {
		if r.Outcome != skip {
			seen[identify(r)] = true
		}
	}
	for _, r := range results {
		if !seen[identify(r)] {
			seen[identify(r)] = true
			skipped = append(skipped, r)
		}
	}
	return skipped
}

// printSkipped prints a line for each missing requirement, and one for all other reasons.
func printSkipped(out io.Writer, skipped []result) {
	lacking, others := map[string]int{}, 0
	for _, r := range skipped {
		if strings.HasPrefix(r.Reason, "needs ") {
			lacking[r.Reason]++
		} else {
			others++
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(lacking)) {
		fmt.Fprintf(out, "Skipped %d: %s\n", lacking[reason], reason)
	}
	if others > 0 {
		fmt.Fprintf(out, "Skipped %d: left to other commands, or not applicable\n", others)
	}
}
