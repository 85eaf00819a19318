package replica

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

// checkModel runs Spin's exhaustive search on the model, and returns its report.
func checkModel(t *testing.T, macros ...string) string {
	t.Helper()
	suite.RequireTool(t, "spin")
	suite.RequireTool(t, "gcc")
	model, err := filepath.Abs("testdata/takeover.pml")
	if err != nil {
		t.Fatal(err)
	}
	generate := []string{"spin", "-a"}
	for _, macro := range macros {
		generate = append(generate, "-D"+macro)
	}
	dir := t.TempDir()
	var report []byte
	for _, args := range [][]string{
		append(generate, model),
		{"gcc", "-O1", "-w", "-DSAFETY", "-DNOREDUCE", "-o", "pan", "pan.c"},
		{"./pan", "-m1000", "-w24"},
	} {
		cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
		cmd.Dir = dir
		if report, err = cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", args[0], err, report)
		}
	}
	return string(report)
}

// AV1: at most one owner per generation, no SRTP index twice, no event lost.
func TestModelHolds(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs a model checker")
	}
	searches := []string{"GENERATIONS=1 RESTARTS=1 SITE", "GENERATIONS=1 RESTARTS=0 DATABASE RELAY"}
	if suite.Selected(suite.Cluster) {
		searches = append(searches,
			"GENERATIONS=2 RESTARTS=2", "GENERATIONS=2 RESTARTS=0 DATABASE", "GENERATIONS=2 RESTARTS=0 RELAY",
			"GENERATIONS=1 RESTARTS=1 DATABASE RELAY", "GENERATIONS=2 RESTARTS=0 SITE", "GENERATIONS=1 RESTARTS=0 DATABASE RELAY SITE", synchronousOnly)
	}
	for _, macros := range searches {
		t.Run(macros, func(t *testing.T) {
			report := checkModel(t, strings.Fields(macros)...)
			if !strings.Contains(report, "errors: 0") || strings.Contains(report, "not completed") || strings.Contains(report, "too small") {
				t.Fatal(report)
			}
			t.Log(report[strings.Index(report, "State-vector"):strings.Index(report, "hash conflicts")])
		})
	}
}

// synchronousOnly selects a database that relies on its synchronous standby alone. With stamps, the
// rules about commits are a second line of defense, and no search fails without them.
const synchronousOnly = "GENERATIONS=1 DATABASE SYNCHRONOUS NO_STAMP"

func TestModelNeedsEveryDatabaseRule(t *testing.T) {
	suite.Require(t, suite.Cluster)
	for rule, macros := range map[string]string{
		"STAMP": "GENERATIONS=1 DATABASE", "COMPARE_AND_SET": "GENERATIONS=1 DATABASE", "DATABASE_REGISTRATION": "GENERATIONS=1 DATABASE",
		"CANCELED_COMMIT": synchronousOnly, "REPEATED_WRITE": synchronousOnly,
		"OWNER_HANDSHAKE": "GENERATIONS=1 SITE", "STANDBY_HANDSHAKE": "GENERATIONS=1 SITE",
		"SINGLE_WITNESS": "GENERATIONS=1 RELAY", "ANSWER_TERM": "GENERATIONS=2 RESTARTS=0 RELAY",
	} {
		t.Run(rule, func(t *testing.T) {
			if report := checkModel(t, append(strings.Fields(macros), "NO_"+rule)...); !strings.Contains(report, "assertion violated") {
				t.Errorf("the model holds without the rule:\n%s", report)
			}
		})
	}
}

func TestModelNeedsEveryRule(t *testing.T) {
	suite.Require(t, suite.Cluster)
	for _, rule := range []string{
		"LEASE", "OUTPUT_COMMIT", "SINGLE_GRANT", "REGISTRATION", "RESIGN_RECORD", "TERM_CHECK", "HANDOVER_CONNECTION",
	} {
		t.Run(rule, func(t *testing.T) {
			if report := checkModel(t, "GENERATIONS=2", "NO_"+rule); !strings.Contains(report, "assertion violated") {
				t.Errorf("the model holds without the rule:\n%s", report)
			}
		})
	}
}
