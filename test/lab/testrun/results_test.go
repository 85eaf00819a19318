package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestPrintSummary(t *testing.T) {
	var out strings.Builder
	printSummary(&out, parseResults(strings.ReplaceAll(`skip|smoketest|TestMeeting|runs without -short
pass|smoketest|TestMeeting||3
pass|sfu|TestParallel||0.1
pass|sfu|TestParallel/slow||7.5
pass|sfu|TestParallel/fast||1
pass|sfu|(total)||9
skip|sfu -race|TestParallel|runs with SOTTO_SUITE=media
skip|turn|TestCoturn|needs coturn: install it
skip|turn -race|TestCoturn|needs coturn: install it
skip|turn|TestFlood|runs with SOTTO_SUITE=timing
fail|web/e2e/a.test.mjs|HTTP/2 works||2
fail|web/e2e/a.test.mjs|(total)||4
`, "|", "\t")))
	const want = `Slowest tests (bin/test-results.tsv has all):
    7.5 s  sfu TestParallel/slow
    3.0 s  smoketest TestMeeting
    2.0 s  web/e2e/a.test.mjs HTTP/2 works
Skipped 1: needs coturn: install it
Skipped 1: left to other commands, or not applicable
Failed: web/e2e/a.test.mjs HTTP/2 works
4 passed, 1 failed, 2 skipped
`
	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Errorf("summary (-want +got):\n%s", diff)
	}
}

func TestTwentySlowestAreListed(t *testing.T) {
	var results []result
	for i := range 30 {
		results = append(results, result{Outcome: pass, Unit: "sfu", Test: fmt.Sprint("Test", i), Seconds: float64(i)})
	}
	var out strings.Builder
	printSlowest(&out, results)
	if got := out.String(); strings.Count(got, " s  sfu") != 20 || !strings.HasSuffix(got, "Test10\n") {
		t.Errorf("got:\n%s", got)
	}
}
