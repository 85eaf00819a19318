//go:build linux

package clustertest

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestNodesApplyAGroupOnce(t *testing.T) {
	suite.Require(t, suite.Integration)
	cluster := startCluster(t, lab.Config{Services: true})
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
	ctx, first := must.Context(t), cluster.Nodes[0]
	var invitation identitywire.Invitation
	var group identitywire.Group
	admin := newDevice(t, cluster, fetchIdentityRoots(t, cluster, first), first).signUp().account
	must.Succeed(t, admin.Do(ctx, http.MethodPost, "/v1/invitations", identitywire.Invite{Email: "bob@example.org"}, &invitation))
	must.Succeed(t, admin.Do(ctx, http.MethodPost, "/v1/groups", identitywire.NewGroup{Name: "Sales"}, &group))
	alice := connectMessaging(t, cluster, func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, identitywire.SignIn{Email: accountEmail, Password: accountPassword})
		return err
	}, first)
	bob := connectMessaging(t, cluster, func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignUp(ctx, identitywire.SignUp{Email: invitation.Email, Name: "Bob", Password: accountPassword, Code: invitation.Code})
		return err
	}, cluster.Nodes[1])
	events := must.Get(bob.Watch(ctx, nil))(t)
	defer events.Close()
	space := must.Get(alice.CreateGroup(ctx, messaging.Group{Title: "Deals"}))(t)
	must.Succeed(t, space.Members().FollowGroup(ctx, group.ID))

	user, _, _ := strings.Cut(bob.Account(), "@")
	membership := "/v1/groups/" + group.ID + "/members/" + user
	must.Succeed(t, admin.Do(ctx, http.MethodPut, membership, nil, nil))
	his := awaitEvent(t, events, func(e *messaging.MessageEvent) bool { return e.Message.Kind == messaging.Joined }).Space
	ctx = must.Context(t)
	if info := must.Get(his.Info(ctx))(t); info.Title != "Deals" || len(must.Get(his.Members().ListPage(ctx, 0))(t)) != 2 {
		t.Errorf("the joiner sees %+v", info)
	}
	must.Succeed(t, admin.Do(ctx, http.MethodDelete, membership, nil, nil))
	awaitEvent(t, events, func(e *messaging.SpaceEvent) bool { return e.Left })
	if info := must.Get(space.Info(ctx))(t); info.Sequence != 2 || len(must.Get(space.Members().ListPage(ctx, 0))(t)) != 1 {
		t.Errorf("after a join and a departure: %+v", info)
	}
}
