package main

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/clusterctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/meetingctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/operationsctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/turnctl"
	"github.com/sotto-edge/sotto/control/config"
)

// ctlCommand has the commands of `sotto ctl` that concern the core.
type ctlCommand struct {
	cli.Location
	ctl.Flags

	Operations operationsctl.Commands `embed:""`

	Conferences  meetingctl.Conferences  `cmd:"" help:"Manage meetings."`
	Rooms        meetingctl.Rooms        `cmd:"" help:"List and show rooms."`
	Participants meetingctl.Participants `cmd:"" help:"Manage participants."`
	Encryption   meetingctl.Encryption   `cmd:"" help:"Manage the end-to-end encryption of rooms."`
	Webhooks     operationsctl.Webhooks  `cmd:"" help:"Show and resume the receivers of webhooks."`
	Tokens       meetingctl.Tokens       `cmd:"" help:"Issue meeting tokens."`
	Grants       operationsctl.Grants    `cmd:"" help:"List and revoke tokens and keys."`
	Turn         turnctl.Commands        `cmd:"" help:"Manage the TURN server."`
	Ready        ctl.Ready               `cmd:"" help:"Fail unless the server is ready, as a health check."`
	Cluster      clusterctl.Cluster      `cmd:"" help:"Form a cluster and show its status."`
	Node         clusterctl.Node         `cmd:"" help:"Manage the nodes of a cluster."`
	Site         clusterctl.Site         `cmd:"" help:"Move the service to another site."`
	Activity     operationsctl.Activity  `cmd:"" help:"Show the activity log: admin actions, meeting events, refused requests and failures."`
	Whip         meetingctl.WHIP         `cmd:"" help:"Manage WHIP and WHEP access."`
}

// ProvideClient gives kong the argument of the commands.
func (c *ctlCommand) ProvideClient(env cli.Environment) *ctl.Client {
	client := c.NewClient(env, c.Flags)
	client.CheckData = func(cfg config.Config, dir string) error {
		return appliance.CheckData(context.Background(), env.Edition, cfg, dir)
	}
	client.Migrate = migrate
	return client
}

// ProvideRepair gives kong the argument of `site promote`. The data of the core needs none.
func (*ctlCommand) ProvideRepair() clusterctl.Repair { return clusterctl.Repair{} }
