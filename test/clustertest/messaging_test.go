//go:build linux

package clustertest

import (
	"context"
	"net"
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

func newNodeTransport(cluster *lab.Lab, nodes ...*lab.Node) *http.Transport {
	return &http.Transport{TLSClientConfig: cluster.TLS.Clone(), DialContext: func(ctx context.Context, network, _ string) (conn net.Conn, err error) {
		for _, n := range nodes {
			if conn, err = new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(n.URL, "https://")); err == nil {
				break
			}
		}
		return conn, err
	}}
}

// connectMessaging connects a device to the first of some nodes that accepts.
func connectMessaging(t *testing.T, cluster *lab.Lab, signIn func(context.Context, *identity.Client) error, nodes ...*lab.Node) *messaging.Client {
	transport := newNodeTransport(cluster, nodes...)
	c := must.Get(messaging.Connect(must.Context(t), messaging.Config{URL: cluster.URL, Transport: transport, SignIn: signIn}))(t)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func awaitEvent[E messaging.Event](t *testing.T, w *messaging.Watcher, matches func(E) bool) E {
	t.Helper()
	for ctx := must.Context(t); ; {
		if event, ok := must.Get(w.Next(ctx))(t).(E); ok && matches(event) {
			return event
		}
	}
}

func TestMessagingAcrossNodes(t *testing.T) {
	suite.Require(t, suite.Messaging)
	cluster := startCluster(t, lab.Config{Services: true})
	n1, n2, n3 := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
	var invitation identitywire.Invitation
	admin := newDevice(t, cluster, fetchIdentityRoots(t, cluster, n1), n1).signUp()
	must.Succeed(t, admin.account.Do(must.Context(t), http.MethodPost, "/v1/invitations", identitywire.Invite{Email: "bob@example.org"}, &invitation))
	alice := connectMessaging(t, cluster, func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, identitywire.SignIn{Email: accountEmail, Password: accountPassword})
		return err
	}, n1)
	bob := connectMessaging(t, cluster, func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignUp(ctx, identitywire.SignUp{Email: invitation.Email, Name: "Bob", Password: accountPassword, Code: invitation.Code})
		return err
	}, n2, n3)

	hers, his := must.Get(alice.Watch(must.Context(t), nil))(t), must.Get(bob.Watch(must.Context(t), nil))(t)
	defer hers.Close()
	defer his.Close()
	expectText := func(w *messaging.Watcher, text string) *messaging.Space {
		t.Helper()
		event := awaitEvent(t, w, func(e *messaging.MessageEvent) bool { return e.New })
		if event.Message.Text != text {
			t.Fatalf("got %+v, want %q", event.Message, text)
		}
		return event.Space
	}
	expectPresence := func(state string) {
		awaitEvent(t, hers, func(e *messaging.PresenceEvent) bool { return e.State == state })
	}
	must.Succeed(t, hers.FollowPresence(must.Context(t), bob.Account()))
	expectPresence("active")
	space := must.Get(alice.OpenDirect(must.Context(t), bob.Account()))(t)
	must.Get(space.Send(must.Context(t), messaging.Draft{Text: "from the first node"}))(t)
	expectText(hers, "from the first node")
	must.Get(expectText(his, "from the first node").Send(must.Context(t), messaging.Draft{Text: "from the second node"}))(t)
	expectText(hers, "from the second node")
	expectText(his, "from the second node")

	must.Succeed(t, n2.Kill())
	expectPresence("offline")
	must.Get(space.Send(must.Context(t), messaging.Draft{Text: "while his node is down"}))(t)
	expectText(his, "while his node is down")
	expectPresence("active")
	checkCallAcrossNodes(t, connectCallDevice(t, cluster, alice, n1), connectCallDevice(t, cluster, bob, n3), space.ID())
	checkInvitationAcrossNodes(t, cluster, alice, bob, n1, n3)
}
