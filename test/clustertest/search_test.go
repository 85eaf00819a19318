//go:build linux

package clustertest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A client of one node finds its messages through the content process of another.
func TestSearchAcrossNodes(t *testing.T) {
	suite.Require(t, suite.Messaging)
	t.Parallel()
	cluster := startCluster(t, lab.Config{Services: true})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
	newDevice(t, cluster, fetchIdentityRoots(t, cluster, n1), n1).signUp()
	alice := connectMessaging(t, cluster, func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, identitywire.SignIn{Email: accountEmail, Password: accountPassword})
		return err
	}, n2)
	space := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{}))(t)
	if _, err := alice.Search(must.Context(t), messaging.Query{Text: "word"}); !errors.Is(err, messaging.ErrNoConsent) {
		t.Fatalf("got %v, want ErrNoConsent", err)
	}
	officers := []string{filepath.Join(t.TempDir(), "olga"), filepath.Join(t.TempDir(), "otto")}
	for _, file := range officers {
		must.Succeed(t, os.WriteFile(file, []byte(must.Get(n1.Run(must.Context(t), "kms", "officers", "add", filepath.Base(file), "--config", n1.ConfigFile))(t)), 0o600))
	}
	for _, file := range officers {
		must.Get(n1.Run(must.Context(t), "content", "enable", "search", "--officer-file", file, "--config", n1.ConfigFile))(t)
	}
	for want := 1; want <= 2; want++ { // the second message comes after the first scan of the feed
		ctx := must.Context(t)
		must.Get(space.Send(ctx, messaging.Draft{Text: "some words"}))(t)
		must.Succeed(t, must.Poll(ctx, func() error {
			results, err := alice.Search(ctx, messaging.Query{Text: "word"})
			if err == nil && len(results.Hits) != want {
				err = fmt.Errorf("%d hits, want %d", len(results.Hits), want)
			}
			return err
		}))
	}
}
