package main

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// encodeEvents turns lines of the form ACTION|TEST|OUTPUT into the events of the package "sfu".
func encodeEvents(t *testing.T, lines string) *strings.Reader {
	var encoded strings.Builder
	for line := range strings.Lines(strings.TrimSpace(lines) + "\n") {
		fields := strings.SplitN(line, "|", 3)
		if err := json.NewEncoder(&encoded).Encode(event{fields[0], modulePrefix + "sfu", fields[1], fields[2], 1.5}); err != nil {
			t.Fatal(err)
		}
	}
	return strings.NewReader(encoded.String())
}

func TestReportEvents(t *testing.T) {
	for name, c := range map[string]struct {
		events, out, results string
	}{
		"passed and skipped tests print nothing": {
			events: `
run|TestA|
output|TestA|=== RUN   TestA
output|TestA|    a_test.go:1: noise
pass|TestA|
run|TestB|
output|TestB|    a_test.go:2: noise
output|TestB|    a_test.go:3: needs root: run the tests as root
output|TestB|--- SKIP: TestB (0.00s)
skip|TestB|
output||PASS
output||ok github.com/sotto-edge/sotto/sfu 1s
pass||`,
			results: "pass\tsfu\tTestA\t\t1.50\nskip\tsfu\tTestB\tneeds root: run the tests as root\t1.50\n",
		},
		"a failed test prints only its own messages": {
			events: `
run|TestA|
run|TestB|
output|TestA|    a_test.go:1: got 1, want 2
output|TestB|    a_test.go:2: noise
output|TestA|--- FAIL: TestA (0.00s)
fail|TestA|
pass|TestB|
output||FAIL
output||FAIL sfu 1s
fail||`,
			out:     "--- FAIL: TestA (0.00s)\n    a_test.go:1: got 1, want 2\nFAIL sfu 1s\n",
			results: "fail\tsfu\tTestA\t\t1.50\npass\tsfu\tTestB\t\t1.50\n",
		},
		"a timeout fails the running test": {
			events: `
run|TestA|
output|TestA|panic: test timed out
output||FAIL sfu 900s
fail||`,
			out:     "--- FAIL: TestA (did not end)\npanic: test timed out\nFAIL sfu 900s\n",
			results: "fail\tsfu\tTestA\t\t0.00\n",
		},
		"a failure outside tests is counted": {
			events:  "output||cannot start\noutput||FAIL sfu 0s\nfail||",
			out:     "cannot start\nFAIL sfu 0s\n",
			results: "fail\tsfu\t(outside tests)\t\t0.00\n",
		},
		"a package without a result fails": {
			events:  "run|TestA|\npass|TestA|",
			results: "pass\tsfu\tTestA\t\t1.50\nfail\tsfu\t(outside tests)\t\t0.00\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			var results []result
			if err := reportEvents(encodeEvents(t, c.events), &out, func(r result) { results = append(results, r) }); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff([]string{c.out, c.results}, []string{out.String(), string(formatResults(results))}); diff != "" {
				t.Errorf("output and results (-want +got):\n%s", diff)
			}
		})
	}
}
