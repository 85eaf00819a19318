// Package kubecommand has the subcommands of `kube` that sotto and sotto-edge share. Embed [Core].
package kubecommand

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/feature/cluster/kube"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// Core has the commands that the init containers of an appliance run.
type Core struct {
	AwaitJoin awaitJoin `cmd:"" help:"Create or join a cluster with a join key, or wait for an operator to do so. An init container runs this."`
	SetZone   setZone   `cmd:"" help:"Copy a configuration file and add the pod's zone and public address. An init container runs this."`
}

type awaitJoin struct {
	cli.Location
	KeyFile string `and:"key" help:"File with the join key, which admits its holder. It need not exist." placeholder:"FILE"`
	Peers   string `and:"key" help:"DNS name with the addresses of all nodes." placeholder:"NAME"`
	Founder string `and:"key" help:"Name of the node that creates the cluster if the database is empty." placeholder:"NAME"`
}

// Run waits for the membership.
func (c awaitJoin) Run(env cli.Environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	cfg, dir, err := c.Load(env)
	if err != nil {
		return err
	}
	return kube.Joiner{Setup: member.Setup{Config: cfg, DataDir: dir}, KeyFile: c.KeyFile, Peers: c.Peers, Founder: c.Founder, Out: env.Out}.Await(ctx)
}

type setZone struct {
	From        string `arg:"" help:"File to read." placeholder:"FILE"`
	To          string `arg:"" help:"File to write." placeholder:"FILE"`
	Zone        string `env:"POD_ZONE" help:"Zone of the pod." placeholder:"ZONE"`
	Node        string `env:"NODE_NAME" help:"Name of the pod's Kubernetes node." placeholder:"NAME"`
	Credentials string `help:"Directory with a service account's token and ca.crt. Without --zone, the API server is asked for the node's zone." placeholder:"DIR"`
	ExternalIP  bool   `name:"external-ip" help:"Also set media.public_addresses to the node's ExternalIP. Needs --credentials."`
}

// Run writes the file.
func (c setZone) Run(env cli.Environment) (err error) {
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
