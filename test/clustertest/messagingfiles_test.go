//go:build linux

package clustertest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// openSpaceOnCluster returns a space of a client that prefers the second node. The nodes share one
// network namespace, so that they reach an S3 service on loopback.
func openSpaceOnCluster(t *testing.T, toml string) (*lab.Lab, *messaging.Space) {
	cluster := startLoopbackCluster(t, lab.Config{Nodes: 3, Services: true, TOML: toml})
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(must.Context(t), n))
	}
	newDevice(t, cluster, fetchIdentityRoots(t, cluster, cluster.Nodes[0]), cluster.Nodes[0]).signUp()
	c := connectMessaging(t, cluster, func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, identitywire.SignIn{Email: accountEmail, Password: accountPassword})
		return err
	}, cluster.Nodes[1:]...)
	return cluster, must.Get(c.CreateGroup(must.Context(t), messaging.Group{Title: "Files"}))(t)
}

func TestClusterWithoutBucketRefusesFiles(t *testing.T) {
	suite.Require(t, suite.Messaging)
	t.Parallel()
	cluster, space := openSpaceOnCluster(t, "")
	node := cluster.Nodes[0]
	if out, err := node.Run(must.Context(t), "doctor", "--config", node.ConfigFile); !strings.Contains(out, "set messaging.files_bucket") {
		t.Errorf("doctor does not warn: %v\n%s", err, out)
	}
	file := messaging.NewFile("note", 4)
	err := space.Upload(must.Context(t), &file, strings.NewReader("note"), nil)
	if refusal, ok := errors.AsType[*messaging.Error](err); !ok || refusal.Code != wire.CodeNoFileStorage || !strings.Contains(refusal.Detail, "messaging.files_bucket") {
		t.Errorf("got %v", err)
	}
}

func TestUploadContinuesOnAnotherNode(t *testing.T) {
	suite.Require(t, suite.Messaging)
	cluster, space := openSpaceOnCluster(t, fmt.Sprintf("[messaging]\nfiles_bucket = %q\nfiles_credentials = %q\n", s3test.Start(t).URL, s3test.Credentials))
	content := bytes.Repeat([]byte("chunked"), wire.ChunkBytes/4)
	file := messaging.NewFile("large", int64(len(content)))
	must.Succeed(t, space.Upload(must.Context(t), &file, bytes.NewReader(content), func(stored int64) {
		if stored == wire.ChunkBytes {
			must.Succeed(t, cluster.Nodes[1].Kill())
		}
	}))
	must.Get(space.Send(must.Context(t), messaging.Draft{Files: []messaging.File{file}}))(t)
	if got := must.Get(io.ReadAll(space.OpenFile(must.Context(t), file)))(t); !bytes.Equal(got, content) {
		t.Errorf("got %d bytes that differ", len(got))
	}
}
