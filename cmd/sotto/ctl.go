package main

import (
	"context"
	"io"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/clusterctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/identityctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/meetingctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/messagingctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/operationsctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/sipctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/turnctl"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// ctlCommand is the command-line client of the admin API; its subcommands mirror the API.
type ctlCommand struct {
	location
	ctl.Flags

	Identity     identityctl.Commands               `embed:""`
	Operations   operationsctl.Commands             `embed:""`
	Installation operationsctl.InstallationCommands `embed:""`

	Conferences  meetingctl.Conferences  `cmd:"" help:"Manage meetings."`
	Rooms        meetingctl.Rooms        `cmd:"" help:"List and show rooms."`
	Participants meetingctl.Participants `cmd:"" help:"Manage participants."`
	Encryption   meetingctl.Encryption   `cmd:"" help:"Manage the end-to-end encryption of rooms."`
	Recording    meetingctl.Recording    `cmd:"" help:"Manage recordings."`
	Webhooks     operationsctl.Webhooks  `cmd:"" help:"Show and resume the receivers of webhooks."`
	Stream       meetingctl.Stream       `cmd:"" help:"Stream meetings to RTMP or HLS."`
	Captions     meetingctl.Captions     `cmd:"" help:"Connect captions connectors."`
	Tokens       meetingctl.Tokens       `cmd:"" help:"Issue meeting tokens."`
	Turn         turnctl.Commands        `cmd:"" help:"Manage the TURN server."`
	Ready        ctl.Ready               `cmd:"" help:"Fail unless the server is ready, as a health check."`
	Messaging    messagingctl.Commands   `cmd:"" help:"Manage messaging: settings, retention, contact rules and erasure."`
	SIP          sipctl.Commands         `cmd:"" name:"sip" help:"Manage SIP gateways: trunks, routes, the dial-out policy, calls and CDRs."`
	Cluster      clusterctl.Cluster      `cmd:"" help:"Form a cluster and show its status."`
	Node         clusterctl.Node         `cmd:"" help:"Manage the nodes of a cluster."`
	Site         clusterctl.Site         `cmd:"" help:"Move the service to another site."`
	Activity     operationsctl.Activity  `cmd:"" help:"Show the activity log: admin actions, meeting events, refused requests and failures."`
	Whip         meetingctl.WHIP         `cmd:"" help:"Manage WHIP and WHEP access."`
}

// ProvideClient gives kong the argument of the commands of the admin API.
func (c *ctlCommand) ProvideClient(env environment) *ctl.Client {
	client := c.NewClient(env, c.Flags)
	client.Migrate = func(ctx context.Context, cfg config.Config, dir string, out io.Writer) error {
		return service.Migrate(ctx, cfg, dir, version, out)
	}
	return client
}

// ProvideRepair gives kong the argument of `site promote`.
func (*ctlCommand) ProvideRepair() clusterctl.Repair {
	return clusterctl.Repair{Do: spaces.SkipLostChanges, Domains: []*store.Domain{spaces.Domain}}
}

// ProvideIdentityClient gives kong the argument of the commands of the identity service.
func (c *ctlCommand) ProvideIdentityClient(client *ctl.Client) *identityctl.Client {
	return &identityctl.Client{Client: client, Socket: c.Identity.IdentitySocket}
}
