package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/sotto-edge/sotto/internal/feature/cluster/kube"
	"github.com/sotto-edge/sotto/internal/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/feature/cluster/provision"
	"github.com/sotto-edge/sotto/internal/system/run"
)

type kubeCommand struct {
	Secrets       kubeSecrets       `cmd:"" help:"Create the keys, certificates and tokens of the chart's three Secrets, as files."`
	Databases     kubeDatabases     `cmd:"" help:"Create the PostgreSQL roles and databases, and add their URLs to those files."`
	AwaitJoin     kubeAwaitJoin     `cmd:"" help:"Create or join a cluster with a join key, or wait for an operator to do so. An init container runs this."`
	SetZone       kubeSetZone       `cmd:"" help:"Copy a configuration file and add the pod's zone and public address. An init container runs this."`
	VerifierToken kubeVerifierToken `cmd:"" help:"Derive the identity service's verifier token. An init container runs this."`
	Probe         kubeProbe         `cmd:"" help:"Fail unless a service is ready. The kubelet runs this."`
	CopySecret    kubeCopySecret    `cmd:"" help:"Copy a mounted secret to a file that only this user can read. An init container runs this."`
}

type kubeSecrets struct {
	Dir     string `arg:"" help:"Directory to create. It receives core, kms and identity."`
	Domain  string `required:"" help:"Email domain of the organization: the chart's value domain." placeholder:"DOMAIN"`
	Release string `default:"sotto" help:"Name of the Helm release (default: sotto)." placeholder:"NAME"`
}

// Run creates the files.
func (c kubeSecrets) Run(env environment) error {
	if err := kube.CreateSecrets(c.Dir, c.Domain, c.Release+"-identity"); err != nil {
		return err
	}
	fmt.Fprintf(env.Out, "Keep a copy of %s in a safe place: all keys are lost without kms/seal-key.\n", c.Dir)
	return nil
}

type kubeDatabases struct {
	Dir string `arg:"" help:"Directory that 'sotto kube secrets' has created."`
	postgresFlags
	For []string `default:"core,kms,identity,sip" enum:"core,kms,identity,sip" help:"Components that get a database (default: core,kms,identity,sip)." placeholder:"NAME"`
}

// Run prepares the databases.
func (c kubeDatabases) Run(env environment) error {
	return c.withServer(env, func(ctx context.Context, server *provision.Server) error {
		return kube.PrepareDatabases(ctx, server, c.Dir, c.For, env.Out)
	})
}

type kubeAwaitJoin struct {
	location
	KeyFile string `and:"key" help:"File with the join key, which admits its holder. It need not exist." placeholder:"FILE"`
	Peers   string `and:"key" help:"DNS name with the addresses of all nodes." placeholder:"NAME"`
	Founder string `and:"key" help:"Name of the node that creates the cluster if the database is empty." placeholder:"NAME"`
}

// Run waits for the membership.
func (c kubeAwaitJoin) Run(env environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	cfg, dir, err := c.Load(env)
	if err != nil {
		return err
	}
	return kube.Joiner{Setup: member.Setup{Config: cfg, DataDir: dir}, KeyFile: c.KeyFile, Peers: c.Peers, Founder: c.Founder, Out: env.Out}.Await(ctx)
}

type kubeSetZone struct {
	From        string `arg:"" help:"File to read."`
	To          string `arg:"" help:"File to write."`
	Zone        string `env:"POD_ZONE" help:"Zone of the pod." placeholder:"ZONE"`
	Node        string `env:"NODE_NAME" help:"Name of the pod's Kubernetes node." placeholder:"NAME"`
	Credentials string `help:"Directory with a service account's token and ca.crt. Without --zone, the API server is asked for the node's zone." placeholder:"DIR"`
	ExternalIP  bool   `name:"external-ip" help:"Also set media.public_addresses to the node's ExternalIP. Needs --credentials."`
}

// Run writes the file.
func (c kubeSetZone) Run(env environment) (err error) {
	if c.ExternalIP && c.Credentials == "" {
		return errors.New("--external-ip needs --credentials")
	}
	var node kube.Node
	if c.ExternalIP || c.Zone == "" && c.Credentials != "" {
		address := net.JoinHostPort(env.Getenv("KUBERNETES_SERVICE_HOST"), env.Getenv("KUBERNETES_SERVICE_PORT"))
		if node, err = kube.FetchNode(address, c.Credentials, c.Node); err != nil {
			return err
		}
	}
	if !c.ExternalIP {
		node.ExternalIPs = nil
	} else if len(node.ExternalIPs) == 0 {
		return fmt.Errorf("the Kubernetes node %s has no ExternalIP: select nodes with public addresses, or set the chart's publicAddress to a STUN server", c.Node)
	}
	return kube.WriteConfig(c.From, c.To, cmp.Or(c.Zone, node.Zone), node.ExternalIPs...)
}

type kubeVerifierToken struct {
	From string `arg:"" help:"File with the relay token of the KMS."`
	To   string `arg:"" help:"File to write."`
}

// Run writes the token.
func (c kubeVerifierToken) Run() error { return kube.DeriveVerifierToken(c.From, c.To) }

type kubeProbe struct {
	Socket       string `arg:"" help:"Readiness socket of the service."`
	Live         bool   `help:"Fail only if the service is stuck."`
	DatabaseFile string `help:"File with the URL of the service's database. A service that cannot write to it, although this command can, is stuck." placeholder:"FILE"`
}

// Run probes once.
func (c kubeProbe) Run() error {
	if c.Live {
		return kube.CheckLiveness(c.Socket, c.DatabaseFile)
	}
	return kube.CheckReadiness(c.Socket)
}

type kubeCopySecret struct {
	From string `arg:"" help:"File to read."`
	To   string `arg:"" help:"File to create. If it exists, it must have the same content."`
}

// Run copies the file.
func (c kubeCopySecret) Run() error { return kube.CopySecret(c.From, c.To) }
