package killtest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const (
	full  = "sotto"
	edge  = "sotto-edge"
	relay = "sotto-turn"
)

// installation is a stopped or running node, and what it has acknowledged.
type installation struct {
	*lab.Node
	program  string
	root     string // holds all files that the program uses
	database *lab.Database
	acknowledged
}

// acknowledged is data that must survive.
type acknowledged struct {
	adminToken      string
	rooms           []string // that require encryption; their IDs depend on the seed
	email, password string   // of an account
	messages        []string // that it can decrypt
}

func newInstallation(t *testing.T, program string, postgres bool) *installation {
	l := lab.Start(t, lab.Config{Manual: true, Binary: lab.Program(t, program), Services: program == full, Postgres: postgres})
	in := &installation{program: program, root: l.Dir, database: l.Database}
	node := lab.NodeConfig{TOML: "media = {shards = 1, kernel_fan_out = false}\nstore.database = ''", Env: []string{formatTempVariable(l.Dir)}}
	if program == relay {
		node.TOML, node.Args = "", []string{"--admin"}
	}
	// The lab's own node is replaced, because the environment depends on the lab's directory.
	must.Succeed(t, os.Remove(l.Nodes[0].ConfigFile), os.Mkdir(in.locate("tmp"), 0o700), os.Chmod(in.locate("tmp"), 0o777|fs.ModeSticky))
	in.Node = must.Get(l.AddNode(node))(t)
	return in
}

func (in *installation) locate(name string) string { return filepath.Join(in.root, name) }

func runTool(t *testing.T, name string, args ...string) {
	t.Helper()
	if code, stdout, stderr := lab.RunCommand(t, nil, exec.Command(name, args...)); code != 0 {
		t.Fatalf("%s %q: %s%s", name, args, stdout, stderr)
	}
}

// copyFiles copies the contents of a directory with their owners, and the directory's mode.
func copyFiles(t *testing.T, from, to string) { runTool(t, "cp", "--archive", from+"/.", to) }

// reset puts the saved files back, and returns a copy of the installation for one run.
func (in installation) reset(t *testing.T, saved string) *installation {
	for _, entry := range must.Get(os.ReadDir(in.root))(t) {
		must.Succeed(t, os.RemoveAll(in.locate(entry.Name())))
	}
	copyFiles(t, saved, in.root)
	in.rooms, in.messages = slices.Clone(in.rooms), slices.Clone(in.messages)
	t.Cleanup(func() {
		must.Succeed(t, in.Stop())
		lab.LogIfFailed(t, "the recovery", in.Log())
	})
	return &in
}

// run runs a command of the program with the node's configuration.
func (in *installation) run(t *testing.T, args ...string) error {
	_, err := in.Run(must.Context(t), append(args, "--config", in.ConfigFile)...)
	return err
}

// trace is run with a tracer.
func (in *installation) trace(t *testing.T, tr *tracer, args ...string) {
	tr.start(t, slices.Concat([]string{in.Binary}, args, []string{"--config", in.ConfigFile})...)
	tr.wait(t)
}

// serve runs the server with a tracer until it is ready and work has returned, and then shuts it down.
func (in *installation) serve(t *testing.T, tr *tracer, work func(context.Context) error) {
	line := []string{in.Binary, "serve", "--config", in.ConfigFile}
	if in.program == relay {
		line = append(line, "--admin")
	}
	tr.start(t, line...)
	ctx, cancel := context.WithCancel(must.Context(t))
	defer cancel()
	go func() {
		<-tr.done
		cancel()
	}()
	err := in.awaitReady(ctx)
	if err == nil && work != nil {
		err = work(ctx)
	}
	if err != nil && !tr.isKilled() {
		t.Fatal(err)
	}
	tr.stop()
	tr.wait(t)
}

// awaitReady waits for the server and its services.
func (in *installation) awaitReady(ctx context.Context) error {
	return must.Poll(ctx, func() error {
		status, body, err := in.Request(ctx, http.MethodGet, "/readyz", nil)
		if err == nil && (status != http.StatusOK || strings.Contains(string(body), "not ready") || in.program == full && !strings.Contains(string(body), "kms: ready")) {
			err = fmt.Errorf("status %d: %s", status, body)
		}
		if err == nil {
			_, err = os.Stat(filepath.Join(in.DataDir, "node.json"))
		}
		return err
	})
}

func (in *installation) start(t *testing.T) {
	t.Helper()
	must.Succeed(t, in.Start(must.Context(t)))
	ctx, cancel := context.WithTimeout(t.Context(), must.Timeout/2)
	defer cancel()
	must.Succeed(t, in.awaitReady(ctx))
}

// populate starts the server, adds data and stops it.
func (in *installation) populate(t *testing.T) {
	in.start(t)
	must.Succeed(t, in.write(must.Context(t)), in.Shutdown())
}

var roomLink = regexp.MustCompile(`/m/([\w-]+)`)

