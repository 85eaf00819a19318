//go:build linux

package clustertest

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/dirlock"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func describeTree(t *testing.T, dir string) (text string) {
	must.Succeed(t, filepath.Walk(dir, func(name string, info fs.FileInfo, err error) error {
		if err == nil {
			text += fmt.Sprintln(name, info.Size(), info.ModTime())
		}
		return err
	}))
	return text
}

// The trial copy of a cluster serves its messages and files without its database, bucket, destination or network.
func TestTrialCopy(t *testing.T) {
	suite.Require(t, suite.Cluster)
	suite.RequireRoot(t)
	t.Parallel()
	to, parent := lab.TempDir(t), lab.TempDir(t)
	must.Succeed(t, os.Chmod(to, 0o711), os.Chmod(parent, 0o711))
	key, keyFile := appliancelab.NewBackupKey(t)
	bucket := s3test.Start(t).URL
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{Nodes: 1, Services: true, Manual: true, TOML: fmt.Sprintf(
		"backup = {keys = [%q], to = [%q]}\nmessaging = {files_bucket = %q, files_credentials = %q}\nsip.enabled = true", key.Recipient(), to, bucket, s3test.Credentials)})
	n := cluster.Nodes[0]
	forwardLoopback(t, n, bucket)
	must.Succeed(t, cluster.Form(must.Context(t)), lab.WaitForServices(must.Context(t), n))
	newDevice(t, cluster, fetchIdentityRoots(t, cluster, n), n).signUp()
	space, file := must.Get(connectFirstAccount(t, cluster, n).CreateGroup(must.Context(t), messaging.Group{Title: "Plans"}))(t), messaging.NewFile("note", 4)
	must.Succeed(t, space.Upload(must.Context(t), &file, strings.NewReader("file"), nil))
	must.Get(space.Send(must.Context(t), messaging.Draft{Text: "kept", Files: []messaging.File{file}}))(t)
	kit := lab.WriteFile(t, "kit", must.Get(n.Run(must.Context(t), "recovery-kit", "--key-file", keyFile, "--config", n.ConfigFile))(t))
	must.Get(n.Run(must.Context(t), "backup", "--config", n.ConfigFile))(t)
	must.Succeed(t, n.Stop())
	cluster.Database.Stop()
	before, dir := describeTree(t, to), filepath.Join(parent, "copy")

	expect := func(succeeds bool, text string, args ...string) string {
		t.Helper()
		out, err := lab.RunCombined(t, args...)
		if succeeds != (err == nil) || !strings.Contains(out, text) {
			t.Fatalf("%q: %v, want %q:\n%s", args, err, text, out)
		}
		return out
	}
	config := filepath.Join(dir, "trial.toml")
	expect(false, "is in use", "restore", "--trial", "--kit", kit, "--data", n.DataDir)
	out := expect(true, "sotto serve --config "+config, "restore", "--trial", "--kit", kit, "--data", dir)
	expect(false, "store.database", "serve", "--config", n.ConfigFile, "--data", dir)
	expect(false, "belongs to a trial copy", "identity", "serve", "--domain", "localhost", "--data", dir+"/identity")

	server := lab.StartProcess(t, nil, lab.Command(t, "serve", "--config", config))
	var client *messaging.Client
	must.Eventually(t, func() (err error) {
		client, err = messaging.Connect(must.Context(t), messaging.Config{
			URL: regexp.MustCompile(`https://localhost:\d+`).FindString(out), Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
			SignIn: func(ctx context.Context, c *identity.Client) error {
				_, err := c.SignIn(ctx, identitywire.SignIn{Email: accountEmail, Password: accountPassword})
				return err
			},
		})
		return err
	})
	defer client.Close()
	copied := must.Get(client.Space(must.Context(t), space.ID()))(t)
	messages, _, err := copied.History(must.Context(t), messaging.Page{})
	must.Succeed(t, err)
	if last := messages[len(messages)-1]; last.Text != "kept" || string(must.Get(io.ReadAll(copied.OpenFile(must.Context(t), last.Files[0])))(t)) != "file" {
		t.Errorf("the copy has %+v", messages)
	}
	must.Get(copied.Send(must.Context(t), messaging.Draft{Text: "only in the copy"}))(t)
	expect(true, accountEmail, "ctl", "--config", config, "users", "list")
	expect(false, "", "backup", "--config", config)

	instance, _ := dirlock.ReadInstance(dir)
	namespace := fmt.Sprintf("/proc/%d/", instance.PID)
	if routes := string(must.Get(os.ReadFile(namespace + "net/route"))(t)); strings.Count(routes, "\n") > 1 ||
		must.Get(os.Readlink(namespace+"ns/net"))(t) == must.Get(os.Readlink(fmt.Sprintf("/proc/%d/ns/net", server.PID())))(t) {
		t.Errorf("the copy has a network:\n%s", routes)
	}
	must.Succeed(t, server.Stop())
	if _, running := dirlock.ReadInstance(dir); running || strings.Contains(server.Output(), "went back") {
		t.Errorf("running: %t:\n%s", running, server.Output())
	}
	if after := describeTree(t, to); after != before {
		t.Errorf("the destination has changed from\n%s\nto\n%s", before, after)
	}
}
