package accesstest

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Row I10.
func TestActingModeratorCreatesNoPermanentOne(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := startLeaverLab(t)
	erin, users := l.addUser("Erin"), []*messaging.Client{l.Admin, l.addUser("Bob"), l.addUser("Carol")}
	slices.SortFunc(users, func(a, b *messaging.Client) int { return strings.Compare(a.Account(), b.Account()) })
	acting, next, last := users[0], users[1], users[2]
	appointed, left := l.createGroup(erin, acting, next), l.createGroup(erin, acting, last, next)
	l.runCtl("users", "disable", l.Email("Erin"))
	l.awaitMembers(appointed, 1, acting, next)

	l.expectText(l.openSpace(acting, appointed).Members().Promote(must.Context(t), next.Account()), "an acting moderator cannot appoint")
	var routed wire.Members
	path := "/spaces/" + appointed + "/members"
	must.Succeed(t, l.callAppliance(acting, http.MethodGet, path, nil, &routed))
	for _, epoch := range []int64{0, routed.Epoch} { // a change and a repair
		promotion := wire.MemberChange{Epoch: epoch, Add: []wire.Member{{Account: next.Account(), Role: wire.Moderator}}}
		l.expectCode(l.callAppliance(acting, http.MethodPatch, path, promotion, nil), wire.CodeForbidden)
	}
	l.awaitMembers(appointed, 1, acting, next)
	l.runCtl("messaging", "spaces", "appoint", appointed, next.Account())
	l.awaitMembers(appointed, 1, next, acting)

	must.Succeed(t, l.openSpace(acting, left).Members().Remove(must.Context(t), acting.Account()))
	l.awaitMembers(left, 1, next, last)
	erin = l.enableUser("Erin")
	l.awaitMembers(left, 1, erin, next, last)
	l.awaitMembers(appointed, 2, erin, next, acting)
}