// write adds data to each database, and records what the server acknowledges.
func (in *installation) write(ctx context.Context) error {
	token, err := os.ReadFile(datadir.AdminToken(in.DataDir))
	if in.adminToken = string(token); err != nil || in.program == relay {
		return err
	}
	out, err := in.Ctl(ctx, "conferences", "open", "--encryption", "required")
	if err != nil {
		return err
	}
	if in.rooms = append(in.rooms, roomLink.FindStringSubmatch(out)[1]); in.program == edge {
		return nil
	}
	c, err := in.connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	return must.Poll(ctx, func() error { // the appliance may not know the token's key yet
		space, err := c.CreateGroup(ctx, messaging.Group{})
		if err != nil {
			return err
		}
		text := "a message in " + space.ID()
		if _, err = space.Send(ctx, messaging.Draft{Text: text}); err == nil {
			in.messages = append(in.messages, text)
		}
		return err
	})
}

// connect signs in on a new device. If no account is acknowledged, it creates one first.
func (in *installation) connect(ctx context.Context) (c *messaging.Client, err error) {
	signIn := func(ctx context.Context, device *identity.Client) error {
		if in.email != "" {
			_, err := device.SignIn(ctx, wire.SignIn{Email: in.email, Password: in.password})
			return err
		}
		// An earlier sign-up may have succeeded without an answer, and used up the claim code.
		email := fmt.Sprintf("user%d@example.org", len(in.rooms))
		out, err := in.Ctl(ctx, "organisations")
		if err == nil && !appliancelab.ClaimCode.MatchString(out) {
			out, err = in.Ctl(ctx, "users", "invite", email)
		}
		if err == nil {
			_, err = device.SignUp(ctx, wire.SignUp{Email: email, Name: "Ada", Password: appliancelab.Password, Code: appliancelab.ClaimCode.FindString(out)})
		}
		if err == nil {
			in.email, in.password = email, appliancelab.Password
		}
		return err
	}
	err = must.Poll(ctx, func() (err error) {
		c, err = messaging.Connect(ctx, messaging.Config{URL: in.URL, Transport: &http.Transport{TLSClientConfig: appliancelab.InsecureTLS()}, SignIn: signIn})
		return err
	})
	return c, err
}

func (in *installation) hasAdminToken() bool {
	token, _ := os.ReadFile(datadir.AdminToken(in.DataDir)) // a missing one differs
	return string(token) == in.adminToken
}

// checkData checks that a running server has what it acknowledged, and reports no damage.
func (in *installation) checkData(t *testing.T) {
	t.Helper()
	ctx := must.Context(t)
	if in.adminToken != "" && !in.hasAdminToken() {
		t.Error("the admin token has changed")
	}
	for _, room := range in.rooms {
		if out := must.Get(in.Ctl(ctx, "encryption", "get", "--", room))(t); !strings.Contains(out, "required") {
			t.Errorf("the room %s has lost its policy: %s", room, out)
		}
	}
	if _, report, err := in.Request(ctx, http.MethodGet, "/readyz?strict", nil); err != nil || strings.Contains(string(report), "fault database_") {
		t.Errorf("readiness: %s, %v", report, err)
	}
	if in.email == "" {
		return
	}
	c := must.Get(in.connect(ctx))(t)
	defer c.Close()
	var texts []string
	must.Eventually(t, func() (err error) {
		texts, err = readMessages(ctx, c)
		return err
	})
	for _, text := range in.messages {
		if !slices.Contains(texts, text) {
			t.Errorf("the message %q is lost", text)
		}
	}
	must.Succeed(t, in.run(t, "kms", "audit", "verify"))
}

func readMessages(ctx context.Context, c *messaging.Client) (texts []string, _ error) {
	spaces, err := c.Spaces(ctx)
	for _, info := range spaces {
		space, err := c.Space(ctx, info.ID)
		if err != nil {
			return nil, err
		}
		history, _, err := space.History(ctx, messaging.Page{Limit: 100})
		for _, m := range history {
			texts, err = append(texts, m.Text), errors.Join(err, m.Err)
		}
		if err != nil {
			return nil, err
		}
	}
	return texts, err
}

// checkServer starts the server, checks its data, adds more and stops it.
func (in *installation) checkServer(t *testing.T) {
	t.Helper()
	in.start(t)
	in.checkData(t)
	must.Succeed(t, in.write(must.Context(t)), in.Shutdown())
}

// temporaryName matches the files that no finished command and no stopped server needs.
var temporaryName = regexp.MustCompile(`(^|/)\.|^tmp/|(\.new|replaced|unfinished|-journal)(-wal|-shm)?$`)

func (in *installation) checkNothingIsLeft(t *testing.T) {
	t.Helper()
	must.Succeed(t, fs.WalkDir(os.DirFS(in.root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." || !temporaryName.MatchString(name) {
			return err
		}
		if t.Errorf("%s is left", name); entry.IsDir() {
			return fs.SkipDir
		}
		return nil
	}))
}
