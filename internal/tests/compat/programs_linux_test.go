package compat

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/lab"
	"github.com/sotto-edge/sotto/internal/lab/compatlist"
	"github.com/sotto-edge/sotto/internal/lab/must"
)

// The commands of the small programs are types that sotto has too, so cli.txt has their subcommands and flags.
func TestCommandsOfSmallPrograms(t *testing.T) {
	command := regexp.MustCompile(`(?m)^  ([a-z][a-z-]*)  `)
	var found []string
	for _, program := range []string{"sotto-edge", "sotto-turn"} {
		for _, parent := range []string{"", "ctl "} {
			help := must.Get(exec.Command(lab.Program(t, program), strings.Fields(parent+"--help")...).Output())(t)
			_, commands, _ := strings.Cut(strings.ReplaceAll(string(help), "\n  "+parent, "\n  "), "Commands:")
			for _, m := range command.FindAllStringSubmatch(commands, -1) {
				found = append(found, program+" "+parent+m[1])
			}
		}
	}
	compatlist.Check(t, "programs.txt", found, nil)
}
