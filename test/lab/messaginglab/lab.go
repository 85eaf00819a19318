//go:build linux

// Package messaginglab runs a real appliance with accounts, for the tests and the benchmark of
// messaging. Call [Start], then [Lab.SignUp] for each user.
package messaginglab

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Password is that of every account.
const Password = "lamp violin thursday gravel"

// OwnURL stands for the URL of the appliance in the configuration that Start takes.
const OwnURL = "{url}"

var claimCode = regexp.MustCompile(`([a-z2-7]{5}-){3}[a-z2-7]{5}`)

// Lab is an appliance on loopback with its KMS and identity service.
type Lab struct {
	*lab.Node
	Domain    string // empty: the default of a new installation
	URL       string // names the listener by its address
	Transport http.RoundTripper
	// Admin is the first account, which has the roles admin and security.
	Admin *messaging.Client

	lab     *lab.Lab
	clients []*messaging.Client
}

// Start starts an appliance and closes it when the test ends. toml continues a [server] table.
func Start(t lab.T, toml string) *Lab {
	t.Helper()
	return start(t, "", "", toml)
}

func start(t lab.T, binary, domain, toml string) *Lab {
	t.Helper()
	l := newLab(lab.Start(t, lab.Config{Binary: binary, Services: true, Manual: true}), domain)
	t.Cleanup(l.stop)
	must.Succeed(t, l.setUp(must.Context(t), toml))
	return l
}

// Launch is Start for a program, which must call Close.
func Launch(ctx context.Context, binary, toml string) (*Lab, error) {
	return LaunchIn(ctx, "", binary, toml)
}

// LaunchIn is Launch with a data directory that outlives the Lab, and may be that of an earlier one.
func LaunchIn(ctx context.Context, dataDir, binary, toml string) (*Lab, error) {
	launched, err := lab.Launch(ctx, lab.Config{Binary: binary, DataDir: dataDir, Services: true, Manual: true})
	if err != nil {
		return nil, err
	}
	l := newLab(launched, "")
	if err := l.setUp(ctx, toml); err != nil {
		return nil, errors.Join(fmt.Errorf("%w\n%s", err, l.Log()), l.Close())
	}
	return l, nil
}

func newLab(stopped *lab.Lab, domain string) *Lab {
	n := stopped.Nodes[0]
	// The appliance's certificate is self-signed.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, MaxIdleConnsPerHost: 64}
	return &Lab{Node: n, Domain: domain, URL: n.URL, Transport: transport, lab: stopped}
}

// setUp starts the appliance and signs its administrator up, or in if there is one.
func (l *Lab) setUp(ctx context.Context, toml string) error {
	if err := l.Configure("[server]\n" + strings.ReplaceAll(toml, OwnURL, l.URL)); err != nil {
		return err
	}
	if err := l.Restart(ctx); err != nil {
		return err
	}
	organizations, err := l.Ctl(ctx, "organisations")
	if err != nil {
		return err
	}
	if code := claimCode.FindString(organizations); code != "" {
		l.Admin, err = l.signUp(ctx, "Admin", code)
	} else {
		l.Admin, err = l.SignIn(ctx, "Admin")
	}
	return err
}

// Restart starts the appliance after Kill or Stop, and waits for its services.
func (l *Lab) Restart(ctx context.Context) error {
	if err := l.Node.Start(ctx); err != nil {
		return err
	}
	return lab.WaitForServices(ctx, l.Node)
}

// Run runs the binary and returns its standard output, followed by its standard error.
func (l *Lab) Run(ctx context.Context, args ...string) (string, error) {
	stdout, stderr, err := l.Exec(ctx, args...)
	return stdout + stderr, err
}

// Metrics returns the text of /metrics.
func (l *Lab) Metrics(ctx context.Context) (string, error) {
	_, text, err := l.Request(ctx, http.MethodGet, "/metrics", nil)
	return string(text), err
}

// Email returns the address of the account with a name.
func Email(name string) string { return strings.ToLower(name) + "@mail.example" }

// SignUp invites a user and connects their first device. The Lab closes the client.
func (l *Lab) SignUp(ctx context.Context, name string, roles ...string) (*messaging.Client, error) {
	var invitation wire.Invitation
	if err := l.Admin.Identity().Do(ctx, http.MethodPost, "/v1/invitations", wire.Invite{Email: l.Email(name), Roles: roles}, &invitation); err != nil {
		return nil, err
	}
	return l.signUp(ctx, name, invitation.Code)
}

func (l *Lab) signUp(ctx context.Context, name, code string) (*messaging.Client, error) {
	return l.connect(ctx, func(ctx context.Context, c *identity.Client) error {
		if _, err := c.SignUp(ctx, wire.SignUp{Email: l.Email(name), Name: name, Password: Password, Code: code}); err != nil {
			return err
		}
		return must.Poll(ctx, func() error { // the identity service learns of the KMS just after its first start
			organization, err := c.Bootstrap(ctx, l.Email(name))
			if err == nil && organization.KMS == nil {
				err = errors.New("the organization has no KMS")
			}
			return err
		})
	})
}

// SignIn connects another device of a user. The Lab closes the client.
func (l *Lab) SignIn(ctx context.Context, name string) (*messaging.Client, error) {
	return l.connect(ctx, func(ctx context.Context, c *identity.Client) error {
		_, err := c.SignIn(ctx, wire.SignIn{Email: l.Email(name), Password: Password})
		return err
	})
}

func (l *Lab) connect(ctx context.Context, signIn func(context.Context, *identity.Client) error) (*messaging.Client, error) {
	c, err := messaging.Connect(ctx, messaging.Config{URL: l.URL, Transport: l.Transport, SignIn: signIn})
	if err != nil {
		return nil, err
	}
	l.clients = append(l.clients, c)
	// The appliance and the KMS learn the token signing keys asynchronously.
	return c, must.Poll(ctx, func() error {
		_, err := c.Spaces(ctx)
		return errors.Join(err, c.KMS().Ping(ctx))
	})
}

// Close closes the clients, stops the appliance and removes its directory.
func (l *Lab) Close() error {
	l.stop()
	return l.lab.Close()
}

// stop lets the appliance shut down, so that crashes at its exit are reported too.
func (l *Lab) stop() {
	for _, c := range l.clients {
		_ = c.Close() // its connections may have been cut
	}
	l.clients = nil
	_ = l.Stop() // closing the lab kills a process that remains
}
