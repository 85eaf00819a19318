package compat

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/compatlist"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Most commands of the small programs are types that sotto has too, so cli.txt has their subcommands and flags.
func TestCommandsOfSmallPrograms(t *testing.T) {
	command := regexp.MustCompile(`(?m)^  ([a-z][a-z-]*)  `)
	var found []string
	for _, program := range []string{"sotto-edge", "sotto-turn"} {
		for _, parent := range []string{"", "ctl "} {
			help := must.Get(exec.Command(lab.Program(t, program), strings.Fields(parent+"--help")...).Output())(t)
			commands := strings.ReplaceAll(string(help), "\n  "+parent, "\n  ")
			for _, m := range command.FindAllStringSubmatch(commands, -1) {
				found = append(found, program+" "+parent+m[1])
			}
		}
	}
	for _, own := range []string{"setup start", "setup undo", "test"} { // only sotto-turn has these
		help := must.Get(exec.Command(lab.Program(t, "sotto-turn"), strings.Fields(own+" --help")...).Output())(t)
		for _, m := range regexp.MustCompile(`(?m)^  (?:-\w,| {3}) (--[a-z-]+)`).FindAllSubmatch(help, -1) {
			found = append(found, "sotto-turn "+own+" "+string(m[1]))
		}
	}
	compatlist.Check(t, "programs.txt", found, nil)
}
