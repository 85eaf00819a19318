//go:build linux

package clustertest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/admin"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// One URL works at the inbound service of each node, and the last service is a single point of failure.
func TestIncomingWebhookAcrossNodes(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	cluster := startCluster(t, lab.Config{Nodes: 2, Services: true, TOML: "messaging.inbound_listen = ':8448'"})
	n1 := cluster.Nodes[0]
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
	newDevice(t, cluster, fetchIdentityRoots(t, cluster, n1), n1).signUp()
	alice := connectMessaging(t, cluster, func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, identitywire.SignIn{Email: accountEmail, Password: accountPassword})
		return err
	}, n1)
	space := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{}))(t)
	hook := must.Get(space.IncomingWebhooks().Create(must.Context(t), "Alerts"))(t)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: cluster.TLS.Clone(), DisableKeepAlives: true}}
	for _, n := range cluster.Nodes {
		target := must.Get(url.Parse(hook.URL))(t)
		target.Host = must.Get(url.Parse(n.URL))(t).Hostname() + ":" + target.Port()
		must.Eventually(t, func() error {
			response, err := client.Post(target.String(), "application/json", strings.NewReader(`{"text": "`+target.Host+`"}`))
			if err != nil {
				return err
			}
			if _ = response.Body.Close(); response.StatusCode != http.StatusOK {
				return errors.New(response.Status)
			}
			return nil
		})
		messages, _, err := space.History(must.Context(t), messaging.Page{Limit: 1})
		if err != nil || len(messages) != 1 || messages[0].Text != target.Host || messages[0].Webhook == nil {
			t.Errorf("through %s: %+v, %v", target.Host, messages, err)
		}
	}
	awaitInboundFinding(t, n1, "")
	must.Succeed(t, cluster.Nodes[1].Stop())
	awaitInboundFinding(t, n1, "the webhook service works only on node n1")
}

func awaitInboundFinding(t *testing.T, n *lab.Node, want string) {
	t.Helper()
	must.Eventually(t, func() error {
		var status admin.ClusterStatus
		err, found := n.Admin(t.Context(), http.MethodGet, "/cluster", nil, &status), ""
		for _, f := range status.SinglePoints {
			if f.Kind == "inbound" {
				found = f.Found
			}
		}
		if err == nil && found != want {
			return fmt.Errorf("found %q, want %q", found, want)
		}
		return err
	})
}
