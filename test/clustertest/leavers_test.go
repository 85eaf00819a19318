//go:build linux

package clustertest

import (
	"context"
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Row I10: every node applies a departure, but the space gets one notice and one new key.
func TestLeaverLeavesOnceInACluster(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	cluster := startCluster(t, lab.Config{Services: true, Nodes: 2})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	must.Succeed(t, lab.WaitForServices(must.Context(t), n1), lab.WaitForServices(must.Context(t), n2))
	var invitation identitywire.Invitation
	admin := newDevice(t, cluster, fetchIdentityRoots(t, cluster, n1), n1).signUp()
	must.Succeed(t, admin.account.Do(must.Context(t), http.MethodPost, "/v1/invitations", identitywire.Invite{Email: "lee@example.org"}, &invitation))
	alice := connectMessaging(t, cluster, func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, identitywire.SignIn{Email: accountEmail, Password: accountPassword})
		return err
	}, n2)
	lee := connectMessaging(t, cluster, func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignUp(ctx, identitywire.SignUp{Email: invitation.Email, Name: "Lee", Password: accountPassword, Code: invitation.Code})
		return err
	}, n1)
	id := must.Get(lee.CreateGroup(must.Context(t), messaging.Group{Members: []string{alice.Account()}, Moderated: true}))(t).ID()
	space := must.Get(alice.Space(must.Context(t), id))(t)
	for i, command := range []string{"disable", "enable"} {
		ctl(t, n1, "users", command, invitation.Email)
		var info messaging.SpaceInfo
		must.WaitFor(t, "the change of members", func() bool {
			info = must.Get(space.Info(must.Context(t)))(t)
			return info.Members == i+1
		})
		uri, _ := kmswire.ParseURI(info.Resource)
		resource := must.Get(alice.KMS().Resource(must.Context(t), uri))(t)
		if info.Sequence != int64(i+1) || info.Moderator != (command == "disable") || len(resource.Keys) != 2 || len(resource.Authorizations) != i+1 {
			t.Errorf("after %s: %+v, %+v", command, info, resource)
		}
	}
}
