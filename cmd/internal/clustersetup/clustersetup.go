// Package clustersetup has the commands of `setup` that form and recover a cluster, for sotto and sotto-edge. Their
// Run methods take a [Program].
package clustersetup

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"time"

	"golang.org/x/term"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/exposure"
	"github.com/sotto-edge/sotto/feature/cluster/provision"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// InvitationLifetime is the validity of an invitation.
const InvitationLifetime = time.Hour

// Program is what differs between sotto and sotto-edge.
type Program struct {
	Node provision.Node
	// Migrate moves the SQLite databases of a stopped node.
	Migrate func(context.Context, provision.Layout) error
	// AddBundles, if not nil, adds the secrets of the services to an invitation.
	AddBundles func(context.Context, provision.Layout, *provision.Invitation) error
	// Join, if not nil, returns the steps of a join that concern the services.
	Join func(ctx context.Context, force bool) provision.JoinConfig
}

// Commands are embedded in the command `setup`.
type Commands struct {
	Cluster cluster `cmd:"" help:"Make this server the first node of a cluster, with its data. On a member, repair its database server and keepalived."`
	Invite  invite  `cmd:"" help:"Print what a new node needs: the configuration, its files and all secrets. Pipe it into 'setup join'."`
	Join    join    `cmd:"" help:"Join a cluster with the invitation on standard input. On a member, update the configuration and its files."`

	Recover             recoverDatabase `cmd:"" help:"Recover the built-in database when it gets no primary by itself. Run it on a surviving server."`
	ReplaceDatabaseKeys replaceKeys     `cmd:"" help:"Replace the CA and the passwords of the built-in database. Run it on the primary, and then join the other nodes again."`

	UpgradeDatabase upgradeDatabase `cmd:"" help:"On the primary of the built-in database, move it to the newest installed PostgreSQL. After a failure, the old version runs again."`
	RefreshDatabase refreshDatabase `cmd:"" hidden:"" help:"Update the settings of this node's database server, without a restart. The package runs it after an upgrade."`
}

type refreshDatabase struct{}

// Run updates the settings.
func (refreshDatabase) Run(p Program) error { return p.Node.RefreshDatabase(context.Background()) }

type cluster struct {
	URL            string            `arg:"" optional:"" help:"URL of an administrator of your own PostgreSQL, such as postgres://admin@db1,db2/postgres?sslmode=verify-full. The password comes from PGPASSWORD, ~/.pgpass or a prompt. Without it, three nodes run PostgreSQL, Patroni and etcd."`
	VirtualAddress hostAddress       `help:"Spare IPv4 or IPv6 address in the nodes' subnet, which keepalived keeps on a node that is ready. Without it, the cluster needs a load balancer." placeholder:"ADDRESS"`
	Set            map[string]string `mapsep:"none" help:"Configuration key, such as cluster.advertise=10.0.0.1. Repeat it for several." placeholder:"KEY=VALUE"`
}

type hostAddress netip.Addr

// UnmarshalText implements encoding.TextUnmarshaler.
func (a *hostAddress) UnmarshalText(text []byte) error {
	if (*netip.Addr)(a).UnmarshalText(text) != nil {
		return fmt.Errorf("%q: want an IP address such as 203.0.113.10, without a prefix length or a port", text)
	}
	return nil
}

// Run creates the cluster.
func (c cluster) Run(env cli.Environment, p Program) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	return p.Node.CreateCluster(ctx, provision.ClusterConfig{
		Database:       provision.ServerConfig{URL: c.URL, Prefix: "sotto", AskPassword: NewPasswordPrompt(env)},
		VirtualAddress: netip.Addr(c.VirtualAddress), Overrides: c.Set,
		Migrate: func(l provision.Layout) error { return p.Migrate(ctx, l) },
	})
}

// NewPasswordPrompt returns a function that asks for the database administrator's password, or nil
// without a terminal.
func NewPasswordPrompt(env cli.Environment) func() (string, error) {
	in, ok := env.In.(*os.File)
	if !ok || !term.IsTerminal(int(in.Fd())) {
		return nil
	}
	return func() (string, error) {
		fmt.Fprint(env.Err, "Password of the database administrator: ")
		defer fmt.Fprintln(env.Err)
		password, err := term.ReadPassword(int(in.Fd()))
		return string(password), err
	}
}

type invite struct{}

// Run prints an invitation.
func (invite) Run(env cli.Environment, p Program) error {
	if out, ok := env.Out.(*os.File); ok && term.IsTerminal(int(out.Fd())) {
		return fmt.Errorf("the invitation holds secrets: on the new node, run `ssh THIS-NODE %s setup invite | %[1]s setup join`", env.Edition)
	}
	ctx := context.Background()
	l, err := p.Node.Load()
	if err != nil {
		return err
	}
	invitation, err := p.Node.Invite(ctx, l)
	if err == nil && p.AddBundles != nil {
		err = p.AddBundles(ctx, l, &invitation)
	}
	if err == nil {
		invitation.Token, err = issueToken(cli.Location{Config: p.Node.ConfigFile, Data: l.DataDir}.NewClient(env, ctl.Flags{}))
	}
	if err != nil {
		return err
	}
	exposure.Warn(env.Err, "the invitation", exposure.Stdout)
	return json.NewEncoder(env.Out).Encode(invitation)
}

func issueToken(c *ctl.Client) (string, error) {
	client, err := c.ConnectAdmin()
	if err != nil {
		return "", err
	}
	var issued admin.ClusterToken
	response, err := client.Do(http.MethodPost, "/admin/v1/cluster/tokens", map[string]int{"seconds": int(InvitationLifetime.Seconds())})
	if err == nil {
		err = json.Unmarshal(response, &issued)
	}
	return issued.Token, err
}

type join struct {
	Set   map[string]string `mapsep:"none" help:"Configuration key of this node, such as cluster.zone=b. Repeat it for several." placeholder:"KEY=VALUE"`
	Force bool              `help:"Replace this node's own files, secrets and data where they differ. They are kept under other names."`
}

// Run joins a cluster.
func (c join) Run(env cli.Environment, p Program) error {
	invitation, err := provision.ReadInvitation(env.In)
	if err != nil {
		return err
	}
	ctx := context.Background()
	var cfg provision.JoinConfig
	if p.Join != nil {
		cfg = p.Join(ctx, c.Force)
	}
	cfg.Overrides, cfg.Force = c.Set, c.Force
	return p.Node.Join(ctx, invitation, cfg)
}
