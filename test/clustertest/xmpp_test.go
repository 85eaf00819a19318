//go:build linux

package clustertest

import (
	"context"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/prosodytest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Row P8. One node is connected to the XMPP server, and the other takes over.
func TestXMPPGatewaySurvivesPowerLoss(t *testing.T) {
	suite.Require(t, suite.Services)
	needNamespaces(t)
	log := checkXMPPFailover(t, func(server *prosodytest.Server) []string { return server.ListSettings(true) })
	if !strings.Contains(log, "Replaced by a new connection") {
		t.Errorf("the first connection ended before the second began:\n%s", log)
	}
}

// The manual's proxy is for servers that never replace a component's connection.
func TestProxyDisconnectsFailedXMPPGateway(t *testing.T) {
	suite.Require(t, suite.Services)
	needNamespaces(t)
	_, config, _ := strings.Cut(string(must.Get(os.ReadFile("../../docs/operate/xmpp.md"))(t)), "```haproxy\n")
	config, _, _ = strings.Cut(config, "```")
	log := checkXMPPFailover(t, func(server *prosodytest.Server) []string { return server.StartProxy(config) })
	if strings.Contains(log, "Replaced by a new connection") {
		t.Errorf("the first connection outlasted its lease:\n%s", log)
	}
}

// checkXMPPFailover returns the server's log.
func checkXMPPFailover(t *testing.T, listSettings func(*prosodytest.Server) []string) string {
	cluster := startCluster(t, lab.Config{Nodes: 2, Services: true})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	must.Succeed(t, lab.WaitForServices(must.Context(t), n1), lab.WaitForServices(must.Context(t), n2))
	newDevice(t, cluster, fetchIdentityRoots(t, cluster, n1), n1).signUp()
	alice := connectMessaging(t, cluster, func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, identitywire.SignIn{Email: accountEmail, Password: accountPassword})
		return err
	}, n2)
	server := prosodytest.Start(t, netns.Address.String())
	bob, approve := server.SignIn(prosodytest.Bob), appointOfficers(t, n1)
	must.Get(n1.Ctl(must.Context(t), "messaging", "settings", "set", "contacts", "external=xmpp.invalid"))(t)
	approve(n1, append([]string{"kms", "settings", "set", "xmpp", "mail-domain=unused.example"}, listSettings(server)...)...)
	approve(n1, "content", "enable", "xmpp")
	server.AwaitOutput(t, "successfully authenticated")
	approve(n2, "content", "enable", "xmpp")
	must.WaitFor(t, "the second gateway", func() bool { return strings.Contains(n2.Log(), "service state changed") })

	address := strings.Replace(accountEmail, "@", `\40`, 1) + "@" + prosodytest.Domain
	watcher := must.Get(alice.Watch(t.Context(), nil))(t)
	defer watcher.Close()
	bob.Call("send_presence_subscription", address)
	bob.SendChat(address, "hello")
	first := awaitEvent(t, watcher, func(e *messaging.MessageEvent) bool { return e.Message.Text == "hello" }).Message
	space := must.Get(alice.Space(t.Context(), first.Space))(t)
	share := must.Get(http.NewRequestWithContext(t.Context(), http.MethodPut, cluster.URL+wire.BasePath+"/xmpp/contacts/"+first.Sender, strings.NewReader(`{"blocked": false, "shared": true}`)))(t)
	must.Succeed(t, must.Get(alice.Identity().Appliance(newNodeTransport(cluster, n2)).RoundTrip(share))(t).Body.Close())
	bob.Expect("<presence", address+"/sotto")
	awaitEvent(t, watcher, func(e *messaging.PresenceEvent) bool { return e.Account == first.Sender && e.State == wire.Active })
	must.Get(space.Send(must.Context(t), messaging.Draft{Text: "text before"}))(t)
	bob.Expect("text before")
	must.WaitFor(t, "the acknowledgment", func() bool { return must.Get(n1.Metrics(t.Context()))(t).Sum("sotto_messaging_xmpp_sent_total") == 1 })

	must.Succeed(t, n1.PowerOff())
	must.Get(space.Send(must.Context(t), messaging.Draft{Text: "text after"}))(t)
	bob.Expect("text after")
	bob.SendChat(address, "again")
	awaitEvent(t, watcher, func(e *messaging.MessageEvent) bool { return e.Message.Text == "again" })
	if got := []int{strings.Count(bob.Output(), "<body>text"), strings.Count(server.Output(), "successfully authenticated")}; !slices.Equal(got, []int{2, 2}) {
		t.Errorf("got %d messages and %d connections, want two of each", got[0], got[1])
	}
	return server.Output()
}
