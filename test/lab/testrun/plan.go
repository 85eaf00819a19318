package main

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// racePackages are the packages of the media plane and of signaling that use goroutines. `make ci`
// runs their short tests with the race detector.
var racePackages = []string{
	"signaling", "signaling/ws", "signaling/whip", "signaling/internal/whiteboard",
	"sfu", "sfu/data", "sfu/icetcp", "sfu/record", "sfu/tap", "sfu/transport/handshake",
	"turn", "turn/relay", "turn/auth", "turn/policy",
}

// moreRacePackages are the others in which much state is shared between goroutines. `make test-all`
// runs the packages of both lists a second time, with the race detector and without suites.
var moreRacePackages = []string{
	"client", "test/clienttest", "client/internal/e2ee", "client/kms", "client/messaging", "kms", "kms/abroad", "kms/link",
	"feature/cluster/directory", "feature/cluster/link", "feature/cluster/proxy", "feature/cluster/replica",
	"feature/messaging/api", "feature/messaging/calls", "feature/messaging/hub",
	"feature/sip/bridge", "feature/sip/gateway", "feature/sip/rtpleg", "feature/sip/ua",
}

// A plan is a list of stages. A stage starts its jobs in order, and ends before the next one starts.
type plan [][]job

// planTest is `make test`.
func planTest() plan {
	return plan{
		{setUp("build", "make", "-s", "bin/sotto")},
		{downloadModules},
		{{name: "short tests", packages: []string{"./..."}, flags: []string{"-short"}, cached: true, slots: alone}},
		{testPackage("test/smoketest")},
	}
}

// ciTools, in place of a suite, skips the tests whose tools `make ci` does not install.
const ciTools = "ci"

// labPackages start the binary.
var labPackages = []string{"test/lab", "test/lab/appliancelab", "test/lab/messaginglab", "test/lab/siptest"}

// planCI is `make ci`.
func planCI(t *tree) plan {
	var packages []string
	var withBinary []job // the cache does not see the binary that they start
	for _, u := range t.listUnits() {
		switch {
		case u.isBrowserFile() || u.isEndToEnd():
		case slices.ContainsFunc(u.imports, func(name string) bool { return slices.Contains(labPackages, name) }):
			withBinary = append(withBinary, testPackage(u.name).withSuites(ciTools))
		case t.hasLongTests(u): // `make test` has run all tests of the others
			packages = append(packages, u.name)
		}
	}
	lint := runMake("lint")
	lint.verbose = true // the report of sizes
	return plan{
		{installTools("ci"), setUp("build", "make", "-s", "build")},
		{downloadModules},
		{runMake("generated")}, // rewrites files that the other jobs read
		{lint, runMake("web")},
		{{name: "packages", packages: addDotSlash(packages), flags: []string{"-timeout=30m"}, suites: ciTools, cached: true, copied: true, slots: alone}},
		withBinary,
		{
			{name: "race detector", packages: addDotSlash(racePackages), flags: []string{"-short"}, race: true, cached: true, copied: true, slots: oneCore},
			testPackage("test/compat"),
		},
		{
			// A node's failure, and media through eBPF.
			testPackage("test/clustertest", "TestSecondFailure", "TestDeltasOfAMeetingApply", "TestKernelFanOutFallsBackAndReturns", "TestCapabilitiesAreDropped", "TestTrafficBetweenNodesIsEncrypted").withSuites("cluster"),
			// TURN and its packet filter in eBPF.
			testPackage("test/turntest", "TestKernelOfAppliance", "TestGuardOfAppliance", "TestRelayProgram"),
			testPackage("test/phonetest", "TestSoftphoneJoinsMeeting", "TestDirectCallsNeedEncryption", "TestPhoneAtTrunkAddress"),
			// The access matrix of the admin API; that of the identity API is among the packages.
			testPackage("test/messagingtest", "TestAdminAPI", "TestConverterSandbox"),
			testPackage("test/accesstest", "TestOfflineClientDoesNotUndoItsEnd", "TestPatientRemovedAfterLeavingIsANewcomer"),
			testPackage("test/editiontest", "TestFormingAClusterKeepsRoomRules"),
			// Each program after a kill.
			testPackage("test/killtest", "TestTracerKillsAtExactlyItsPoint", "TestFirstStart", "TestFirstWrite", "TestBackup", "TestRestore"),
		},
		{
			testBrowserFile("web/e2e/core/meetings/meeting.test.mjs", alone),
			testBrowserFile("web/e2e/core/e2ee/secrecy.test.mjs", alone),
			testBrowserFile("web/e2e/messaging/workday.test.mjs", alone),
			testBrowserFile("web/e2e/core/cluster/edge.test.mjs", alone), // a node's failure, through sotto-edge
		},
	}
}

// separateSuites are not part of `make test-all` unless they are named. The first two need an idle
// machine, and the last repeats every test.
var separateSuites = []string{"timing", "soak", "race"}

