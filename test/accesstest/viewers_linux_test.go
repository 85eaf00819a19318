package accesstest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The policy is set through one node, and the meetings run on the other.
func TestPolicyCoversViewers(t *testing.T) {
	suite.Require(t, suite.Access)
	s := startGrantCluster(t).beginScenario(t, "host")
	user := s.far.public.withAccount(s.user)
	created := user.create("/api/v1/meetings", "{}")
	meeting := s.startMeeting(created.Room, false)
	watchPath, body := "/api/v1/meetings/"+created.Room+"/watch-token", fmt.Sprintf(`{"hostToken":%q}`, created.HostToken)
	awaitRefusal := func(want bool, caller grantCaller, path string) {
		t.Helper()
		must.WaitFor(t, fmt.Sprintf("%s refused: %t", path, want), func() bool {
			status, _ := caller.send(http.MethodPost, path, body)
			return (status == http.StatusForbidden) == want
		})
	}
	ofHost, ofOperator := presentByOffer(s, "whep", created.Room, user.create(watchPath, "%s", body).Token), issueStreamToken("watch", "whep")(s)
	s.awaitAcceptance(true, ofHost, ofOperator)

	s.runCtl("policy", "set", "--no-guests")
	meeting.host.expect("left", "")
	awaitRefusal(true, user, watchPath)
	if _, err := ofHost.present(); !strings.Contains(fmt.Sprint(err), "no viewers") {
		t.Errorf("an earlier viewer token: %v", err)
	}
	s.awaitAcceptance(true, ofOperator)
	s.runCtl("policy", "set", "--guests")
	awaitRefusal(false, user, watchPath)

	s.runCtl("features", "set", "broadcasts=off")
	for _, state := range []string{"inherit", "on"} {
		s.runCtl("features", "set", "--user", s.account, "broadcasts="+state)
		for _, path := range []string{watchPath, "/api/v1/stream/start"} {
			awaitRefusal(true, s.far.public, path) // signing out does not evade the switch
			awaitRefusal(state != "on", user, path)
		}
	}
}

func TestPolicyEndsGuestsJoinTokens(t *testing.T) {
	suite.Require(t, suite.Access)
	a := appliancelab.Start(t, lab.Config{Services: true})
	defer a.SignUpAdministrator(t).Close()
	l := ownerLab{t, a.URL, a.Node, []appliancelab.Client{a.Client}}
	ann, guest := l.addUser("ann"), l.newGuest()
	room := ann.api.create("/meetings", "").Room
	ofGuest, ofAccount := guest.requestToken(room, ""), ann.requestToken(room, "")
	var ofOperator grantReply
	must.Succeed(t, a.Node.Admin(must.Context(t), http.MethodPost, "/conferences/"+room+"/tokens", struct{}{}, &ofOperator))

	l.runCtl("policy", "set", "--no-guests")
	guest.awaitTokenStatus(room, http.StatusUnauthorized)
	l.visitRoom(room).joinWith("does not allow guests", ofGuest, "")
	l.visitRoom(room).joinWith("join.ok", ofAccount, "")
	l.visitRoom(room).joinWith("join.ok", ofOperator.Token, "")
}
