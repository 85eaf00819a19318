//go:build linux

package clustertest

import (
	"context"
	"fmt"
	"net/url"
	"os/exec"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A sender that missed the acknowledgment of one MX repeats the mail at the next.
func TestIncomingMailIsPostedOnceAcrossNodes(t *testing.T) {
	suite.Require(t, suite.Services)
	suite.RequireTool(t, "swaks")
	t.Parallel()
	cluster := startCluster(t, lab.Config{Nodes: 2, Services: true, TOML: "messaging.inbound_smtp_listen = ':25'"})
	n1 := cluster.Nodes[0]
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
	approve := appointOfficers(t, n1)
	approve(n1, "kms", "settings", "set", "mail", "domain=spaces.example.org")
	approve(n1, "kms", "consent", "mail", "on")
	newDevice(t, cluster, fetchIdentityRoots(t, cluster, n1), n1).signUp()
	alice := connectMessaging(t, cluster, func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, identitywire.SignIn{Email: accountEmail, Password: accountPassword})
		return err
	}, n1)
	space := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{}))(t)
	inbox := must.Get(space.MailAddresses().Create(must.Context(t), "Inbox", []string{"*"}))(t)
	sequences := map[int64]bool{}
	for _, n := range cluster.Nodes {
		must.Eventually(t, func() error {
			out, err := exec.CommandContext(t.Context(), "swaks", "--server", must.Get(url.Parse(n.URL))(t).Hostname(), "--tls", "--helo", "client.example",
				"--from", "ann@example.org", "--to", inbox.Address, "--data", `From: ann@example.org\nMessage-ID: <1@example.org>\n\nonce`).CombinedOutput()
			if err != nil {
				return fmt.Errorf("%w: %s", err, out)
			}
			return nil
		})
		messages, _, err := space.History(must.Context(t), messaging.Page{Limit: 1})
		must.Succeed(t, err)
		if sequences[messages[0].Sequence] = true; messages[0].Text != "once" || len(sequences) != 1 {
			t.Errorf("through %s: %+v", n.URL, messages)
		}
	}
}
