package main

import (
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// newExampleTree returns a small repository with a core, two features and a library.
func newExampleTree(t *testing.T) *tree {
	root := fstest.MapFS{}
	for name, text := range map[string]string{
		suiteTable: `export const suites = {
  sip: ['dial.test.mjs'],
  console: [
    'console.test.mjs',
  ],
  browsers: ['meeting.test.mjs'],
  timing: ['cpu.test.ts', 'meeting.test.mjs'],
}
export const exclusive = ['meeting.test.mjs']`,
		"web/e2e/sip/dial.test.mjs": "import './phone.mjs'", "web/e2e/sip/phone.mjs": "import '../lab/tones.ts'",
		"web/e2e/lab/tones.ts": "run('messaging')", "web/e2e/lab/lab.test.ts": "", "web/e2e/messaging/spaces.mjs": "",
		"web/e2e/console/console.test.mjs": "import '../messaging/spaces.mjs'", "web/e2e/core/meetings/meeting.test.mjs": "",
		"web/e2e/core/media/cpu.test.ts": "ctl('sip', 'trunks')",
	} {
		root[name] = &fstest.MapFile{Data: []byte(text)}
	}
	qualify := func(dirs string) (imports []string) {
		for dir := range strings.FieldsSeq(dirs) {
			imports = append(imports, modulePrefix+dir)
		}
		return imports
	}
	var packages []listedPackage
	for _, p := range []struct{ dir, name, imports, testImports, tests string }{
		{"cmd/sotto", "main", "sfu feature/sip feature/messaging", "", ""},
		{"test/lab/tones", "", "test/lab/suite", "", ""},
		{"internal/media/rtp", "", "", "", "-"},
		{"sfu", "", "internal/media/rtp", "", "if testing.Short() {}"},
		{"feature/sip", "", "sfu", "test/lab/tones", "-"},
		{"feature/messaging", "", "", "", "-"},
		{"test/phonetest", "", "", "test/lab/suite", "suite.Require(t, suite.SIP)"},
		{"test/turntest", "", "", "test/lab/suite", `if suite.Selected(suite.TURN) { read("docs/operate/turn.md") }`},
	} {
		listed := listedPackage{ImportPath: modulePrefix + p.dir, Name: p.name, Imports: qualify(p.imports), XTestImports: qualify(p.testImports)}
		if p.tests != "" {
			listed.TestGoFiles = []string{"a_test.go"}
			root[p.dir+"/a_test.go"] = &fstest.MapFile{Data: []byte(p.tests)}
		}
		packages = append(packages, listed)
	}
	return must.Get(newTree(root, packages))(t)
}

func TestFindAffected(t *testing.T) {
	const browsers = "console.test.mjs cpu.test.ts dial.test.mjs meeting.test.mjs"
	example := newExampleTree(t)
	for changed, want := range map[string]string{
		"":                                          "",
		"Makefile":                                  "",
		"docs/operate/turn.md":                      "turntest",
		"sfu/a_test.go":                             "sfu",
		"sfu/testdata/a.bin":                        "sfu",
		"test/lab/tones/a.go":                       "sip",
		"feature/sip/a.go":                          "cpu.test.ts dial.test.mjs phonetest sip",
		"feature/sip/prompts/a.g":                   "cpu.test.ts dial.test.mjs phonetest sip",
		"internal/media/rtp/a.go":                   browsers + " phonetest rtp sfu sip turntest",
		"go.mod":                                    browsers + " messaging phonetest rtp sfu sip turntest",
		"feature/messaging/a.go":                    "console.test.mjs messaging",
		"web/src/pages/messages/a.tsx":              "console.test.mjs",
		"web/src/pages/meeting/telephone/a.tsx":     "cpu.test.ts dial.test.mjs",
		"web/e2e/lab/lab.test.ts":                   "",
		"web/e2e/lab/tones.ts":                      "dial.test.mjs",
		"web/e2e/core/meetings/meeting.test.mjs":    "meeting.test.mjs",
		"web/src/lib/a.test.ts":                     "",
		"web/src/lib/a.ts":                          browsers,
		"web/dist/a.js":                             browsers,
		"web/src/pages/console/a.tsx web/dist/a.js": "console.test.mjs",
	} {
		var got []string
		for name := range example.findAffected(strings.Fields(changed)) {
			if example.units[name] != nil {
				got = append(got, path.Base(name))
			}
		}
		if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(strings.FieldsSeq(want))) {
			t.Errorf("a change to %q affects %q, want %s", changed, got, want)
		}
	}
}

