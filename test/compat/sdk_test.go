package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/compatlist"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var (
	reexport      = regexp.MustCompile(`(?m)^export (type )?\{ (.*) \} from '(.*)';$`)
	docComment    = regexp.MustCompile(`(?s)/\*\*.*?\*/`)
	member        = regexp.MustCompile(`(?m)^    (?:(?:static|readonly|get|set) )*(\w+)\??[:(<]`)
	stringMembers = regexp.MustCompile(`['"]([^'"]*)['"]`)
)

// TestSDKNames checks the exports of the TypeScript SDK, their public members and the values of
// their string unions. It reads the declaration files that the compiler emits.
func TestSDKNames(t *testing.T) {
	sources(t)
	node, tsc := suite.RequireTool(t, "node"), suite.RequireTool(t, "tsc")
	t.Parallel()
	generator := filepath.Join(*tree, "web", "scripts", "openapi-types.mjs")
	if _, err := os.Stat(generator); err == nil { // -tree may name a release without it
		run(t, node, generator)
	}
	out := t.TempDir()
	run(t, tsc, "-p", filepath.Join(*tree, "web", "sdk", "tsconfig.types.json"), "--outDir", out)
	var current []string
	entries := readFile(t, out, "sdk", "src", "index.d.ts")
	if _, err := os.Stat(filepath.Join(*tree, "web", "sdk", "src", "server.ts")); err == nil {
		entries += readFile(t, out, "sdk", "src", "server.d.ts")
	}
	for line := range strings.SplitSeq(entries, "\n") {
		m := reexport.FindStringSubmatch(line)
		if m == nil {
			if strings.HasPrefix(line, "export") {
				t.Errorf("web/sdk/src/index.ts may only re-export by name: %s", line)
			}
			continue
		}
		readFile(t, *tree, "web", "sdk", "src", m[3]+".ts") // for the test cache
		module := docComment.ReplaceAllString(readFile(t, out, "sdk", "src", m[3]+".d.ts"), "")
		for name := range strings.SplitSeq(m[2], ", ") {
			local, exported, renamed := strings.Cut(name, " as ")
			if !renamed {
				exported = local
			}
			current = append(current, exported)
			if m[1] == "" {
				current = append(current, exported+" at run time")
			}
			// A declaration continues over the lines that are empty, are indented or close a brace.
			declaration := regexp.MustCompile(`(?m)^export (?:declare )?\w+ ` + local + `\b.*\n(?:[ }].*\n|\n)*`).FindString(module)
			if declaration == "" {
				t.Errorf("%s does not declare %s", m[3], local)
			}
			for _, field := range member.FindAllStringSubmatch(declaration, -1) {
				current = append(current, exported+"."+field[1])
			}
			if !strings.Contains(declaration, "{") {
				for _, value := range stringMembers.FindAllStringSubmatch(declaration, -1) {
					current = append(current, exported+" = '"+value[1]+"'")
				}
			}
		}
	}
	readFile(t, *tree, "web", "sdk", "src", "index.ts") // for the test cache
	compatlist.Check(t, "sdk.txt", current, nil)
}
