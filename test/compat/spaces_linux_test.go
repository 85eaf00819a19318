package compat

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestReleasedGoClientInLargeSpace(t *testing.T) {
	suite.Require(t, suite.Compat)
	const staff = 1500
	client, binary := lastRelease.buildClient(t), currentBinary(t)
	l := must.Get(messaginglab.Launch(must.Context(t), binary, ""))(t)
	defer func() { must.Succeed(t, l.Close()) }()
	must.Get(l.SignUp(must.Context(t), "Bob"))(t)
	rows := []byte("email,name,groups\n")
	for i := range staff {
		rows = fmt.Appendf(rows, "%s,Staff %d,Staff\n", l.Email(fmt.Sprint("staff", i)), i)
	}
	must.Get(l.Ctl(must.Context(t), "users", "import", lab.WriteFile(t, "staff.csv", string(rows))))(t)
	must.Get(l.Ctl(must.Context(t), "groups", "add", "Staff", l.Email("Bob")))(t)
	space := must.Get(l.Admin.CreateGroup(must.Context(t), messaging.Group{}))(t)
	must.Succeed(t, space.Members().FollowGroup(must.Context(t), "Staff"))
	must.Get(space.Send(must.Context(t), messaging.Draft{Text: "welcome"}))(t)

	run(t, client, "use-large-space", l.URL, l.Email("Bob"), messaginglab.Password, space.ID(), strconv.Itoa(staff+2))
	history, _, err := space.History(must.Context(t), messaging.Page{Limit: 2})
	if err != nil || !slices.ContainsFunc(history, func(m messaging.Message) bool { return m.Text == "thanks" }) {
		t.Errorf("history %+v: %v", history, err)
	}
	if members := must.Get(space.Info(must.Context(t)))(t).Members; members != staff+1 {
		t.Errorf("%d members, want %d", members, staff+1)
	}
}