func TestPlanAll(t *testing.T) {
	const all = "browsers,console,sip,turn"
	example := newExampleTree(t)
	for _, c := range []struct{ selection, suites, want string }{
		{"", all, "sfu messaging sip rtp turntest console.test.mjs phonetest dial.test.mjs meeting.test.mjs"},
		{"sip", "sip", "phonetest dial.test.mjs"},
		{"turn,browsers", "turn,browsers", "turntest meeting.test.mjs"},
		{"timing", "timing", "cpu.test.ts meeting.test.mjs"},
	} {
		var got []string
		for _, j := range slices.Concat(must.Get(planAll(example, c.selection))(t)...) {
			if example.units[j.name] == nil {
				continue
			}
			got = append(got, path.Base(j.name))
			if isAlone := c.selection == "timing" || j.name == "web/e2e/core/meetings/meeting.test.mjs"; j.suites != c.suites || (j.slots == alone) != isAlone {
				t.Errorf("SUITE=%s: %+v", c.selection, j)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("SUITE=%s runs %q, want %s", c.selection, got, c.want)
		}
	}
	for _, selection := range []string{"sipp", "sip,", "sip,timing", "soak"} {
		if _, err := planAll(example, selection); err == nil || !strings.Contains(err.Error(), "browsers, console, sip, turn") {
			t.Errorf("SUITE=%s: %v", selection, err)
		}
	}
}

func TestCIRepeatsOnlyPackagesWithLongTests(t *testing.T) {
	jobs := slices.Concat(planCI(newExampleTree(t))...)
	got := jobs[slices.IndexFunc(jobs, func(j job) bool { return j.name == "packages" })].packages
	if want := []string{"./sfu", "./feature/sip"}; !slices.Equal(got, want) {
		t.Errorf("make ci runs %q, want %q", got, want)
	}
}

func TestSelectionInstallsOnlyItsTools(t *testing.T) {
	stages := must.Get(planAll(newExampleTree(t), ""))(t)
	selected := stages.selectJobs(func(j job) bool { return strings.Contains(j.name, "phonetest") || strings.Contains(j.name, "meeting") })
	if got := strings.Join(selected[0][0].command, " "); got != "scripts/deps.sh base browsers sip" || selected.countTestJobs() != 2 {
		t.Errorf("%d jobs after %q", selected.countTestJobs(), got)
	}
	if empty := stages.selectJobs(func(job) bool { return false }); len(empty) > 0 {
		t.Errorf("an empty selection has the jobs %v", empty)
	}
}

// The fixed lists of this package, and suites.mjs, name only what exists.
func TestListsOfRepository(t *testing.T) {
	t.Chdir("../../..")
	repository := must.Get(newTree(os.DirFS("."), nil))(t)
	browserFiles := repository.units
	names := slices.Concat(racePackages, moreRacePackages, toolingPaths, slices.Collect(maps.Keys(browserFiles)))
	for _, j := range slices.Concat(append(planTest(), planCI(repository)...)...) {
		if j.unit != "" && !strings.HasPrefix(j.unit, "make ") {
			names = append(names, j.unit)
		}
	}
	for _, a := range featureAreas {
		for _, dir := range a.dirs {
			names = append(names, path.Join("feature", dir))
		}
	}
	for _, name := range names {
		if _, err := os.Stat(name); err != nil {
			t.Error(err)
		}
	}
}

// A test that runs a feature's command is selected by that feature, wherever it lies.
func TestSelectionInRepository(t *testing.T) {
	t.Chdir("../../..")
	repository := must.Get(newTree(os.DirFS("."), nil))(t)
	for _, c := range []struct {
		feature, test string
		want          bool
	}{
		{"recording", "whiteboard/whiteboard-recording.test.mjs", true},
		{"recording", "recording/dtx.test.mjs", true},
		{"recording", "core/media/codecs.test.mjs", false},
		{"identity", "messaging/files.test.mjs", true},
		{"sip", "console/console-trunks.test.mjs", true},
		{"sip", "messaging/files.test.mjs", false},
		{"meetings", "messaging/files.test.mjs", true},
	} {
		if got := repository.usesAny(repository.units[browserDirectory+c.test], repository.findFeatures(c.feature)); got != c.want {
			t.Errorf("feature/%s selects %s: %v", c.feature, c.test, got)
		}
	}
}
