package main

import (
	"context"
	"fmt"

	"github.com/sotto-edge/sotto/cmd/internal/kubecommand"
	"github.com/sotto-edge/sotto/feature/cluster/kube"
	"github.com/sotto-edge/sotto/feature/cluster/provision"
)

type kubeCommand struct {
	Secrets          kubeSecrets   `cmd:"" help:"Create the keys, certificates and tokens of the chart's three Secrets, as files."`
	Databases        kubeDatabases `cmd:"" help:"Create the PostgreSQL roles and databases, and add their URLs to those files."`
	kubecommand.Core `embed:""`
	VerifierToken    kubeVerifierToken `cmd:"" help:"Derive the identity service's verifier token. An init container runs this."`
	Probe            kubeProbe         `cmd:"" help:"Fail unless a service is ready. The kubelet runs this."`
	CopySecret       kubeCopySecret    `cmd:"" help:"Copy a mounted secret to a file that only this user can read. An init container runs this."`
}

type kubeSecrets struct {
	Dir     string `arg:"" help:"Directory to create. It receives core, kms and identity." placeholder:"DIR"`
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
	Dir string `arg:"" help:"Directory that 'sotto kube secrets' has created." placeholder:"DIR"`
	postgresFlags
	For []string `default:"core,kms,identity,sip" enum:"core,kms,identity,sip" help:"Components that get a database (default: core,kms,identity,sip)." placeholder:"NAME"`
}

// Run prepares the databases.
func (c kubeDatabases) Run(env environment) error {
	return c.withServer(env, func(ctx context.Context, server *provision.Server) error {
		return kube.PrepareDatabases(ctx, server, c.Dir, c.For, env.Out)
	})
}

type kubeVerifierToken struct {
	From string `arg:"" help:"File with the relay token of the KMS." placeholder:"FILE"`
	To   string `arg:"" help:"File to write." placeholder:"FILE"`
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
	From string `arg:"" help:"File to read." placeholder:"FILE"`
	To   string `arg:"" help:"File to create. If it exists, it must have the same content." placeholder:"FILE"`
}

// Run copies the file.
func (c kubeCopySecret) Run() error { return kube.CopySecret(c.From, c.To) }