// planAll is `make test-all`. The selection is a list of suites, or empty for every test.
func planAll(t *tree, selection string) (plan, error) {
	switch selection {
	case "race":
		return planRace(t), nil
	case "platforms":
		return plan{{runMake("cross")}}, nil
	}
	suites, err := resolveSuites(t, selection)
	if err != nil {
		return nil, err
	}
	selection, isWhole := strings.Join(suites, ","), selection == ""

	var tools, race, unit, endToEnd, exclusive []job
	if isWhole {
		tools = []job{runMake("cross"), runMake("web")}
		for _, dir := range slices.Concat(racePackages, moreRacePackages) {
			race = append(race, testPackage(dir).withRace())
		}
	}
	for _, u := range t.listUnits() {
		if !slices.ContainsFunc(suites, u.isInSuite) && (!isWhole || u.isBrowserFile()) {
			continue
		}
		j := u.newJob().withSuites(selection)
		j.tools = slices.DeleteFunc(slices.Clone(suites), func(name string) bool { return !u.isInSuite(name) })
		if selection == "timing" {
			j.slots, j.flags = alone, []string{longTimeout}
		}
		switch {
		case u.name == chaosPackage: // asserts on wall-clock time
			j.slots, j.artifacts, j.flags = alone, "bin/chaos", []string{"-timeout=24h"}
			fallthrough
		case j.slots == alone:
			exclusive = append(exclusive, j)
		case u.isBrowserFile() || u.isEndToEnd(): // in one stage, because the longest packages mostly wait
			endToEnd = append(endToEnd, j)
		default:
			unit = append(unit, j)
		}
	}
	return plan{setUpAll, {downloadModules}, unit, endToEnd, exclusive, slices.Concat(tools, race)}, nil
}

const chaosPackage = "test/chaostest"

// resolveSuites checks the names in a selection. The empty one stands for all but the separate suites.
func resolveSuites(t *tree, selection string) ([]string, error) {
	known := map[string]bool{}
	for _, u := range t.units {
		for _, name := range u.suites {
			known[name] = true
		}
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(known)), func(name string) bool { return slices.Contains(separateSuites, name) })
	if selection == "" {
		return names, nil
	}
	suites := strings.Split(selection, ",")
	for _, name := range suites {
		if !slices.Contains(names, name) && selection != "timing" {
			return nil, fmt.Errorf("unknown suite %q: choose from %s, or one of platforms, race and timing", name, strings.Join(names, ", "))
		}
	}
	return suites, nil
}

// planRace is the suite race: every package with the race detector, and end-to-end tests against a
// binary that is built with it.
func planRace(t *tree) plan {
	const binary = "bin/sotto-race"
	var unit, endToEnd []job
	for _, u := range t.listUnits() {
		switch {
		case u.name == "test/archtest" || u.name == "test/compat": // examine names and formats
		case u.isEndToEnd() && !slices.Contains(moreRacePackages, u.name) || u.isInSuite("race"):
			j := u.newJob()
			j.wrapper, j.env = "scripts/racecheck.sh", []string{"SOTTO_BIN=" + toAbsolute(binary)}
			j.slots, j.flags = alone, []string{longTimeout} // this binary is CPU-bound
			endToEnd = append(endToEnd, j)
		case !u.isBrowserFile():
			unit = append(unit, u.newJob().withRace())
		}
	}
	return plan{setUpAll, {downloadModules}, {setUp("build with -race", "make", "-s", binary)}, unit, endToEnd}
}

var setUpAll = []job{installTools("base"), setUp("build", "make", "-s", "build", "helpers")}

const installation = "install tools"

// installTools installs a group of test/lab/suite/tools.txt. selectJobs adds the suites.
func installTools(group string) job { return setUp(installation, "scripts/deps.sh", group) }

// downloadModules runs while the network is reachable, which it is not in a test's namespace.
var downloadModules = setUp("download modules", goProgram, "list", "-test", "-deps", "-f", "{{/**/}}", "./...")

func setUp(name string, command ...string) job {
	return job{name: name, command: command, slots: oneCore, required: true}
}

func runMake(target string) job {
	name := "make " + target
	return job{name: name, unit: name, command: []string{"make", "-s", "--keep-going", target}, slots: oneCore}
}

// longTimeout only ends a package that hangs.
const longTimeout = "-timeout=3h"

// testPackage runs the named tests of a package, or all of them.
func testPackage(dir string, tests ...string) job {
	j := job{name: dir, unit: dir, packages: []string{"./" + dir}, tests: tests, flags: []string{"-timeout=30m"}, slots: halfCore}
	if isEndToEndPackage(dir) {
		j.slots = oneCore
		if len(tests) == 0 {
			j.flags = []string{longTimeout, "-parallel=3"} // they mostly wait for other processes
		}
	}
	return j
}

func testBrowserFile(name string, slots int) job {
	return job{name: name, unit: name, command: []string{"node", "web/e2e/run.mjs", filepath.Base(name)}, slots: slots}
}

func (u *unit) newJob() job {
	switch {
	case u.exclusive:
		return testBrowserFile(u.name, alone)
	case u.isBrowserFile():
		return testBrowserFile(u.name, oneCore)
	}
	return testPackage(u.name)
}

func (j job) withSuites(suites string) job {
	j.suites = suites
	return j
}

func (j job) withRace() job {
	j.name, j.race, j.slots = j.name+raceSuffix, true, oneCore
	return j
}

func addDotSlash(dirs []string) (patterns []string) {
	for _, dir := range dirs {
		patterns = append(patterns, "./"+dir)
	}
	return patterns
}

// selectJobs keeps the jobs for which keep is true, and the required ones if any other is left.
// It installs only the tools of the jobs that it keeps.
func (p plan) selectJobs(keep func(job) bool) (selected plan) {
	for _, stage := range p {
		selected = append(selected, slices.DeleteFunc(slices.Clone(stage), func(j job) bool { return !j.required && !keep(j) }))
	}
	if selected.countTestJobs() == 0 {
		return nil
	}
	var tools []string
	for _, j := range slices.Concat(selected...) {
		tools = append(tools, j.tools...)
	}
	if first := &selected[0][0]; first.name == installation {
		first.command = slices.Concat(first.command[:2], slices.Compact(slices.Sorted(slices.Values(tools))))
	}
	return selected
}

func (p plan) countTestJobs() int {
	return len(slices.DeleteFunc(slices.Concat(p...), func(j job) bool { return j.required }))
}
