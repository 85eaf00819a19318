//go:build linux

package directorytest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestCommandsListAWholeCompany(t *testing.T) {
	suite.Require(t, suite.Integration)
	l := startLab(t, "")
	for range 2 {
		l.expect(l.ctl("organisations", "set", "--add-mail-domain", "second.example", "--add-mail-domain", "third.example"), "localhost, second.example, third.example")
	}
	if out := l.ctl("organisations", "set", "--remove-mail-domain", "third.example"); strings.Contains(out, "third") {
		t.Errorf("the domain remains:\n%s", out)
	}
	const count = 1001
	rows := []string{"email,name"}
	for i := range count {
		rows = append(rows, fmt.Sprintf("user%d@second.example,User %d", i, i))
	}
	l.ctl("users", "import", l.writeFile(strings.Join(rows, "\n")))
	var listed wire.Users
	l.ctlJSON(&listed, "users", "list", "second.example")
	if shown := strings.Count(l.ctl("users", "list"), "@second.example"); shown != count || len(listed.Users) != count {
		t.Errorf("the table has %d and the JSON %d of %d users", shown, len(listed.Users), count)
	}

	l.ctl("users", "invite", "latest@second.example")
	l.expect(l.ctl("audit", "--limit", "2"), "invit", "continue with --before")
	l.expect(l.ctl("audit", "--limit", "2", "--after", "0"), "OBJECT 1 ", "continue with --after 2")
}
