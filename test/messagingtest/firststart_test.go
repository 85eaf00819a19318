//go:build linux

package messagingtest

import (
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestFirstStartPrintsOneBlock(t *testing.T) {
	suite.Require(t, suite.Identity)
	l := messaginglab.Start(t, "")
	must.WaitFor(t, "the delayed log", func() bool { return strings.Contains(l.Log(), "msg=serving") })
	block := regexp.MustCompile(`(?s)\n  Sotto .*?Press Ctrl-C to stop`).FindString(l.Log())
	steps := regexp.MustCompile(`\n  Console +https://\S+/console/\n  Accounts .*organisations list.*\n  Officers .*kms setup-code`)
	if !steps.MatchString(block) || strings.Contains(block, "level=") {
		t.Errorf("want the console and the commands for the two codes, without log lines between them:\n%s", l.Log())
	}
	t.Log(block)
}
