//go:build linux

package messagingtest

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestGroupCommands(t *testing.T) {
	suite.Require(t, suite.Messaging)
	t.Parallel()
	lab := messaginglab.Start(t, "")
	groups := func(args ...string) string {
		return must.Get(lab.Run(must.Context(t), append([]string{"ctl", "--config", lab.ConfigFile, "groups"}, args...)...))(t)
	}
	id, email := strings.TrimSpace(groups("create", "営業")), messaginglab.Email("Admin")
	groups("add", "営業", email)
	if out := groups("members", id); !strings.Contains(out, email) {
		t.Errorf("members:\n%s", out)
	}
	groups("remove", id, email)
	if out := strings.Join(strings.Fields(groups()), " "); !strings.HasSuffix(out, id+` "営業" 0`) {
		t.Errorf("list: %s", out)
	}
	if groups("delete", id); strings.Contains(groups(), id) {
		t.Error("the group is still listed")
	}
}
