package main

import (
	"context"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/clustersetup"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/feature/cluster/provision"
	"github.com/sotto-edge/sotto/feature/operations/preflight"
	"github.com/sotto-edge/sotto/feature/setup"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

type setupCommand struct {
	Config string `env:"SOTTO_CONFIG" type:"path" default:"/etc/sotto/sotto.toml" help:"Configuration file (default: /etc/sotto/sotto.toml)." placeholder:"FILE"`

	New       setupNew       `cmd:"" default:"withargs" help:"Set up a new installation and print its recovery kit. 'new' may be omitted; 'sotto setup new --help' lists the flags."`
	SealKey   setupSealKey   `cmd:"" help:"Protect the seal key and the services' keys of an existing installation with systemd credentials, or print the seal key."`
	Databases setupDatabases `cmd:"" help:"Create the PostgreSQL roles, databases and passfiles of the appliance and its services, configure them, and move any data from SQLite."`

	Cluster clustersetup.Commands `embed:""`

	KernelForwarding setupKernelForwarding `cmd:"" help:"Let this machine forward media and TURN with eBPF from its next start, or stop that."`
}

// ProvideNode gives kong the argument of the subcommands.
func (c *setupCommand) ProvideNode(env environment) provision.Node {
	return provision.Node{ConfigFile: c.Config, Describe: service.Describe, FindTakenPorts: preflight.FindTakenPorts, Out: env.Err}
}

type postgresFlags struct {
	URL            string `arg:"" help:"URL of an administrator with CREATEROLE and CREATEDB, such as postgres://admin@db1,db2/postgres?sslmode=verify-full. The password comes from PGPASSWORD, ~/.pgpass or a prompt."`
	Prefix         string `default:"sotto" help:"Prefix of the names of the roles and databases (default: sotto)." placeholder:"NAME"`
	ResetPasswords bool   `help:"Also set the passwords of roles that exist. Nodes with other passwords are locked out."`
}

func (f postgresFlags) withServer(env environment, work func(context.Context, *provision.Server) error) error {
	ctx := context.Background()
	server, err := provision.Connect(ctx, provision.ServerConfig{
		URL: f.URL, Prefix: f.Prefix, ResetPasswords: f.ResetPasswords, AskPassword: clustersetup.NewPasswordPrompt(env),
	})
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

// ProvideProgram gives kong the argument of the commands that form a cluster.
func (c *setupCommand) ProvideProgram(node provision.Node) clustersetup.Program {
	return clustersetup.Program{
		Node: node, AddBundles: addBundles,
		Migrate: func(ctx context.Context, l provision.Layout) error {
			return service.Migrate(ctx, l.Config, l.DataDir, version, node.Out)
		},
		Join: func(ctx context.Context, force bool) provision.JoinConfig { return configureJoin(ctx, node, force) },
	}
}

func addBundles(ctx context.Context, l provision.Layout, invitation *provision.Invitation) error {
	for name, instance := range listInstances(l) {
		var bundle strings.Builder
		if err := instance.Invite(ctx, clustersetup.InvitationLifetime, &bundle); err != nil {
			return err
		}
		invitation.Bundles[name] = bundle.String()
	}
	return nil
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

// configureJoin returns the steps of a join that concern the services.
func configureJoin(ctx context.Context, node provision.Node, force bool) provision.JoinConfig {
	protectKeys := func() {
		setup.ProtectJoinedNode(ctx, node.ConfigFile, func() (setup.Node, error) {
			l, err := node.Load()
			return describeSetupNode(l.Config, node.ConfigFile, l.DataDir), err
		}, node.Out)
	}
	return provision.JoinConfig{
		ProtectKeys: protectKeys,
		CreateStorageKeys: func(l provision.Layout) error {
			return setup.PrepareJoiningNode(ctx, describeSetupNode(l.Config, node.ConfigFile, l.DataDir), node.Out)
		},
		JoinService: func(l provision.Layout, name, bundle string) error {
			if instance, ok := listInstances(l)[name]; ok && !instance.HasJoined(ctx) {
				return instance.Join(ctx, bundle, force, node.Out)
			}
			return nil
		},
	}
}
