package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/control/exposure"
	"github.com/sotto-edge/sotto/internal/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/internal/feature/cluster/provision"
	"github.com/sotto-edge/sotto/internal/feature/setup"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const invitationLifetime = time.Hour

type setupCommand struct {
	Config string `env:"SOTTO_CONFIG" type:"path" default:"/etc/sotto/sotto.toml" help:"Configuration file (default: /etc/sotto/sotto.toml)." placeholder:"FILE"`

	New       setupNew       `cmd:"" default:"withargs" help:"Set up a new installation and print its recovery kit. 'new' may be omitted; 'sotto setup new --help' lists the flags."`
	SealKey   setupSealKey   `cmd:"" help:"Protect the seal key and the services' keys of an existing installation with systemd credentials, or print the seal key."`
	Databases setupDatabases `cmd:"" help:"Create the PostgreSQL roles, databases and passfiles of the appliance and its services, configure them, and move any data from SQLite."`
	Invite    setupInvite    `cmd:"" help:"Print what a new node needs: the configuration, its files and the secrets of all services. Pipe it into 'sotto setup join'."`
	Join      setupJoin      `cmd:"" help:"Join a cluster with all services, using the invitation on standard input. On a member, update the configuration and its files."`

	KernelForwarding setupKernelForwarding `cmd:"" help:"Let this machine forward media and TURN with eBPF from its next start, or stop that."`
}

// ProvideNode gives kong the argument of the subcommands.
func (c *setupCommand) ProvideNode(env environment) provision.Node {
	return provision.Node{ConfigFile: c.Config, Describe: service.Describe, Out: env.Err}
}

type postgresFlags struct {
	URL            string `arg:"" help:"URL of an administrator with CREATEROLE and CREATEDB, such as postgres://admin@db1,db2/postgres?sslmode=verify-full. The password comes from PGPASSWORD, ~/.pgpass or a prompt."`
	Prefix         string `default:"sotto" help:"Prefix of the names of the roles and databases (default: sotto)." placeholder:"NAME"`
	ResetPasswords bool   `help:"Also set the passwords of roles that exist. Nodes with other passwords are locked out."`
}

func (f postgresFlags) withServer(env environment, work func(context.Context, *provision.Server) error) error {
	ctx, cfg := context.Background(), provision.ServerConfig{URL: f.URL, Prefix: f.Prefix, ResetPasswords: f.ResetPasswords}
	if in, ok := env.In.(*os.File); ok && term.IsTerminal(int(in.Fd())) {
		cfg.AskPassword = func() (string, error) {
			fmt.Fprint(env.Err, "Password of the database administrator: ")
			defer fmt.Fprintln(env.Err)
			password, err := term.ReadPassword(int(in.Fd()))
			return string(password), err
		}
	}
	server, err := provision.Connect(ctx, cfg)
	if err != nil {
		return err
	}
	defer server.Close(ctx)
	return work(ctx, server)
}

type setupDatabases struct{ postgresFlags }

// Run prepares the databases.
func (c setupDatabases) Run(env environment, node provision.Node) error {
	return c.withServer(env, func(ctx context.Context, server *provision.Server) error {
		return node.PrepareDatabases(ctx, server, func(l provision.Layout) error {
			return service.Migrate(ctx, l.Config, l.DataDir, version, node.Out)
		})
	})
}

type setupInvite struct{}

// Run prints an invitation.
func (setupInvite) Run(env environment, node provision.Node) error {
	if out, ok := env.Out.(*os.File); ok && term.IsTerminal(int(out.Fd())) {
		return errors.New("the invitation holds secrets: on the new node, run `ssh THIS-NODE sotto setup invite | sotto setup join`")
	}
	l, err := node.Load()
	if err != nil {
		return err
	}
	invitation, err := node.Invite(context.Background(), l)
	if err != nil {
		return err
	}
	for name, instance := range listInstances(l) {
		var bundle strings.Builder
		if err := instance.Invite(context.Background(), invitationLifetime, &bundle); err != nil {
			return err
		}
		invitation.Bundles[name] = bundle.String()
	}
	client, err := (&ctlCommand{location: location{Config: node.ConfigFile, Data: l.DataDir}}).ProvideClient(env).ConnectAdmin()
	if err != nil {
		return err
	}
	var issued admin.ClusterToken
	response, err := client.Do(http.MethodPost, "/admin/v1/cluster/tokens", map[string]int{"seconds": int(invitationLifetime.Seconds())})
	if err == nil {
		err = json.Unmarshal(response, &issued)
	}
	if err != nil {
		return err
	}
	invitation.Token = issued.Token
	exposure.Warn(env.Err, "the invitation", exposure.Stdout)
	return json.NewEncoder(env.Out).Encode(invitation)
}

// listInstances returns the KMS and the identity service by name, if the node runs them.
func listInstances(l provision.Layout) map[string]enrollment.Instance {
	instances, domains := map[string]enrollment.Instance{}, map[string]string{"kms": l.Config.KMS.Domain, "identity": l.Config.Identity.Domain}
	for _, d := range l.Services.Enabled() {
		if domain := domains[d.Name]; domain != "" {
			instances[d.Name] = service.NewInstance(enrollment.Instance{
				Service: datadir.Kind(d.Name), Domain: domain, Dir: d.Data.Dir, Database: d.Data.Database, SealKey: datadir.KMSSealKey(d.Data.Dir),
			})
		}
	}
	return instances
}

type setupJoin struct {
	Set   map[string]string `mapsep:"none" help:"Configuration key of this node, such as cluster.zone=b. Repeat it for several." placeholder:"KEY=VALUE"`
	Force bool              `help:"Replace this node's own files, secrets and data where they differ. They are kept under other names."`
}

// Run joins a cluster.
func (c setupJoin) Run(env environment, node provision.Node) error {
	invitation, err := provision.ReadInvitation(env.In)
	if err != nil {
		return err
	}
	ctx := context.Background()
	protectKeys := func() {
		setup.ProtectJoinedNode(ctx, node.ConfigFile, func() (setup.Node, error) {
			l, err := node.Load()
			return describeSetupNode(l.Config, node.ConfigFile, l.DataDir), err
		}, node.Out)
	}
	return node.Join(ctx, invitation, provision.JoinConfig{
		Overrides: c.Set, Force: c.Force, ProtectKeys: protectKeys,
		CreateStorageKeys: func(l provision.Layout) error {
			return setup.PrepareJoiningNode(ctx, describeSetupNode(l.Config, node.ConfigFile, l.DataDir), node.Out)
		},
		JoinService: func(l provision.Layout, name, bundle string) error {
			if instance, ok := listInstances(l)[name]; ok && !instance.HasJoined(ctx) {
				return instance.Join(ctx, bundle, c.Force, node.Out)
			}
			return nil
		},
	})
}
