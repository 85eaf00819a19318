package accesstest

import (
	"context"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func (l leaverLab) enableUser(name string) *messaging.Client {
	l.t.Helper()
	l.runCtl("users", "enable", l.Email(name))
	return must.Get(l.SignIn(must.Context(l.t), name))(l.t)
}

func (l leaverLab) repairMembers(c *messaging.Client, id string) {
	l.t.Helper()
	must.Get(l.openSpace(c, id).Members().List(must.Context(l.t)))(l.t)
}

// Clients of earlier releases remove a leaver only at the appliance (I10).
func TestRepairCompletesRemovalOfLeaver(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := startLeaverLab(t)
	lee := l.addUser("Lee")
	early, late, again := l.createGroup(l.Admin, lee), l.createGroup(l.Admin, lee), l.createGroup(l.Admin, lee)
	l.runCtl("users", "disable", l.Email("Lee"))
	for _, id := range []string{early, late} {
		l.awaitMembers(id, 1, l.Admin)
		l.expectText(l.runCtl("messaging", "spaces", "list", "--member", l.Email("Lee"), "--member", l.Admin.Account()), id)
		for range 2 {
			must.Succeed(t, l.callAppliance(l.Admin, http.MethodPatch, "/spaces/"+id+"/members", wire.MemberChange{Remove: []string{lee.Account()}}, nil))
		}
	}
	must.Succeed(t, l.openSpace(l.Admin, again).Members().Remove(must.Context(t), lee.Account()))
	l.repairMembers(l.Admin, early)
	lee = l.enableUser("Lee")
	l.repairMembers(l.Admin, late)
	l.awaitMembers(early, 1, l.Admin)
	l.awaitMembers(late, 1, l.Admin)

	// The appliance still reports the departure, but the KMS has a member's later addition.
	must.Get(l.Admin.KMS().Authorize(must.Context(t), must.Get(l.fetchResource(l.Admin, again))(t).URI, kmswire.Participant, lee.Account()))(t)
	l.repairMembers(l.Admin, again)
	l.awaitMembers(again, 1, l.Admin, lee)
}

// Row I10.
func TestActingModeratorReturnsWhileKMSIsSealed(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := startLeaverLab(t)
	names, users := []string{"Bob", "Carol", "Dave"}, map[string]*messaging.Client{}
	for _, name := range names {
		users[name] = l.addUser(name)
	}
	slices.SortFunc(names, func(a, b string) int { return strings.Compare(users[a].Account(), users[b].Account()) })
	lee, lowest, acting, highest := l.addUser("Lee"), users[names[0]], users[names[1]], users[names[2]]
	plain, grown := l.createGroup(lee, acting, highest), l.createGroup(lee, acting, highest)
	l.runCtl("users", "disable", l.Email("Lee"))
	l.awaitMembers(plain, 1, acting, highest)
	must.Succeed(t, l.openSpace(acting, grown).Members().Add(must.Context(t), lowest.Account()))
	l.awaitMembers(grown, 1, acting, lowest, highest)

	must.Get(l.Run(must.Context(t), "kms", "seal", "--config", l.ConfigFile))(t)
	l.runCtl("users", "disable", l.Email(names[1]))
	must.WaitFor(t, "the next acting moderators", func() bool { return !strings.Contains(l.runCtl("messaging", "spaces"), acting.Account()) })
	l.runCtl("users", "enable", l.Email(names[1]))
	must.Succeed(t, l.Stop(), l.Restart(must.Context(t)))
	acting = must.Get(l.SignIn(must.Context(t), names[1]))(t)
	l.awaitMembers(plain, 1, acting, highest)
	l.awaitMembers(grown, 1, acting, lowest, highest)
	l.awaitMembers(grown, 1, l.enableUser("Lee"), acting, lowest, highest)
}

// Row I10.
func TestReturnFollowsContactRules(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := startLeaverLab(t)
	lee, bob := l.addUser("Lee"), l.addUser("Bob")
	separated, open := l.createGroup(l.Admin, lee, bob), l.createGroup(l.Admin, lee)
	l.runCtl("users", "disable", l.Email("Lee"))
	l.awaitMembers(separated, 1, l.Admin, bob)
	l.runCtl("messaging", "rules", "add", "deny", "account:"+lee.Account(), "account:"+bob.Account())
	lee = l.enableUser("Lee")
	l.awaitMembers(open, 1, l.Admin, lee)
	l.repairMembers(l.Admin, separated)
	l.expectCode(l.openSpace(l.Admin, separated).Members().Add(must.Context(t), lee.Account()), wire.CodeForbidden)
	must.Get(l.sendText(bob, separated, "meanwhile"))(t)
	l.expectCode(l.callAppliance(lee, http.MethodGet, "/spaces/"+separated+"/messages", nil, nil), wire.CodeNotFound)

	l.runCtl("messaging", "rules", "add", "--position", "1", "allow", "*", "*")
	l.repairMembers(l.Admin, separated)
	l.awaitMembers(separated, 1, l.Admin, lee, bob)
	l.expectHistory(lee, separated, "left", "meanwhile", "joined")
}

func TestNoticesShareOneKMSRequest(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	l := startLeaverLab(t)
	bob, space := l.addUser("Bob").Account(), l.openSpace(l.Admin, l.createGroup(l.Admin))
	for range 5 {
		must.Succeed(t, space.Members().Add(must.Context(t), bob), space.Members().Remove(must.Context(t), bob))
	}
	operator := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("unix", filepath.Join(l.DataDir, "kms", "ops.sock"))
	}}}
	countRequests := func() int {
		response := must.Get(operator.Get("http://kms/metrics"))(t)
		defer response.Body.Close()
		line := regexp.MustCompile(`(?m)^sotto_kms_requests_total\S* (\d+)`).FindStringSubmatch(string(must.Get(io.ReadAll(response.Body))(t)))
		if line == nil {
			t.Fatalf("the KMS reports no request count: %s", response.Status)
		}
		return must.Get(strconv.Atoi(line[1]))(t)
	}
	must.WaitFor(t, "a page of notices that takes one request", func() bool { // other sessions also count
		before := countRequests()
		notices, _, err := space.History(must.Context(t), messaging.Page{})
		return err == nil && len(notices) == 10 && countRequests() == before+1
	})
}
